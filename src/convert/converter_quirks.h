// Exceptions from the rules for writing a configuration: defaults that Grafana Alloy's converter
// writes, and values that it omits. They can't be derived from our schemas. With them, `alloy
// convert` prints the same text.
#pragma once

#include <span>
#include <string_view>

namespace alloy::convert {

enum class Quirk : unsigned char {
  usual,  // Writes values that differ from their default.
  // Writes explicit values except zero, because Grafana Alloy has no defaults for this block.
  given_values,
  all_values,    // Also writes values that equal their default.
  all_but_zero,  // Like all_values, but omits zeros even where our default isn't zero.
};

// Paths are those of blocks: "otelcol.exporter.kafka/producer".
Quirk quirk_of(std::string_view path);
// Tells whether the attribute has no default in Grafana Alloy, so that it is always written.
bool has_no_default(std::string_view path);
// Tells whether a block that has no effect is omitted.
bool is_left_out_when_usual(std::string_view path);
// Returns the members that come first in the block, in this order. Usually empty, because schemas
// have the usual order.
std::span<const std::string_view> first_in(std::string_view path);

}  // namespace alloy::convert
