#include "lsp/text_changes.h"

#include "lsp/session.h"

namespace alloy::lsp {
namespace {

// "Replace all" sends thousands of changes, and each one moves the lines behind it. So lines are
// only searched as far as a change needs them.
class LineStarts {
 public:
  size_t offset_of(std::string_view text, Place place, PositionEncoding encoding) {
    while (starts_.size() <= place.line) {
      const size_t end = text.find_first_of("\r\n", starts_.back());
      if (end == std::string_view::npos) return text.size();
      starts_.push_back(end + (text.substr(end).starts_with("\r\n") ? 2 : 1));
    }
    const std::string_view rest = text.substr(starts_[place.line]);
    const std::string_view line = rest.substr(0, rest.find_first_of("\r\n"));
    return starts_[place.line] + TextPlaces(line).offset_of(line, {0, place.character}, encoding);
  }
  void forget_from(size_t offset) {
    while (starts_.size() > 1 && starts_.back() >= offset) starts_.pop_back();
  }

 private:
  std::vector<size_t> starts_ = {0};
};

}  // namespace

Result<std::string> apply_changes(std::string text, const JsonValue& changes,
                                  PositionEncoding encoding) {
  if (!changes.is_array()) return fail("contentChanges is no array", ErrorKind::invalid);
  LineStarts lines;
  for (const JsonValue& change : changes.as_array()) {
    const JsonValue* replacement = change.find("text");
    if (replacement == nullptr || !replacement->is_text())
      return fail("a change has no text", ErrorKind::invalid);
    const JsonValue* range = change.find("range");
    if (range == nullptr || range->is_null()) {
      text = replacement->as_text();
      lines.forget_from(0);
      continue;
    }
    const auto start = place_of_json(find_inside(*range, {"start"}));
    const auto end = place_of_json(find_inside(*range, {"end"}));
    if (!start || !end) return fail("the range of a change is none", ErrorKind::invalid);
    const size_t from = lines.offset_of(text, *start, encoding);
    const size_t to = lines.offset_of(text, *end, encoding);
    if (from > to) return fail("the range of a change ends before it starts", ErrorKind::invalid);
    text.replace(from, to - from, replacement->as_text());
    lines.forget_from(from);
  }
  return text;
}

}  // namespace alloy::lsp
