// The arguments of otelcol.receiver.splunkhec.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "components/otelcol/shared/arguments/server_arguments.h"
#include "components/otelcol/shared/consumer.h"

namespace alloy::otelcol::receiver_splunkhec {

struct AttributeNames {
  std::string source = "com.splunk.source";
  std::string sourcetype = "com.splunk.sourcetype";
  std::string index = "com.splunk.index";
  std::string host = "host.name";

  static constexpr auto schema() {
    using T = AttributeNames;
    return fields(
        optional<&T::source>("source", "Attribute for the source of an event."),
        optional<&T::sourcetype>("sourcetype", "Attribute for the source type of an event."),
        optional<&T::index>("index", "Attribute for the index of an event."),
        optional<&T::host>("host", "Attribute for the host of an event."));
  }
  bool operator==(const AttributeNames&) const = default;
};

struct AckArguments {
  std::string path = "/services/collector/ack";

  static constexpr auto schema() {
    return fields(
        optional<&AckArguments::path>("path", "Path at which clients ask for their ids."));
  }
  bool operator==(const AckArguments&) const = default;
};

struct OutputWithoutTraces {
  std::vector<ConsumerPointer> metrics;
  std::vector<ConsumerPointer> logs;

  static constexpr auto schema() {
    using T = OutputWithoutTraces;
    return fields(optional<&T::metrics>("metrics", "Components that receive metrics."),
                  optional<&T::logs>("logs", "Components that receive logs."));
  }
  // NOLINTNEXTLINE(google-explicit-constructor): what receivers have in common takes all signals.
  operator OutputArguments() const { return {.metrics = metrics, .logs = logs, .traces = {}}; }
  bool operator==(const OutputWithoutTraces&) const = default;
};

// This decides how the body of a raw request is divided into records.
enum class Splitting : uint8_t { line, none };
constexpr auto enum_names(Splitting) {
  return std::array{EnumName{Splitting::line, "line"}, EnumName{Splitting::none, "none"}};
}
inline std::string enum_error(Splitting, std::string_view text) {
  return "unknown splitting strategy: " + std::string(text);
}

struct Arguments {
  HttpServerArguments server = {.endpoint = "localhost:8088"};
  std::string raw_path = "/services/collector/raw";
  std::string health_path = "/services/collector/health";
  Splitting splitting = Splitting::line;
  bool access_token_passthrough = false;
  AttributeNames hec_metadata_to_otel_attrs;
  std::optional<AckArguments> ack;
  std::optional<DebugMetricsArguments> debug_metrics;
  OutputWithoutTraces output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        inlined<&T::server>(), optional<&T::raw_path>("raw_path", "Path that accepts plain text."),
        optional<&T::health_path>("health_path", "Path for health checks."),
        optional<&T::splitting>(
            "splitting", "How to split raw text: `line` for one record per line, or `none`."),
        optional<&T::access_token_passthrough>(
            "access_token_passthrough",
            "Whether the client's token becomes the attribute `com.splunk.hec.access_token`."),
        block<&T::hec_metadata_to_otel_attrs>(
            "hec_metadata_to_otel_attrs", "Names of the attributes for the metadata of events."),
        block<&T::ack>("ack", "Switches indexer acknowledgement on.").ours(),
        block<&T::debug_metrics>("debug_metrics", "The receiver's own metrics."),
        required_block<&T::output>("output", "Components that receive the telemetry."));
  }
  bool operator==(const Arguments&) const = default;
};

}  // namespace alloy::otelcol::receiver_splunkhec
