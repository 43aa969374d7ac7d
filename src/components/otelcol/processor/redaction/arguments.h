// The arguments of otelcol.processor.redaction.
#pragma once

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "components/otelcol/processor/redaction/sanitize.h"
#include "components/otelcol/shared/consumer.h"
#include "values/secret.h"

namespace alloy::otelcol::redaction {

struct UrlArguments {
  bool enabled = false;
  std::vector<std::string> attributes;
  bool sanitize_span_name = true;

  static constexpr auto schema() {
    using T = UrlArguments;
    return fields(optional<&T::enabled>("enabled", "Whether to remove the variable parts of URLs."),
                  optional<&T::attributes>("attributes", "Attributes that contain URLs."),
                  optional<&T::sanitize_span_name>(
                      "sanitize_span_name",
                      "Whether to sanitise the names of client and server spans as well."));
  }
  bool operator==(const UrlArguments&) const = default;
};

struct QueryArguments {
  bool enabled = false;
  std::vector<std::string> attributes;

  static constexpr auto schema() {
    using T = QueryArguments;
    return fields(optional<&T::enabled>(
                      "enabled", "Whether to remove the values from queries of this system."),
                  optional<&T::attributes>("attributes", "Attributes that contain queries."));
  }
  bool operator==(const QueryArguments&) const = default;
};

struct DatabaseArguments {
  bool sanitize_span_name = true;
  QueryArguments sql;
  QueryArguments redis;
  QueryArguments valkey;
  QueryArguments memcached;
  QueryArguments mongo;
  QueryArguments opensearch;
  QueryArguments es;

  static constexpr auto schema() {
    using T = DatabaseArguments;
    return fields(
        optional<&T::sanitize_span_name>("sanitize_span_name",
                                         "Whether to sanitise the names of spans as well."),
        block<&T::sql>("sql", "MySQL, PostgreSQL and others."), block<&T::redis>("redis", "Redis."),
        block<&T::valkey>("valkey", "Valkey."), block<&T::memcached>("memcached", "Memcached."),
        block<&T::mongo>("mongo", "MongoDB."), block<&T::opensearch>("opensearch", "OpenSearch."),
        block<&T::es>("es", "Elasticsearch."));
  }
  const QueryArguments& of(Database database) const {
    const std::array all = {&sql,        &redis, &valkey, &memcached, &mongo,
                            &opensearch, &es,    &sql,    &sql,       &sql};
    return *all[static_cast<size_t>(database)];
  }
  bool operator==(const DatabaseArguments&) const = default;
};

struct Arguments {
  bool allow_all_keys = false;
  std::vector<std::string> allowed_keys;
  std::vector<std::string> ignored_keys;
  std::vector<std::string> blocked_key_patterns;
  std::vector<std::string> ignored_key_patterns;
  std::vector<std::string> allowed_values;
  std::vector<std::string> blocked_values;
  std::string hash_function;
  Secret hmac_key;
  bool redact_all_types = false;
  std::string summary;
  UrlArguments url_sanitizer;
  DatabaseArguments db_sanitizer;
  OutputArguments output;
  DebugMetricsArguments debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::allow_all_keys>("allow_all_keys",
                                     "Whether to keep attributes that aren't listed."),
        optional<&T::allowed_keys>("allowed_keys", "Attributes to keep; all others are removed."),
        optional<&T::ignored_keys>("ignored_keys", "Attributes to keep unchanged."),
        optional<&T::blocked_key_patterns>(
            "blocked_key_patterns", "Regular expressions for attributes whose values are masked."),
        optional<&T::ignored_key_patterns>("ignored_key_patterns",
                                           "Regular expressions for attributes to keep unchanged."),
        optional<&T::allowed_values>("allowed_values",
                                     "Regular expressions for values that are never masked."),
        optional<&T::blocked_values>("blocked_values",
                                     "Regular expressions for text to mask in values."),
        optional<&T::hash_function>("hash_function",
                                    "Replaces values by a hash instead of asterisks: md5, sha1, "
                                    "sha3, hmac-sha256 or hmac-sha512."),
        optional<&T::hmac_key>("hmac_key", "Key for the HMAC functions."),
        optional<&T::redact_all_types>("redact_all_types",
                                       "Whether to search numbers, lists and maps as text."),
        optional<&T::summary>("summary",
                              "Attributes with a summary to add: `debug` adds names and counts, "
                              "`info` adds counts, and `silent` adds none."),
        block<&T::url_sanitizer>("url_sanitizer", "Sanitises URLs."),
        block<&T::db_sanitizer>("db_sanitizer", "Sanitises database queries."),
        required_block<&T::output>("output", "Components that receive the telemetry."),
        block<&T::debug_metrics>("debug_metrics", "The component's own metrics."));
  }

  Result<> validate() const {
    constexpr std::string_view functions[] = {"",     "md5",         "sha1",
                                              "sha3", "hmac-sha256", "hmac-sha512"};
    if (std::ranges::find(functions, hash_function) == std::end(functions)) {
      return fail(
          fmt::format("invalid hash_function: unknown HashFunction {}, allowed functions are sha1, "
                      "sha3, md5, hmac-sha256, hmac-sha512",
                      hash_function));
    }
    if (hash_function.starts_with("hmac") && hmac_key.value.empty()) {
      return fail(
          fmt::format("hmac_key must not be empty when hash_function is {}", hash_function));
    }
    return {};
  }
};

}  // namespace alloy::otelcol::redaction
