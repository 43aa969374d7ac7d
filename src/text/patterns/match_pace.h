// Keeps the search for all matches in a text linear. Each single search is, but with a pattern such
// as `<[^>]*>| ` it reads the whole rest of the text before it settles for a match near its start.
#pragma once

#include <span>
#include <string_view>

#include <re2/re2.h>

namespace alloy {

// Finds the first match at or after `start`. A search from 0 begins a scan of the text on this
// thread. If the scan is too slow for its progress, its remaining searches look less far ahead.
// Refusing the text instead would lose it, or pass on what should have been masked.
bool find_next_match(const RE2& pattern, std::string_view text, size_t start,
                     std::span<re2::StringPiece> groups);

}  // namespace alloy
