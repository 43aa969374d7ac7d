#include "schema/warnings.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/ascii.h"
#include "schema/changed_meanings.h"
#include "schema/find_field.h"
#include "schema/guards/guard_gaps.h"
#include "schema/guards/guards.h"
#include "schema/unsupported.h"
#include "syntax/dynamic_block.h"
#include "syntax/parts.h"

namespace alloy {
namespace {

// Returns NAME of the first "${NAME}" or "${env:NAME}" that looks like a variable of the
// environment, or an empty text.
std::string_view variable_in(std::string_view text) {
  for (size_t at = text.find("${"); at != std::string_view::npos; at = text.find("${", at + 2)) {
    std::string_view rest = text.substr(at + 2);
    if (rest.starts_with("env:")) rest.remove_prefix(4);
    const auto end = std::ranges::find_if(
        rest, [](char c) { return !ascii::is_upper(c) && !ascii::is_digit(c) && c != '_'; });
    const std::string_view name(rest.begin(), end);
    const bool is_closed = end != rest.end() && (*end == '}' || *end == ':');
    if (is_closed && std::ranges::any_of(name, ascii::is_upper) && !ascii::is_digit(name.front()))
      return name;
  }
  return {};
}

// In these attributes, "${NAME}" is a group of a regular expression or part of another language.
bool has_own_variables(std::string_view attribute) {
  constexpr std::array<std::string_view, 9> endings = {"replace",  "replacement", "target_label",
                                                       "template", "statements",  "content",
                                                       "config",   "regex",       "expression"};
  return std::ranges::any_of(endings, [&](std::string_view e) { return attribute.ends_with(e); });
}

// Where a value comes from. An expression has the highest origin among its operands.
enum class Origin : unsigned char { written, empty_input, input };

// Tells whether a function chooses one of its arguments, or looks its result up by them.
bool only_selects(const syntax::Expression& function) {
  const auto* const member = syntax::as<syntax::AccessExpression>(function);
  const auto* const plain = syntax::as<syntax::IdentifierExpression>(function);
  if (member == nullptr && plain == nullptr) return false;
  const std::string_view name = member != nullptr ? member->name.name : plain->identifier.name;
  return name == "coalesce" || name == "try" || name == "env";
}

// Returns the parts of which a value is put together.
std::vector<const syntax::Expression*> ingredients_of(const syntax::Expression& whole) {
  if (const auto* call = syntax::as<syntax::CallExpression>(whole)) {
    if (only_selects(*call->value)) return {};
    return {call->arguments.begin(), call->arguments.end()};
  }
  const bool is_composed = whole.kind == syntax::ExpressionKind::array ||
                           syntax::as<syntax::BinaryExpression>(whole) != nullptr ||
                           syntax::as<syntax::ParenExpression>(whole) != nullptr;
  if (!is_composed) return {};
  const auto parts = syntax::parts_of(whole);
  return {parts.begin(), parts.end()};
}

Origin origin_of(const syntax::Expression& whole, const Evaluation& evaluation) {
  if (whole.kind == syntax::ExpressionKind::literal) return Origin::written;
  const auto ingredients = ingredients_of(whole);
  Origin origin = ingredients.empty() ? Origin::input : Origin::written;
  for (const syntax::Expression* part : ingredients)
    origin = std::max(origin, origin_of(*part, evaluation));
  // A call can turn non-empty input, such as a lone newline, into nothing. Concatenation can't.
  const bool may_vanish = ingredients.empty() || whole.kind == syntax::ExpressionKind::call;
  const bool has_vanished =
      origin == Origin::input && may_vanish && turns_out_empty(whole, evaluation);
  return has_vanished ? Origin::empty_input : origin;
}

// Tells whether a text is made of parts from elsewhere that are all empty, but isn't empty itself.
bool has_only_written_parts(const syntax::Expression& whole, const Evaluation& evaluation) {
  return !ingredients_of(whole).empty() && origin_of(whole, evaluation) == Origin::empty_input &&
         !turns_out_empty(whole, evaluation);
}

class WarningFinder {
 public:
  WarningFinder(std::string_view file, const Evaluation* evaluation, WarnOf what)
      : file_(file),
        evaluation_(evaluation),
        scope_(evaluation != nullptr ? &evaluation->scope : nullptr),
        warns_of_text_(what == WarnOf::everything) {}

  syntax::Diagnostics take() { return std::move(found_); }

