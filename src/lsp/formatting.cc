// textDocument/formatting: the layout of `alloy fmt`.
#include <algorithm>

#include "lsp/session.h"
#include "syntax/printer.h"

namespace alloy::lsp {
namespace {

// The whole lines in which two texts differ, as their places in the first one and their content in
// the second one. An editor keeps the cursor and the marks of what is not replaced.
struct Difference {
  Extent replaced;
  std::string_view by;
};

Difference difference(std::string_view before, std::string_view after) {
  size_t same = static_cast<size_t>(std::ranges::mismatch(before, after).in1 - before.begin());
  same = same == 0 ? 0 : before.rfind('\n', same - 1) + 1;
  const std::string_view rest = before.substr(same);
  const std::string_view new_rest = after.substr(same);
  size_t end = 0;
  while (end < std::min(rest.size(), new_rest.size()) &&
         rest[rest.size() - 1 - end] == new_rest[new_rest.size() - 1 - end]) {
    ++end;
  }
  const size_t line_end = rest.find('\n', rest.size() - end);
  end = line_end == std::string_view::npos ? 0 : rest.size() - line_end - 1;
  return {{static_cast<uint32_t>(same), static_cast<uint32_t>(before.size() - end)},
          new_rest.substr(0, new_rest.size() - end)};
}

}  // namespace

// A text that can't be parsed stays unchanged; the diagnostics already show the reason.
Answer formatting(Session& session, const JsonValue& parameters, Scratch& scratch) {
  const TextPointer text = session.text_of(parameters);
  if (text == nullptr) return refuse(ErrorCode::invalid_parameters, "there is no such document");
  const auto formatted = syntax::format(text->source);
  if (!formatted) return JsonValue();
  if (*formatted == text->text()) return make_array(scratch, {});
  const auto [replaced, by] = difference(text->text(), *formatted);
  return make_array(
      scratch,
      {make_object(scratch, {{"range", json_of(scratch, *text, replaced, session.client.encoding)},
                             {"newText", make_text(scratch, by)}})});
}

}  // namespace alloy::lsp
