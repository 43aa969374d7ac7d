// Finds the known name that is closest to a mistyped one, for "did you mean ...?" hints.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace alloy {

// Returns the first candidate with the fewest edits from `name`. The result is empty if every
// candidate needs too many edits for the length of `name`.
std::string_view closest_name(std::string_view name, std::span<const std::string_view> candidates);

// Returns how many letters have to be inserted, removed or replaced to get from one to the other;
// the case of letters doesn't count. The work grows with the product of the lengths.
size_t distance_ignoring_case(std::string_view from, std::string_view to);

// Returns `did you mean "x"?` for the closest candidate, or an empty string if none is close.
std::string did_you_mean(std::string_view name, std::span<const std::string_view> candidates);

}  // namespace alloy
