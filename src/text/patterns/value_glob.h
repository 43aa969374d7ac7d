// Patterns for single values, such as names of attributes.
#pragma once

#include <string>
#include <string_view>

namespace alloy {

// Returns a regular expression that matches the same whole texts as a pattern: `*` matches any
// text,
// `?` one character, [a-z] or [!a-z] one character of a set, and {a,b} one of several patterns. If
// there is a separator, only `**` also matches that.
std::string expression_of_glob(std::string_view glob, char separator = '\0');

}  // namespace alloy
