// The arguments of otelcol.exporter.elasticsearch.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "base/ascii.h"
#include "components/otelcol/shared/arguments/client_arguments.h"
#include "components/otelcol/shared/arguments/sending_arguments.h"

namespace alloy::otelcol::exporter_elasticsearch {

inline Result<> check_mapping_mode(std::string_view mode) {
  if (mode == "otel" || mode == "none" || mode == "raw" || mode == "bodymap") return {};
  return fail("the mapping mode must be otel, none, raw or bodymap; ecs is not supported",
              ErrorKind::invalid);
}

// The Collector takes the name of a mode in any case, and has two other names for "none".
inline std::string usual_mode_name(std::string_view name) {
  const std::string lower = ascii::lower(name);
  return lower.empty() || lower == "no" ? "none" : lower;
}

struct MappingArguments {
  std::string mode = "otel";
  std::vector<std::string> allowed_modes = {"bodymap", "ecs", "none", "otel", "raw"};

  static constexpr auto schema() {
    return fields(
        optional<&MappingArguments::mode>(
            "mode", "Schema of the documents: `otel`, `none`, `raw` or `bodymap`."),
        optional<&MappingArguments::allowed_modes>("allowed_modes",
                                                   "Modes that a scope may choose. If `mode` isn't "
                                                   "among them, the first takes its place."));
  }
  Result<> validate() const {
    if (allowed_modes.empty()) return fail("allowed_modes is empty", ErrorKind::invalid);
    for (const std::string& name : allowed_modes)
      if (usual_mode_name(name) != "ecs") TRY(check_mapping_mode(usual_mode_name(name)));
    TRY(check_mapping_mode(mode));
    return check_mapping_mode(default_mode());
  }
  bool operator==(const MappingArguments&) const = default;

  bool allows(const std::string& name) const {
    return std::ranges::count(allowed_modes, name, usual_mode_name) > 0;
  }
  std::string default_mode() const {
    return allows(mode) ? mode : usual_mode_name(allowed_modes[0]);
  }
};

struct LogstashArguments {
  bool enabled = false;
  std::string prefix_separator = "-";
  std::string date_format = "%Y.%m.%d";

  static constexpr auto schema() {
    using T = LogstashArguments;
    return fields(optional<&T::enabled>("enabled", "Whether to append the date."),
                  optional<&T::prefix_separator>("prefix_separator", "Text before the date."),
                  optional<&T::date_format>("date_format", "Directives of strftime."));
  }
  bool operator==(const LogstashArguments&) const = default;
};

struct DynamicArguments {
  bool enabled = false;

  static constexpr auto schema() {
    return fields(
        optional<&DynamicArguments::enabled>("enabled", "Whether to follow the attribute."));
  }
  bool operator==(const DynamicArguments&) const = default;
};

struct Arguments {
  HttpClientArguments client;
  std::vector<std::string> other_endpoints;
  std::string user;
  Secret password;
  Secret api_key;
  std::string logs_index;
  std::string traces_index;
  std::string pipeline;
  MappingArguments mapping;
  LogstashArguments logstash_format;
  DynamicArguments logs_dynamic_id;
  DynamicArguments traces_dynamic_id;
  DynamicArguments logs_dynamic_pipeline;
  std::optional<SendingQueueArguments> sending_queue;
  std::optional<RetryArguments> retry_on_failure;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required_block<&T::client>("client", "HTTP client for a node of the cluster."),
        optional<&T::other_endpoints>("other_endpoints",
                                      "URLs of further nodes, which take turns with the first.")
            .hidden(Secrecy::url),
        optional<&T::user>("user", "User name for basic authentication."),
        optional<&T::password>("password", "Password for basic authentication."),
        optional<&T::api_key>("api_key", "API key in its encoded form; it takes precedence."),
        optional<&T::logs_index>("logs_index",
                                 "Index or data stream of log records and of the events of spans. "
                                 "By default, their attributes decide."),
        optional<&T::traces_index>("traces_index", "The same for spans."),
        optional<&T::pipeline>("pipeline", "Ingest pipeline for the documents."),
        block<&T::mapping>("mapping", "How telemetry becomes documents."),
        block<&T::logstash_format>("logstash_format",
                                   "Appends the date of sending, in UTC, to the name of an index."),
        block<&T::logs_dynamic_id>(
            "logs_dynamic_id",
            "Lets log records name their documents with `elasticsearch.document_id`."),
        block<&T::traces_dynamic_id>("traces_dynamic_id", "The same for spans and their events."),
        block<&T::logs_dynamic_pipeline>(
            "logs_dynamic_pipeline",
            "Lets log records replace `pipeline` with `elasticsearch.ingest_pipeline`."),
        block<&T::sending_queue>("sending_queue", "Queue of unsent telemetry."),
        block<&T::retry_on_failure>("retry_on_failure", "Retries of failed requests."));
  }
  bool operator==(const Arguments&) const = default;
};

}  // namespace alloy::otelcol::exporter_elasticsearch
