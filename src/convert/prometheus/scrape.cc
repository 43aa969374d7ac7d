#include "convert/prometheus/scrape.h"

#include <fmt/format.h>

#include "base/text.h"
#include "convert/http_client.h"
#include "convert/outline.h"
#include "convert/prometheus/service_discovery.h"
#include "schema/fields.h"
#include "schema/member_access.h"

namespace alloy::convert::prometheus {
namespace {

constexpr std::string_view default_interval = "1m";
constexpr std::string_view default_timeout = "10s";

// Limits and formats that a scrape config inherits from `global`.
constexpr std::string_view inherited[] = {"body_size_limit",
                                          "sample_limit",
                                          "target_limit",
                                          "label_limit",
                                          "label_name_length_limit",
                                          "label_value_length_limit",
                                          "scrape_failure_log_file",
                                          "scrape_protocols",
                                          "always_scrape_classic_histograms",
                                          "convert_classic_histograms_to_nhcb"};

constexpr std::string_view fields_of_global[] = {"scrape_interval",
                                                 "scrape_timeout",
                                                 "scrape_protocols",
                                                 "evaluation_interval",
                                                 "rule_query_offset",
                                                 "query_log_file",
                                                 "scrape_failure_log_file",
                                                 "external_labels",
                                                 "body_size_limit",
                                                 "sample_limit",
                                                 "target_limit",
                                                 "label_limit",
                                                 "label_name_length_limit",
                                                 "label_value_length_limit",
                                                 "keep_dropped_targets",
                                                 "metric_name_validation_scheme",
                                                 "metric_name_escaping_scheme",
                                                 "scrape_native_histograms",
                                                 "extra_scrape_metrics",
                                                 "convert_classic_histograms_to_nhcb",
                                                 "always_scrape_classic_histograms"};

constexpr Outline scrape_outlines[] = {
    {"static_configs/*/labels", "model.LabelSet", "*"},
    {"docker_sd_configs/*/filters/*", "moby.Filter", "name values"},
    {"dockerswarm_sd_configs/*/filters/*", "moby.Filter", "name values"},
    {"ec2_sd_configs/*/filters/*", "aws.EC2Filter", "name values"},
};

// Fields that our scrapes have no use for.
constexpr std::string_view not_converted[] = {"metric_name_validation_scheme",
                                              "metric_name_escaping_scheme",
                                              "scrape_native_histograms", "extra_scrape_metrics"};

std::vector<Rename> scrape_renames(const YamlNode& config) {
  std::vector<Rename> renames = {{"always_scrape_classic_histograms", "scrape_classic_histograms"},
                                 {"fallback_scrape_protocol", "scrape_fallback_protocol"},
                                 {"relabel_configs", ""},
                                 {"metric_relabel_configs", ""},
                                 {"keep_dropped_targets", ""},
                                 http_headers_elsewhere};
  for (std::string_view name : not_converted) renames.push_back({name, ""});
  for (const YamlMember& member : config.members) {
    if (is_service_discovery(member.key)) renames.push_back({member.key, ""});
  }
  return renames;
}

// The value in the scrape config or in `global`, if there is one.
std::string_view setting(const ScrapeInput& input, std::string_view name,
                         std::string_view otherwise) {
  if (auto text = input.config.text_of(name); !text.empty()) return text;
  if (auto text = input.global.text_of(name); !text.empty()) return text;
  return otherwise;
}

// A default timeout is never longer than the interval.
void set_times(const ScrapeInput& input, std::string_view job, SourceReader& reader,
               Draft& arguments) {
  auto interval = parse_any_duration(setting(input, "scrape_interval", default_interval));
  auto timeout = parse_any_duration(setting(input, "scrape_timeout", default_timeout));
  if (!interval) return reader.refuse(interval.error().message());
  if (!timeout) return reader.refuse(timeout.error().message());
  if (*timeout > *interval) {
    if (!input.config.text_of("scrape_timeout").empty()) {
      return reader.refuse(
          fmt::format("scrape timeout greater than scrape interval for scrape config with job "
                      "name {}",
                      quote(job)));
    }
    timeout = *interval;
  }
  arguments.set("scrape_interval", duration_value(*interval));
  arguments.set("scrape_timeout", duration_value(*timeout));
}

// Prometheus asks for protobuf first where native histograms are wanted.
void set_protocols(const ScrapeInput& input, Draft& arguments) {
  const auto is_on = yaml_boolean("", setting(input, "scrape_native_histograms", ""));
  if (is_on != true || arguments.has("scrape_protocols")) return;
  std::vector<Value> protocols;
  for (const char* name : {"PrometheusProto", "OpenMetricsText1.0.0", "OpenMetricsText0.0.1",
                           "PrometheusText1.0.0", "PrometheusText0.0.4"})
    protocols.push_back(Value::string(name));
  arguments.set("scrape_protocols", Value::array(std::move(protocols)));
}

void inherit(const ScrapeInput& input, const SourceMap& source, SourceReader& reader,
             Draft& arguments) {
  for (const YamlMember& member : input.global.members) {
    if (std::ranges::find(inherited, member.key) == std::end(inherited)) continue;
    if (input.config.find(member.key) != nullptr) continue;
    YamlNode only;
    only.kind = YamlNode::Kind::map;
    only.members.push_back(member);
    reader.read(only, source, arguments);
  }
}

// Returns the targets, rewritten by relabel_configs if there are any.
Expression convert_targets(const ScrapeInput& input, SourceReader& reader, Blocks& blocks) {
  TargetList targets;
  if (!input.targets.empty()) targets.add(input.targets);
  convert_service_discovery({input.config, input.label, input.catalogue, input.purpose}, reader,
                            blocks.discoveries, targets);
  for (const std::string& target : static_targets(input.config.find("static_configs"), reader))
    targets.add(fmt::format("[{}]", target));
  const YamlNode* rules = input.config.find("relabel_configs");
  if (input.has_rules_inside || rules == nullptr || rules->items.empty())
    return targets.expression();
  const Schema* schema = find_arguments(input.catalogue, "discovery.relabel");
  if (schema == nullptr) {
    reader.refuse("this program has no discovery.relabel");
    return targets.expression();
  }
  Component relabel{"discovery.relabel", {}};
  relabel.arguments.label = input.label;
  relabel.arguments.set("targets", targets.expression());
  add_relabel_rules(rules, "rule", *schema, reader, relabel.arguments);
  blocks.relabelled_targets.push_back(std::move(relabel));
  return {blocks.relabelled_targets.back().id() + ".output"};
}

// Returns the destination of the metrics: the metric_relabel_configs if there are any.
Expression convert_metric_rules(const ScrapeInput& input, SourceReader& reader, Blocks& blocks) {
  const YamlNode* rules = input.config.find("metric_relabel_configs");
  const Expression receiver{fmt::format("[{}]", input.receiver)};
  if (input.has_rules_inside || rules == nullptr || rules->items.empty()) return receiver;
  const Schema* schema = find_arguments(input.catalogue, "prometheus.relabel");
  if (schema == nullptr) {
    reader.refuse("this program has no prometheus.relabel");
    return receiver;
  }
  Component relabel{"prometheus.relabel", {}};
  relabel.arguments.label = input.label;
  relabel.arguments.set("forward_to", receiver);
  add_relabel_rules(rules, "rule", *schema, reader, relabel.arguments);
  blocks.relabelled_metrics.push_back(std::move(relabel));
  return {fmt::format("[{}.receiver]", blocks.relabelled_metrics.back().id())};
}

void add_rules_inside(const YamlNode& config, const Schema& scrape, SourceReader& reader,
                      Draft& arguments) {
  const Field& block = *find_field(scrape, nullptr, "collector_rules").field;
  for (const std::string_view name : {"relabel_config", "metric_relabel_config"}) {
    const YamlNode* rules = config.find(fmt::format("{}s", name));
    if (rules == nullptr || rules->items.empty()) continue;
    add_relabel_rules(rules, name, without_optional(*block.type).schema(), reader,
                      arguments.block(block.name));
  }
}

void append_made(std::string& detail, const Component& component) {
  if (!detail.empty()) detail += '\n';
  fmt::format_to(std::back_inserter(detail), "\tA {} component", component.id());
}

}  // namespace

void Blocks::describe(Diagnostics& diagnostics) const {
  for (const auto& [scrape, summary] : scrapes) {
    std::string detail;
    append_made(detail, scrape);
    for (const auto* list : {&discoveries, &relabelled_targets, &relabelled_metrics}) {
      for (const Component& component : *list) {
        if (component.arguments.label.starts_with(scrape.arguments.label))
          append_made(detail, component);
      }
    }
    diagnostics.add(Severity::info, summary, detail);
  }
  for (const Component& component : remote_writes) {
    std::string detail;
    append_made(detail, component);
    diagnostics.add(Severity::info, remote_write_summary, detail);
  }
}

std::vector<Component> Blocks::in_order() && {
  std::vector<Component> all = std::move(discoveries);
  const auto append = [&](std::vector<Component>& list) {
    for (Component& component : list) all.push_back(std::move(component));
  };
  append(relabelled_targets);
  for (Scrape& scrape : scrapes) all.push_back(std::move(scrape.component));
  append(relabelled_metrics);
  append(remote_writes);
  return all;
}

void convert_scrape(const ScrapeInput& input, SourceReader& reader, Blocks& blocks) {
  const Schema* schema = find_arguments(input.catalogue, "prometheus.scrape");
  if (schema == nullptr) return reader.refuse("this program has no prometheus.scrape");
  const std::string_view job = input.config.text_of("job_name");
  Component scrape{"prometheus.scrape", {}};
  Draft& arguments = scrape.arguments;
  arguments.label = input.label;
  const std::vector<Rename> renames = scrape_renames(input.config);
  const SourceMap source{"config.plain", schema, renames};
  reader.read(input.config, source, arguments);
  inherit(input, source, reader, arguments);
  settle_http_client(input.config, reader, arguments);
  set_times(input, job, reader, arguments);
  set_protocols(input, arguments);
  if (auto right = check(*schema, arguments); !right) reader.refuse(right.error().message());
  if (input.has_rules_inside) add_rules_inside(input.config, *schema, reader, arguments);
  arguments.set("forward_to", convert_metric_rules(input, reader, blocks));
  arguments.set("targets", convert_targets(input, reader, blocks));
  blocks.scrapes.push_back(
      {std::move(scrape), fmt::format("Converted scrape_configs job_name {} into...", quote(job))});
}

std::span<const std::string_view> global_fields() { return fields_of_global; }

void check_scrape_outline(const YamlNode& config, Purpose purpose, SourceReader& reader,
                          Diagnostics& diagnostics) {
  check_outlines(config, scrape_outlines, purpose, reader, diagnostics);
}

void check_scrape(const YamlNode& config, Purpose purpose, Diagnostics& diagnostics) {
  const auto check = [&](std::string_view name, std::string_view usual) {
    const YamlNode* given = config.find(name);
    if (given != nullptr && given->text != usual)
      diagnostics.add_unsupported(fmt::format("scrape_configs {} config", name), given->line);
  };
  check("track_timestamps_staleness", "false");
  check("native_histogram_bucket_limit", "0");
  check("keep_dropped_targets", "0");
  for (std::string_view name : not_converted) {
    if (const YamlNode* given = config.find(name))
      diagnostics.add_ignored(fmt::format("scrape_configs {}", name), given->line);
  }
  check_http_client(config, diagnostics);
  check_service_discovery(config, purpose, diagnostics);
}

}  // namespace alloy::convert::prometheus
