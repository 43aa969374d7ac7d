#include "runtime/nodes/quoted_secrets.h"

#include <algorithm>

#include "base/text.h"
#include "schema/find_field.h"
#include "schema/hidden.h"
#include "schema/member_access.h"
#include "syntax/dynamic_block.h"
#include "values/secret.h"

namespace alloy::runtime {
namespace {

constexpr std::string_view stars = "***";
constexpr size_t quoted_size_min = 4;
constexpr size_t word_size_min = 8;
// A longer message is left with its beginning, so that the search takes little time.
constexpr size_t message_size_max = 4096;

void add_secrets(const Schema& schema, syntax::Body body, const Evaluation& evaluation,
                 std::vector<std::string>& secrets) {
  for (const syntax::Statement* statement : body) {
    if (const auto* attribute = syntax::as<syntax::AttributeStatement>(*statement)) {
      const Field* const field = find_field(schema, nullptr, attribute->name.name).field;
      if (field == nullptr || !may_be_secret(*field)) continue;
      const auto value = evaluate(*attribute->value, evaluation);
      const SecretText* const text = value ? value->secret() : nullptr;
      const bool is_always = without_optional(*field->type).kind == MemberKind::secret;
      if (text != nullptr && (is_always || text->is_secret())) secrets.push_back(text->text());
      if (value && value->is_string() && is_always) secrets.emplace_back(value->as_string());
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

// Replaces each stretch between two separators that the test accepts.
void hide_stretches(std::string& message, char separator, const auto& is_secret) {
  for (size_t begin = message.find(separator); begin != message.npos;) {
    const size_t end = std::min(message.find(separator, ++begin), message.size());
    if (is_secret(std::string_view(message).substr(begin, end - begin)))
      message.replace(begin, end - begin, stars);
    begin = message.find(separator, begin);
  }
}

void hide(std::string& message, const std::string& secret) {
  const std::string escaped = quote(secret);
  const auto is_part = [&](std::string_view text) {
    if (text.ends_with("...")) text.remove_suffix(3);
    return text.size() >= quoted_size_min && (secret.contains(text) || escaped.contains(text));
  };
  for (const char mark : {'\'', '"', '`'}) hide_stretches(message, mark, is_part);
  // An error in a document may name its words without quotes. Plain ones are names of settings.
  if (!secret.contains('\n')) return;
  hide_stretches(message, ' ', [&](std::string_view word) {
    const auto is_plain = [](char c) { return (c >= 'a' && c <= 'z') || c == '_'; };
    word = trim(word, ":,\n");
    return word.size() >= word_size_min && !std::ranges::all_of(word, is_plain) && is_part(word);
  });
}

}  // namespace

void hide_quoted_secrets(Failure& failure, const Schema& schema, const BlockContext& context) {
  std::vector<std::string> secrets;
  add_secrets(schema, context.block->body, context.evaluation(), secrets);
  if (secrets.empty()) return;
  const auto hide_all = [&](std::string& message) {
    message = abridged(message, message_size_max);
    for (const std::string& secret : secrets) hide(message, secret);
  };
  hide_all(failure.message);
  for (syntax::Diagnostic& each : failure.diagnostics) hide_all(each.message);
}

}  // namespace alloy::runtime
