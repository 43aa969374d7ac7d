// Handles names with hyphens, which JMESPath requires to be quoted but users often don't quote.
#include <algorithm>

#include "text/jmespath/jmespath.h"

namespace alloy {
namespace {

bool is_letter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_'; }
bool is_name_byte(char c) { return is_letter(c) || (c >= '0' && c <= '9') || c == '-'; }

}  // namespace

std::string_view find_hyphenated_name(std::string_view expression) {
  for (size_t i = 0; i < expression.size();) {
    const char c = expression[i];
    if (c == '"' || c == '\'' || c == '`') {
      for (++i; i < expression.size() && expression[i] != c; ++i)
        if (expression[i] == '\\') ++i;
      ++i;
    } else if (is_letter(c)) {
      const auto end = std::find_if_not(expression.begin() + static_cast<ptrdiff_t>(i),
                                        expression.end(), is_name_byte);
      const std::string_view word(expression.begin() + static_cast<ptrdiff_t>(i), end);
      const size_t hyphen = word.find('-');
      if (hyphen != word.npos && hyphen + 1 < word.size() && is_letter(word[hyphen + 1]))
        return word;
      i += word.size();
    } else {
      ++i;
    }
  }
  return {};
}

}  // namespace alloy
