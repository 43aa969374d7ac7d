#include "runtime/sketch/value_text.h"

#include <memory_resource>

#include <fmt/ranges.h>

#include "base/text.h"
#include "runtime/sketch/unknown.h"
#include "syntax/scanner.h"
#include "values/capsule.h"
#include "values/secret.h"

namespace alloy::runtime {
namespace {

using syntax::TokenKind;

constexpr std::string_view masked_string = "\"...\"";

bool is_word(TokenKind kind) { return kind >= TokenKind::identifier && kind <= TokenKind::null; }

bool wants_blank_between(TokenKind left, const syntax::Token& right) {
  const bool is_opening = left == TokenKind::left_paren || left == TokenKind::left_bracket ||
                          left == TokenKind::left_curly || left == TokenKind::dot ||
                          left == TokenKind::logical_not;
  const bool is_attached = right.kind == TokenKind::right_paren ||
                           right.kind == TokenKind::right_bracket ||
                           right.kind == TokenKind::right_curly || right.kind == TokenKind::comma ||
                           right.kind == TokenKind::dot || right.kind == TokenKind::left_paren;
  return !is_opening && !is_attached;
}

}  // namespace

std::string spelling_of(const syntax::Expression& expression, const syntax::File& file,
                        Strings strings) {
  std::pmr::monotonic_buffer_resource memory;
  syntax::Diagnostics ignored;
  syntax::Scanner scanner(*file.source(), memory, ignored, expression.span());
  scanner.begin_colons();
  std::string text;
  TokenKind last = TokenKind::left_paren;
  syntax::Token token;
  for (scanner.next(token); token.kind != TokenKind::end_of_file; scanner.next(token)) {
    if (token.kind == TokenKind::comment || token.kind == TokenKind::terminator) continue;
    const bool closes_list = token.kind == TokenKind::right_bracket ||
                             token.kind == TokenKind::right_curly ||
                             token.kind == TokenKind::right_paren;
    if (closes_list && last == TokenKind::comma) text.pop_back();
    const bool is_masked =
        strings == Strings::masked && token.kind == TokenKind::string && !text.ends_with("env(");
    if (wants_blank_between(last, token)) text += ' ';
    text += is_masked ? masked_string : is_word(token.kind) ? token.text : name_of(token.kind);
    last = token.kind;
  }
  return text;
}

std::string text_of(const Value& value, Strings strings) {
  if (const Unknown* const unknown = as_unknown(value))
    return strings == Strings::meaning ? unknown->meaning : unknown->spelling;
  std::vector<std::string> parts;
  if (value.is_array()) {
    for (size_t i = 0; i < value.as_array()->size(); ++i)
      parts.push_back(text_of(value.as_array()->at(i), strings));
    return fmt::format("[{}]", fmt::join(parts, ", "));
  }
  if (const ObjectPointer object = value.to_object()) {
    for (const auto& [key, member] : object->members())
      parts.push_back(fmt::format("{} = {}", quote(key), text_of(member, strings)));
    return fmt::format("{{{}}}", fmt::join(parts, ", "));
  }
  if (value.is_string())
    return strings != Strings::masked ? quote(value.as_string()) : std::string(masked_string);
  if (value.is_number()) return value.as_number().to_string();
  if (value.is_boolean()) return value.as_boolean() ? "true" : "false";
  if (value.secret() != nullptr && strings == Strings::meaning)
    return fmt::format("to_secret({})", quote(value.secret()->text()));
  return value.secret() != nullptr ? value.as_capsule()->display() : value.describe();
}

}  // namespace alloy::runtime
