// Spans as ddtrace 4.16 encodes them.
#pragma once

#include <array>
#include <string_view>
#include <utility>

namespace alloy::otelcol::receiver_datadog {

// For /v0.4/traces.
inline constexpr std::string_view packed_v04 =
    "kZGJqHRyYWNlX2lkzhI0Vninc3Bhbl9pZAGnc2VydmljZaRzaG9wqHJlc291cmNlpkdFVCAveKRuYW1lq3dlYi5yZX"
    "F1ZXN0pXN0YXJ0zxhJP7pk7wAAqGR1cmF0aW9uzgAW42CkdHlwZaN3ZWKkbWV0YYSraHR0cC5tZXRob2SjR0VUsGh0"
    "dHAuc3RhdHVzX2NvZGWjMjAwqXNwYW4ua2luZKZzZXJ2ZXKqaHR0cC5yb3V0ZaIveA==";

// For /v0.5/traces.
inline constexpr std::string_view packed_v05 =
    "kp6gql9kZC5vcmlnaW6kc2hvcKt3ZWIucmVxdWVzdKZHRVQgL3iraHR0cC5tZXRob2SjR0VUsGh0dHAuc3RhdHVzX2"
    "NvZGWjMjAwqXNwYW4ua2luZKZzZXJ2ZXKqaHR0cC5yb3V0ZaIveKN3ZWKRkZwCAwTOEjRWeAEAzxhJP7pk7wAAzgAW"
    "42AAhAUGBwgJCgsMgA0=";

inline constexpr std::array tracer_payloads = {
    std::pair<std::string_view, std::string_view>{"/v0.4/traces", packed_v04},
    std::pair<std::string_view, std::string_view>{"/v0.5/traces", packed_v05}};

}  // namespace alloy::otelcol::receiver_datadog
