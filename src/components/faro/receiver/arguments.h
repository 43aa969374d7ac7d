// The arguments of faro.receiver.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "schema/byte_size.h"
#include "schema/fields.h"
#include "signals/logs_receiver.h"
#include "signals/otlp/consumer.h"
#include "text/template/text_template.h"

namespace alloy::faro::receiver {

enum class LogFormat : uint8_t { logfmt, json };
constexpr auto enum_names(LogFormat) {
  return std::array{EnumName{LogFormat::logfmt, "logfmt"}, EnumName{LogFormat::json, "json"},
                    EnumName{LogFormat::logfmt, ""}};
}
std::string enum_error(LogFormat, std::string_view text);

enum class RateStrategy : uint8_t { global, per_app };
constexpr auto enum_names(RateStrategy) {
  return std::array{EnumName{RateStrategy::global, "global"},
                    EnumName{RateStrategy::per_app, "per_app"}, EnumName{RateStrategy::global, ""}};
}
std::string enum_error(RateStrategy, std::string_view text);

struct RateLimitArguments {
  bool enabled = true;
  RateStrategy strategy = RateStrategy::global;
  double rate = 50;
  double burst_size = 100;

  static constexpr auto schema() {
    using T = RateLimitArguments;
    return fields(
        optional<&T::enabled>("enabled", "Whether to limit the rate of payloads."),
        optional<&T::strategy>(
            "strategy",
            "global: one limit for all; per_app: one limit for each application and environment."),
        optional<&T::rate>("rate", "Payloads per second."),
        optional<&T::burst_size>("burst_size", "Number of payloads that may arrive at once."));
  }
  bool operator==(const RateLimitArguments&) const = default;
};

struct ServerArguments {
  std::string listen_address = "127.0.0.1";
  int64_t listen_port = 12347;
  std::vector<std::string> cors_allowed_origins;
  std::optional<Secret> api_key;
  ByteSize max_allowed_payload_size = ByteSize::mib(5);
  RateLimitArguments rate_limiting;
  bool include_metadata = false;

  static constexpr auto schema() {
    using T = ServerArguments;
    return fields(
        optional<&T::listen_address>("listen_address", "Address to listen on.").listens(),
        optional<&T::listen_port>("listen_port", "Port to listen on.").listens(),
        optional<&T::cors_allowed_origins>(
            "cors_allowed_origins", "Origins of the pages that may send data; * matches any text."),
        optional<&T::api_key>("api_key", "Key that payloads must have in the header x-api-key.")
            .guard(),
        optional<&T::max_allowed_payload_size>("max_allowed_payload_size",
                                               "Maximum size of a payload, as it is sent."),
        block<&T::rate_limiting>("rate_limiting", "Limits the number of payloads."),
        optional<&T::include_metadata>(
            "include_metadata", "Whether to pass on the headers of the request with the traces."));
  }
};

struct SourceMapCacheArguments {
  Duration ttl = Duration::max();
  Duration error_cleanup_interval = 1h;
  Duration cleanup_check_interval = 30s;

  static constexpr auto schema() {
    using T = SourceMapCacheArguments;
    return fields(optional<&T::ttl>("ttl", "How long an unused source map stays in the cache."),
                  optional<&T::error_cleanup_interval>("error_cleanup_interval",
                                                       "How long to remember a failure."),
                  optional<&T::cleanup_check_interval>("cleanup_check_interval",
                                                       "How often to clean the cache."));
  }
  bool operator==(const SourceMapCacheArguments&) const = default;
};

struct SourceMapLocationArguments {
  TextTemplate path;
  std::string minified_path_prefix;

  static constexpr auto schema() {
    using T = SourceMapLocationArguments;
    return fields(
        required<&T::path>("path",
                           "Folder or URL with source maps; {{ .Release }} is the application's "
                           "release."),
        required<&T::minified_path_prefix>("minified_path_prefix",
                                           "Prefix of the URLs of its scripts."));
  }
  bool operator==(const SourceMapLocationArguments&) const = default;
};

struct SourceMapsArguments {
  bool download = true;
  std::vector<std::string> download_from_origins = {"*"};
  Duration download_timeout = 1s;
  // The block is always present. It is optional so that it is shown even if it has only defaults.
  std::optional<SourceMapCacheArguments> cache = SourceMapCacheArguments();
  std::vector<SourceMapLocationArguments> locations;

  static constexpr auto schema() {
    using T = SourceMapsArguments;
    return fields(optional<&T::download>("download", "Whether to download source maps."),
                  optional<&T::download_from_origins>(
                      "download_from_origins",
                      "Origins to download from; * matches any text and ? any character."),
                  optional<&T::download_timeout>("download_timeout", "Timeout for a download."),
                  block<&T::cache>("cache", "How long to keep source maps."),
                  blocks<&T::locations>("location", "Location of source maps."));
  }
  bool operator==(const SourceMapsArguments&) const = default;
};

struct OutputArguments {
  std::vector<LogsReceiverPointer> logs;
  std::vector<ReceiverPointer<otlp::Batch>> traces;

  static constexpr auto schema() {
    using T = OutputArguments;
    return fields(optional<&T::logs>("logs", "Components that receive log lines."),
                  optional<&T::traces>("traces", "Components that receive traces."));
  }
};

struct Arguments {
  std::map<std::string, std::string> extra_log_labels;
  LogFormat log_format = LogFormat::logfmt;
  ServerArguments server;
  SourceMapsArguments source_maps;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(optional<&T::extra_log_labels>(
                      "extra_log_labels",
                      "Labels of log lines; an empty value means the line's field of that name."),
                  optional<&T::log_format>("log_format", "Format of log lines: logfmt or json."),
                  block<&T::server>("server", "Settings of the HTTP server."),
                  block<&T::source_maps>("sourcemaps",
                                         "How to translate stack traces to the original source."),
                  required_block<&T::output>("output", "Destinations of the telemetry."));
  }
};

}  // namespace alloy::faro::receiver
