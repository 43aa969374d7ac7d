// The stage blocks of loki.process, in the order in which they are given.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "components/loki/process/stages/container_stages.h"
#include "components/loki/process/stages/drop_stages.h"
#include "components/loki/process/stages/geoip_stage.h"
#include "components/loki/process/stages/label_stages.h"
#include "components/loki/process/stages/metrics_stage.h"
#include "components/loki/process/stages/output_stages.h"
#include "components/loki/process/stages/parser_stages.h"
#include "components/loki/process/stages/template_stages.h"
#include "components/loki/process/stages/timestamp_stage.h"

namespace alloy::loki::process {

struct StageArguments;

struct MatchArguments {
  std::string selector;
  std::vector<StageArguments> stages;
  std::string action;
  std::string pipeline_name;
  std::string drop_counter_reason;

  static constexpr Fields<5> schema();
  std::vector<FieldError> check_strictly() const;
};

// The arguments of one stage. Exactly one member is set.
struct StageArguments {
  std::optional<CriArguments> cri;
  std::optional<DecolorizeArguments> decolorize;
  std::optional<DockerArguments> docker;
  std::optional<DropArguments> drop;
  std::optional<EventLogMessageArguments> eventlogmessage;
  std::optional<GeoipArguments> geoip;
  std::optional<JsonArguments> json;
  std::optional<LabelKeepArguments> label_keep;
  std::optional<LabelDropArguments> label_drop;
  std::optional<LabelsArguments> labels;
  std::optional<LimitArguments> limit;
  std::optional<LogfmtArguments> logfmt;
  std::optional<LuhnArguments> luhn;
  std::optional<MatchArguments> match;
  std::optional<MetricsArguments> metrics;
  std::optional<MultilineArguments> multiline;
  std::optional<OutputArguments> output;
  std::optional<PackArguments> pack;
  std::optional<PatternArguments> pattern;
  std::optional<RegexArguments> regex;
  std::optional<ReplaceArguments> replace;
  std::optional<SplitJsonArguments> split_json;
  std::optional<StaticLabelsArguments> static_labels;
  std::optional<StructuredMetadataArguments> structured_metadata;
  std::optional<StructuredMetadataDropArguments> structured_metadata_drop;
  std::optional<SamplingArguments> sampling;
  std::optional<TemplateArguments> template_;
  std::optional<TenantArguments> tenant;
  std::optional<TruncateArguments> truncate;
  std::optional<TimestampArguments> timestamp;
  std::optional<WindowsEventArguments> windowsevent;

  static constexpr auto schema() {
    using S = StageArguments;
    return fields(
        block<&S::cri>("cri", "Parses lines in the format of the Container Runtime Interface."),
        block<&S::decolorize>("decolorize",
                              "Removes colour codes and other escape sequences of terminals."),
        block<&S::docker>("docker", "Parses lines in the format of Docker's JSON log driver."),
        block<&S::drop>("drop", "Drops lines."),
        block<&S::eventlogmessage>("eventlogmessage", "Parses messages of Windows events."),
        block<&S::geoip>("geoip", "Looks up the location of an IP address."),
        block<&S::json>("json", "Extracts values from JSON."),
        block<&S::label_keep>("label_keep", "Drops all labels except some."),
        block<&S::label_drop>("label_drop", "Drops labels."),
        block<&S::labels>("labels", "Turns extracted values into labels."),
        block<&S::limit>("limit", "Limits the rate of lines."),
        block<&S::logfmt>("logfmt", "Extracts values from logfmt."),
        block<&S::luhn>("luhn", "Masks numbers such as those of credit cards."),
        block<&S::match>("match", "Applies stages to the lines that match a selector."),
        block<&S::metrics>("metrics", "Creates metrics from lines."),
        block<&S::multiline>("multiline", "Combines the lines of a block into one."),
        block<&S::output>("output", "Replaces the line with an extracted value."),
        block<&S::pack>("pack", "Combines the line and some labels into JSON."),
        block<&S::pattern>("pattern", "Extracts values with a LogQL pattern."),
        block<&S::regex>("regex", "Extracts values with a regular expression."),
        block<&S::replace>("replace", "Replaces text that matches a regular expression."),
        block<&S::split_json>("split_json", "Turns each element of a JSON array into a line."),
        block<&S::static_labels>("static_labels", "Sets labels."),
        block<&S::structured_metadata>(
            "structured_metadata", "Turns extracted values and labels into structured metadata."),
        block<&S::structured_metadata_drop>("structured_metadata_drop",
                                            "Drops structured metadata."),
        block<&S::sampling>("sampling", "Keeps a share of the lines."),
        block<&S::template_>("template", "Sets an extracted value from a template."),
        block<&S::tenant>("tenant", "Sets the tenant of the line."),
        block<&S::truncate>("truncate", "Shortens long texts."),
        block<&S::timestamp>("timestamp", "Sets the time of the line from an extracted value."),
        block<&S::windowsevent>("windowsevent", "Parses messages of Windows events."));
  }
};

constexpr Fields<5> MatchArguments::schema() {
  return fields(required<&MatchArguments::selector>(
                    "selector", "LogQL selector, optionally with line filters."),
                one_of<&MatchArguments::stages>("stage", "The stages for the matching lines."),
                optional<&MatchArguments::action>(
                    "action", "What to do with the matching lines: keep (the default) or drop."),
                optional<&MatchArguments::pipeline_name>("pipeline_name", "Name of these stages."),
                optional<&MatchArguments::drop_counter_reason>(
                    "drop_counter_reason", "Reason to report in the counter of dropped lines."));
}

Result<StagePointer> make_stage(const MatchArguments& arguments, StageContext& context);
// Creates the stage whose block is set in the arguments.
Result<StagePointer> make_stage(const StageArguments& arguments, StageContext& context);

}  // namespace alloy::loki::process
