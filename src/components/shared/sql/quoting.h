// Quotes strings and identifiers for SQL statements.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace alloy::sql {

// Encloses the text in `mark` and doubles each `mark` within it, as standard SQL does: 'it''s'.
inline std::string between(char mark, std::string_view text) {
  std::string result(1, mark);
  for (const char c : text) result.append(c == mark ? 2 : 1, c);
  return result + mark;
}

inline std::string literal(std::string_view text) { return between('\'', text); }

// Quotes a string for MySQL, where a backslash is an escape character.
inline std::string mysql_literal(std::string_view text) {
  std::string result = "'";
  for (const char c : text) {
    if (c == '\'' || c == '\\') result += '\\';
    result += c;
  }
  return result + "'";
}

inline std::string mysql_identifier(std::string_view name) { return between('`', name); }

// Continues a list for IN (...), which may be empty so far, with the quoted names: 'a', 'b'.
inline std::string extend_list(std::string list, const std::vector<std::string>& names,
                               std::string (*quote)(std::string_view)) {
  for (const std::string& name : names) list += (list.empty() ? "" : ", ") + quote(name);
  return list;
}

}  // namespace alloy::sql