  void visit(const Schema& schema, syntax::Body body) {
    if (warns_of_text_) found_.merge(find_changed_meanings(schema, body, file_));
    for (const syntax::Statement* statement : body)
      syntax::visit(*statement, [&](const auto& node) { visit(schema, node); });
  }

 private:
  void visit(const Schema& schema, const syntax::AttributeStatement& attribute) {
    const std::string_view name = attribute.name.name;
    const FoundField found = find_field(schema, nullptr, name);
    if (!found) return;
    const bool is_secret = without_optional(*found.field->type).kind == MemberKind::secret ||
                           found.field->secrecy == Secrecy::whole;
    if (is_secret && evaluation_ != nullptr &&
        has_only_written_parts(*attribute.value, *evaluation_)) {
      return warn(
          attribute.span(),
          fmt::format("{} is only what is written here, since all its other parts are empty",
                      name));
    }
    if (!warns_of_text_) return;
    if (found.field->support == Support::ignored) {
      // The user can't leave out a required attribute, so an empty one gets no warning.
      if (found.field->presence == Presence::required &&
          empty_choice_of(*attribute.value, scope_) == EmptyChoice::literal)
        return;
      return warn(attribute.span(), unsupported_message(*found.field, name));
    }
    if (found.field->is_guard && empty_choice_of(*attribute.value, scope_) == EmptyChoice::literal)
      return warn(attribute.span(), fmt::format("{} is empty, so it keeps nobody out", name));
    if (!has_own_variables(name)) find_variables(*attribute.value);
  }

  void visit(const Schema& schema, const syntax::BlockStatement& block) {
    if (syntax::is_dynamic(block)) {
      const auto dynamic = syntax::DynamicBlock::read(block);
      if (dynamic) visit(schema, dynamic->generated);
      return;
    }
    const FoundField found = find_field(schema, nullptr, block.name);
    if (!found) return;
    const Field& field = found.alternative != nullptr ? *found.alternative : *found.field;
    if (field.support == Support::ignored && !warns_of_text_) return;
    if (field.support == Support::ignored)
      return warn(block.header_span(), unsupported_message(field, block.name));
    if (const Schema* inner = schema_inside(field)) visit(*inner, block.body);
  }

  // Looks only at texts that reach the component as they are: a function may replace the variable.
  void find_variables(const syntax::Expression& expression) {
    if (const auto* array = syntax::as<syntax::ArrayExpression>(expression)) {
      for (const auto* element : array->elements) find_variables(*element);
    } else if (const auto* object = syntax::as<syntax::ObjectExpression>(expression)) {
      for (const auto& field : object->fields)
        if (!has_own_variables(field.name.name)) find_variables(*field.value);
    } else if (const auto* literal = syntax::as<syntax::LiteralExpression>(expression)) {
      const std::string_view name = variable_in(literal->text);
      if (name.empty()) return;
      warn(expression.span(), fmt::format("${{{}}} is not expanded in a text", name),
           {fmt::format("write sys.env(\"{}\"), and join texts with +", name)});
    }
  }

  void warn(syntax::Span span, std::string message, std::vector<std::string> notes = {}) {
    found_.add({.severity = syntax::Severity::warning,
                .range = {std::string(file_), span.start, span.end},
                .message = std::move(message),
                .notes = std::move(notes)});
  }

  std::string_view file_;         // The caller of find_warnings() owns the name.
  const Evaluation* evaluation_;  // Null, like `scope_`, if no configuration is running.
  const Scope* scope_;
  const bool warns_of_text_;
  syntax::Diagnostics found_;
};

}  // namespace

syntax::Diagnostics find_warnings(const Schema& schema, syntax::Body body, std::string_view file) {
  WarningFinder finder(file, nullptr, WarnOf::everything);
  finder.visit(schema, body);
  return finder.take();
}

void log_warnings(const Schema& schema, syntax::Body body, const Evaluation& evaluation,
                  WarnOf what, const Logger& logger) {
  WarningFinder finder(evaluation.file, &evaluation, what);
  finder.visit(schema, body);
  for (const syntax::Diagnostic& warning : finder.take()) {
    std::string message = warning.message;
    for (const std::string& note : warning.notes) message += "; " + note;
    logger.warn(message, {{"position", syntax::to_string(evaluation.file, warning.range.start)}});
  }
}

}  // namespace alloy
