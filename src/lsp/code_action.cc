// textDocument/codeAction: applies the correction that a diagnostic suggests.
#include "lsp/session.h"

namespace alloy::lsp {
namespace {

// Returns the text between the last pair of quotes, or an empty text.
std::string_view last_quoted(std::string_view text) {
  const size_t end = text.rfind('"');
  if (end == std::string_view::npos || end == 0) return {};
  const size_t begin = text.rfind('"', end - 1);
  return begin == std::string_view::npos ? std::string_view()
                                         : text.substr(begin + 1, end - begin - 1);
}

struct Correction {
  Extent replaced;
  std::string_view by;
};

// A message ends with `did you mean "x"?` if a similar name is known. The fix replaces the name
// quoted before that, or else the diagnostic's whole range, which is then a name.
std::optional<Correction> find_correction(const OpenText& text, Extent extent,
                                          std::string_view message) {
  constexpr std::string_view query = "\ndid you mean \"";
  const size_t at = message.find(query);
  if (at == std::string_view::npos) return std::nullopt;
  const std::string_view by = last_quoted(message.substr(at));
  const std::string_view marked = text.text(extent);
  const std::string_view wrong = last_quoted(message.substr(0, at));
  const size_t found = wrong.empty() ? std::string_view::npos : marked.find(wrong);
  if (found != std::string_view::npos) {
    const auto begin = extent.begin + static_cast<uint32_t>(found);
    return Correction{{begin, begin + static_cast<uint32_t>(wrong.size())}, by};
  }
  if (marked.empty() || marked.find_first_of(" \t\r\n=\"{}") != std::string_view::npos)
    return std::nullopt;
  return Correction{extent, by};
}

}  // namespace

Answer code_action(Session& session, const JsonValue& parameters, Scratch& scratch) {
  const TextPointer text = session.text_of(parameters);
  if (text == nullptr) return refuse(ErrorCode::invalid_parameters, "there is no such document");
  const JsonValue diagnostics = find_inside(parameters, {"context", "diagnostics"});
  std::vector<JsonValue> actions;
  const std::span<const JsonValue> list =
      diagnostics.is_array() ? diagnostics.as_array() : std::span<const JsonValue>();
  for (const JsonValue& diagnostic : list) {
    const auto start = place_of_json(find_inside(diagnostic, {"range", "start"}));
    const auto end = place_of_json(find_inside(diagnostic, {"range", "end"}));
    if (!start || !end) continue;
    const auto offset = [&](Place place) {
      return static_cast<uint32_t>(
          text->places.offset_of(text->text(), place, session.client.encoding));
    };
    const Extent extent{offset(*start), std::max(offset(*start), offset(*end))};
    const auto correction = find_correction(*text, extent, text_inside(diagnostic, {"message"}));
    if (!correction) continue;
    const JsonValue edit = make_object(
        scratch, {{"range", json_of(scratch, *text, correction->replaced, session.client.encoding)},
                  {"newText", make_text(scratch, correction->by)}});
    const JsonValue changes =
        make_object(scratch, {{scratch.keep(text->uri), make_array(scratch, {edit})}});
    actions.push_back(make_object(
        scratch, {{"title", make_text(scratch, fmt::format("Change to {}", correction->by))},
                  {"kind", JsonValue::text("quickfix")},
                  {"isPreferred", JsonValue::boolean(true)},
                  {"diagnostics", make_array(scratch, {diagnostic})},
                  {"edit", make_object(scratch, {{"changes", changes}})}}));
  }
  return make_array(scratch, actions);
}

}  // namespace alloy::lsp
