// Units as OpenTelemetry writes them (UCUM: "By/s") and as names in Prometheus do
// ("bytes_per_second").
#pragma once

#include <string>
#include <string_view>

namespace alloy::otelcol {

// Returns the word for a unit, such as "bytes" for "By". An unknown unit is returned unchanged.
std::string_view word_of_unit(std::string_view unit);
// Returns the word that follows "per" for a time unit, such as "second" for "s".
std::string_view word_of_time_unit(std::string_view unit);
// Converts words such as "bytes_per_second" back to a unit such as "By/s".
std::string unit_of_words(std::string_view words);

}  // namespace alloy::otelcol
