// String literals of Go, as selectors and templates have them.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace alloy {

// Returns the text of "…" (with escapes), `…` or '…' (one character), or nullopt.
std::optional<std::string> unquote_go(std::string_view literal);

// Takes an escape off the front, behind its backslash, and appends its meaning. Of the two
// quotation marks, only `quote` may be escaped.
bool take_go_escape(std::string_view& text, char quote, std::string& out);

}  // namespace alloy
