#include "ottl/text/key_values.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "signals/otlp/request_budget.h"

namespace alloy::ottl {

Result<std::vector<std::pair<std::string, std::string>>> parse_key_values(
    std::string_view text, const KeyValueMarks& marks) {
  std::vector<std::pair<std::string, std::string>> pairs;
  std::string pair;
  const auto finish = [&]() -> Result<> {
    if (pair.empty()) return {};
    const size_t mark = pair.find(marks.between);
    if (mark == std::string::npos) {
      return fail(fmt::format("cannot split {} into 2 items, got 1 item(s)", quote(pair)));
    }
    if (pairs.size() >= otlp::RequestBudget::items_base) return fail("there are too many pairs");
    const std::string_view whole = pair;
    pairs.emplace_back(trim(whole.substr(0, mark)),
                       trim(whole.substr(mark + marks.between.size())));
    pair.clear();
    return {};
  };
  char quoted_by = '\0';
  for (size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (quoted_by == '\0' && text.substr(at).starts_with(marks.behind)) {
      TRY(finish());
      at += marks.behind.size() - 1;
    } else if (c == '\\' && at + 1 < text.size() &&
               std::string_view("\\\"'").contains(text[at + 1])) {
      pair += c;
      pair += text[++at];
    } else if (c == quoted_by) {
      quoted_by = '\0';
    } else if (quoted_by == '\0' && (c == '"' || c == '\'')) {
      quoted_by = c;
    } else {
      pair += c;
    }
  }
  if (quoted_by != '\0') return fail("never reached the end of a quoted value");
  TRY(finish());
  return pairs;
}

void append_key_value_text(std::string_view text, const KeyValueMarks& marks, std::string& out) {
  const bool needs_quotes =
      text.contains(marks.between) || text.contains(marks.behind) || text.contains('"');
  if (!needs_quotes) {
    out += text;
    return;
  }
  out += '"';
  for (const char c : text) {
    if (c == '"') out += '\\';
    out += c;
  }
  out += '"';
}

}  // namespace alloy::ottl
