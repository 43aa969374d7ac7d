#include "runtime/nodes/quoted_secrets.h"

#include <algorithm>

#include "base/formats/cut_at_character.h"
#include "base/text.h"
#include "schema/find_field.h"
#include "schema/hidden.h"
#include "schema/member_access.h"
#include "syntax/dynamic_block.h"
#include "values/secret.h"

namespace alloy::runtime {
namespace {

constexpr size_t quoted_size_min = 4;
constexpr size_t word_size_min = 8;
// A longer message is truncated, so that the search for secrets stays fast.
constexpr size_t message_size_max = 4096;

// `type` is null where the schema doesn't say what the value is.
void add_texts(const MemberType* type, bool is_hidden, const Value& value,
               std::vector<std::string>& secrets) {
  if (type != nullptr) type = &without_optional(*type);
  is_hidden |= type != nullptr && type->kind == MemberKind::secret;
  if (const SecretText* text = value.secret(); text != nullptr && (is_hidden || text->is_secret()))
    secrets.push_back(text->text());
  if (value.is_string() && is_hidden) secrets.emplace_back(value.as_string());
  const MemberType* const element = type != nullptr ? type->element : nullptr;
  for (size_t i = 0; value.is_array() && i < value.as_array()->size(); ++i)
    add_texts(element, is_hidden, value.as_array()->at(i), secrets);
  if (!value.is_object()) return;
  const bool has_fields = type != nullptr && type->kind == MemberKind::structure;
  for (const auto& [key, member] : value.as_object()->members()) {
    const Field* const field =
        has_fields ? find_field(type->schema(), nullptr, key).field : nullptr;
    if (field != nullptr)
      add_texts(field->type, is_hidden || field->secrecy == Secrecy::whole, member, secrets);
    else
      add_texts(element, is_hidden, member, secrets);
  }
}

void add_secrets(const Schema& schema, syntax::Body body, const Evaluation& evaluation,
                 std::vector<std::string>& secrets) {
  for (const syntax::Statement* statement : body) {
    if (const auto* attribute = syntax::as<syntax::AttributeStatement>(*statement)) {
      const Field* const field = find_field(schema, nullptr, attribute->name.name).field;
      if (field == nullptr || !may_be_secret(*field)) continue;
      if (const auto value = evaluate(*attribute->value, evaluation))
        add_texts(field->type, field->secrecy == Secrecy::whole, *value, secrets);
    } else if (const auto* written = syntax::as<syntax::BlockStatement>(*statement)) {
      const auto dynamic = syntax::DynamicBlock::read(*written);
      const auto& block = syntax::is_dynamic(*written) && dynamic ? dynamic->generated : *written;
      const Field* const field = find_field(schema, nullptr, block.name).field;
      if (field == nullptr || field->kind == FieldKind::attribute) continue;
      if (const Schema* const inside = schema_inside(*field))
        add_secrets(*inside, block.body, evaluation, secrets);
    }
  }
}

// Marks each part of the message between two separators for which `is_secret` is true.
void mark_stretches(std::string_view message, char separator, const auto& is_secret,
                    std::vector<bool>& marks) {
  for (size_t begin = message.find(separator); begin < message.size();) {
    const size_t end = std::min(message.find(separator, ++begin), message.size());
    if (is_secret(message.substr(begin, end - begin)))
      for (size_t i = begin; i < end; ++i) marks[i] = true;
    begin = end;
  }
}

void mark_parts(std::string_view message, const std::string& secret, std::vector<bool>& marks) {
  const std::string escaped = quote(secret);
  const auto is_part = [&](std::string_view text) {
    if (text.ends_with("...")) text.remove_suffix(3);
    return text.size() >= quoted_size_min && (secret.contains(text) || escaped.contains(text));
  };
  for (const char quotation : {'\'', '"', '`'}) mark_stretches(message, quotation, is_part, marks);
  // A parser's error may cite words without quotes. Plain lower-case words are setting names.
  const auto is_secret_word = [&](std::string_view word) {
    const auto is_plain = [](char c) { return (c >= 'a' && c <= 'z') || c == '_'; };
    word = trim(word, ":,\n");
    return word.size() >= word_size_min && !std::ranges::all_of(word, is_plain) && is_part(word);
  };
  const bool is_document = secret.find_first_of("\n {") != std::string::npos;
  if (is_document) mark_stretches(message, ' ', is_secret_word, marks);
}

std::string without_parts(std::string_view whole, const std::vector<std::string>& secrets) {
  const std::string_view message = cut_at_character(whole, message_size_max);
  std::vector<bool> marks(message.size());
  for (const std::string& secret : secrets) mark_parts(message, secret, marks);
  std::string shown;
  for (size_t i = 0; i < message.size(); ++i) {
    if (!marks[i])
      shown += message[i];
    else if (i == 0 || !marks[i - 1])
      shown += "***";
  }
  return message.size() < whole.size() ? shown + "..." : shown;
}

std::vector<std::string> secret_text_in(const Scope* variables) {
  std::vector<std::string> secrets;
  if (variables != nullptr)
    add_texts(nullptr, false, variables->resolve({&secret_text_name, 1}).value, secrets);
  return secrets;
}

void hide_parts(syntax::Diagnostics& diagnostics, const std::vector<std::string>& secrets) {
  for (syntax::Diagnostic& each : diagnostics) {
    each.message = without_parts(each.message, secrets);
    for (std::string& note : each.notes) note = without_parts(note, secrets);
  }
}

}  // namespace

void hide_quoted_secrets(Failure& failure, const Schema* schema, const BlockContext& context) {
  std::vector<std::string> secrets = secret_text_in(context.scope.get());
  if (schema != nullptr) add_secrets(*schema, context.block->body, context.evaluation(), secrets);
  if (secrets.empty()) return;
  failure.message = without_parts(failure.message, secrets);
  hide_parts(failure.diagnostics, secrets);
}

void hide_quoted_secrets(syntax::Diagnostics& diagnostics, const Scope* variables) {
  if (const auto secrets = secret_text_in(variables); !secrets.empty())
    hide_parts(diagnostics, secrets);
}

}  // namespace alloy::runtime
