// The arguments of otelcol.receiver.datadog.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "components/otelcol/shared/arguments/server_arguments.h"
#include "components/otelcol/shared/consumer.h"

namespace alloy::otelcol::receiver_datadog {

struct ApiArguments {
  Secret key;
  std::string site;
  bool fail_on_invalid_key = false;

  static constexpr auto schema() {
    using T = ApiArguments;
    return fields(
        required<&T::key>("key", "Datadog's API key."),
        optional<&T::site>("site", "Datadog site; `datadoghq.com` by default."),
        optional<&T::fail_on_invalid_key>("fail_on_invalid_key",
                                          "Whether to log an error if Datadog rejects the key."));
  }
  bool operator==(const ApiArguments&) const = default;
};

struct ProxyArguments {
  ApiArguments api;

  static constexpr auto schema() {
    return fields(required_block<&ProxyArguments::api>("api", "Datadog site and credentials."));
  }
  bool operator==(const ProxyArguments&) const = default;
};

struct IntakeArguments {
  std::string behavior;
  std::optional<ProxyArguments> proxy;

  static constexpr auto schema() {
    using T = IntakeArguments;
    return fields(
        required<&T::behavior>("behavior",
                               "`disable` refuses the data, and `proxy` forwards it to Datadog."),
        block<&T::proxy>("proxy", "Settings for forwarding to Datadog."));
  }
  Result<> validate() const {
    if (behavior == "proxy" && !proxy) {
      return fail("a proxy block with an api block is required when intake behavior is \"proxy\"",
                  ErrorKind::invalid);
    }
    if (behavior.empty() || behavior == "disable" || behavior == "proxy") return {};
    return fail("\"intake.behavior\" has an invalid value \"" + behavior + "\"",
                ErrorKind::invalid);
  }
  bool operator==(const IntakeArguments&) const = default;
};

struct Arguments {
  HttpServerArguments server = {.endpoint = "localhost:8126", .read_timeout = 60s};
  int64_t trace_id_cache_size = 100;
  Duration idle_series_timeout = 0s;
  Duration idle_series_cleanup_interval = 5min;
  bool decode_json_message = true;
  std::optional<IntakeArguments> intake;
  std::optional<DebugMetricsArguments> debug_metrics;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        inlined<&T::server>(),
        optional<&T::trace_id_cache_size>("trace_id_cache_size",
                                          "Number of traces whose complete id is remembered. Only "
                                          "the first spans of a trace contain its upper half."),
        optional<&T::idle_series_timeout>(
            "idle_series_timeout", "How long to remember an inactive series; 0 means for ever."),
        optional<&T::idle_series_cleanup_interval>("idle_series_cleanup_interval",
                                                   "How often to look for inactive series."),
        optional<&T::decode_json_message>(
            "decode_json_message", "Whether the fields of a JSON message become attributes."),
        block<&T::intake>("intake", "What to do with agents' information about their host."),
        block<&T::debug_metrics>("debug_metrics", "The receiver's own metrics."),
        required_block<&T::output>("output", "Components that receive the telemetry."));
  }
  bool operator==(const Arguments&) const = default;
};

}  // namespace alloy::otelcol::receiver_datadog
