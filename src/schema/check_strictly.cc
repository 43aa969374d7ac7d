#include "schema/check_strictly.h"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>

#include "base/contains.h"
#include "schema/check_rules.h"
#include "schema/decode.h"
#include "schema/encode.h"
#include "schema/hidden.h"
#include "schema/member_access.h"
#include "schema/text_place.h"
#include "schema/unsupported.h"
#include "syntax/dynamic_block.h"
#include "syntax/parts.h"
#include "values/value_size.h"

namespace alloy {
namespace {

// Returns a scope that has only the standard library.
const Variables& no_variables() {
  static const Variables none;
  return none;
}

// Returns the largest parts that can be evaluated by themselves.
std::vector<const syntax::Expression*> separate_parts(const syntax::Expression& expression) {
  // Only a loop's collection stands alone, since its other parts may use the loop variables.
  if (const auto* loop = syntax::as<syntax::LoopExpression>(expression)) return {loop->collection};
  // Each part is scanned again, so a long operator chain is split into all its operands at once.
  constexpr size_t steps_max = 100;
  const auto* binary = syntax::as<syntax::BinaryExpression>(expression);
  if (binary != nullptr && syntax::chain_of(*binary).size() <= steps_max)
    return {binary->left, binary->right};
  return syntax::parts_of(expression);
}

// Returns the name if the expression calls a function that is in no namespace.
std::string_view name_of_called(const syntax::Expression& expression) {
  const auto* call = syntax::as<syntax::CallExpression>(expression);
  const auto* name = call ? syntax::as<syntax::IdentifierExpression>(*call->value) : nullptr;
  return name != nullptr ? name->identifier.name : "";
}

bool is_receiver_type(const MemberType& type) {
  return is_capsule_type(type) && type.element == nullptr;
}

// Tells whether no object at all fits the type.
bool refuses_objects(const MemberType& type) {
  if (type.kind == MemberKind::any) return false;
  if (type.kind == MemberKind::custom) return is_receiver_type(type) || is_wiring(type);
  return type.value_type != ValueType::object;
}

// Returns false only if the types certainly don't match, since many types convert to others.
bool are_compatible(const MemberType& wanted, const MemberType& given) {
  if (is_receiver_type(wanted) && given.value_type != ValueType::capsule)
    return given.kind == MemberKind::any;
  if (!is_receiver_type(given)) return true;
  if (is_receiver_type(wanted)) return wanted.name == given.name;
  return wanted.kind == MemberKind::any || wanted.kind == MemberKind::custom;
}

const syntax::AttributeStatement* find_attribute(const syntax::BlockStatement& block,
                                                 std::string_view name) {
  for (const syntax::Statement* statement : block.body) {
    const auto* attribute = syntax::as<syntax::AttributeStatement>(*statement);
    if (attribute != nullptr && attribute->name.name == name) return attribute;
  }
  return nullptr;
}

}  // namespace

Evaluation StrictChecker::evaluation(Quoting quoting) const {
  return {no_variables(), file_, budget_, quoting};
}

bool StrictChecker::is_known(const syntax::Expression& expression) const {
  if (!budget_.take_steps((expression.end.offset - expression.start.offset) / 16)) return false;
  return std::ranges::all_of(references(expression), [&](const Reference& reference) {
    return !contains(iterators_, reference.names.front().name) && is_known_(reference);
  });
}

bool StrictChecker::has_error_in(syntax::Span span) const {
  // Searching all errors for each expression would take quadratic time. An error that is missed may
  // be reported twice, but far fewer than 1,000 are shown.
  constexpr size_t searched_max = 1000;
  const size_t searched = std::min(found_.size(), searched_max);
  if (!budget_.pass_time(searched)) return true;
  const auto first = std::prev(found_.end(), static_cast<ptrdiff_t>(searched));
  return std::any_of(first, found_.end(), [&](const syntax::Diagnostic& known) {
    const uint32_t place = known.range.start.offset;
    return known.severity == syntax::Severity::error && known.range.file == file_ &&
           place >= span.start.offset && place <= span.end.offset;
  });
}

void StrictChecker::add(syntax::Span span, const EvaluationError& error, Notes notes) {
  syntax::Diagnostic diagnostic = error.diagnostic();
  diagnostic.notes = std::move(notes);
  // Errors about a block as a whole have no place of their own, nor have those about a null.
  if (!diagnostic.range.start.valid()) {
    diagnostic.range = {std::string(file_), span.start, span.end};
  }
  found_.add(std::move(diagnostic));
}

// Evaluates the largest subexpressions whose inputs are known. The rest can't be checked.
std::optional<Value> StrictChecker::check_parts(const syntax::Expression& expression,
                                                Quoting quoting) {
  // Each level of nesting may have a chain of operators, which is too deep for recursion.
  std::vector<std::pair<const syntax::Expression*, Quoting>> left = {{&expression, quoting}};
  while (!left.empty() && !budget_.is_spent()) {
    const auto [part, its_quoting] = left.back();
    left.pop_back();
    if (!is_known(*part)) {
      const std::string_view function = name_of_called(*part);
      if (function == "try" || function == "can") continue;
      for (const auto* inner : separate_parts(*part) | std::views::reverse)
        left.emplace_back(inner, function == "to_secret" ? Quoting::masked : its_quoting);
    } else if (!has_error_in(part->span())) {
      const uint64_t before = budget_.bytes();
      auto value = evaluate(*part, evaluation(its_quoting));
      if (!value) add(part->span(), value.error());
      if (part == &expression) return value ? std::optional(*std::move(value)) : std::nullopt;
      budget_.release_down_to(before);
    }
  }
  return std::nullopt;
}

void StrictChecker::check_types(const MemberType& type, const syntax::Expression& expression) {
  const MemberType& wanted = without_optional(type);
  if (const auto* array = syntax::as<syntax::ArrayExpression>(expression)) {
    if (wanted.kind != MemberKind::list) return;
    for (const auto* element : array->elements) check_types(*wanted.element, *element);
    return;
  }
  if (const auto* conditional = syntax::as<syntax::ConditionalExpression>(expression)) {
    check_types(type, *conditional->when_true);
    return check_types(type, *conditional->when_false);
  }
  if (expression.kind != syntax::ExpressionKind::access) return;
  const auto found = references(expression);
  // Only an expression that is a plain path of names is checked.
  if (found.size() != 1 || found[0].span() != expression.span()) return;
  const Referent given = type_of_(found[0]);
  const auto name = [](const MemberType& t) {
    return t.value_type == ValueType::capsule ? t.name : name_of(t.value_type);
  };
  const auto refuse = [&](std::string_view got, Notes notes) {
    add(expression.span(),
        EvaluationError::whole(fmt::format("expected {}, got {}", name(wanted), got)),
        std::move(notes));
  };
  if (given.exports != nullptr && refuses_objects(wanted))
    return refuse("object", hint_at_exports(given.exports));
  if (given.type == nullptr) return;
  const MemberType& exported = without_optional(*given.type);
  if (!are_compatible(wanted, exported)) refuse(name(exported), hint_at_export(wanted, exported));
}

StrictChecker::Knowledge StrictChecker::check_attribute(
    const FoundField& found, const syntax::AttributeStatement& attribute) {
  if (has_error_in(attribute.span())) return Knowledge::wrong;
  const bool is_masked = may_be_secret(*found.field) || credential_test_of(*found.field) != nullptr;
  const Quoting quoting = is_masked ? Quoting::masked : Quoting::shown;
  const std::optional<Value> value = check_parts(*attribute.value, quoting);
  if (!value) {
    check_types(*found.field->type, *attribute.value);
    return has_error_in(attribute.span()) ? Knowledge::wrong : Knowledge::unknown;
  }
  if (!budget_.take_bytes(unshared_size(*value).bytes)) return Knowledge::wrong;
  const auto decoded = decode_value(*found.field->type, *value, found.member());
  if (decoded) return Knowledge::known;
  add(attribute.value->span(),
      locate(*attribute.value, *value, decoded.error(), evaluation(quoting)),
      hint_at_value(*found.field->type, decoded.error().part));
  return Knowledge::wrong;
}

// `object` holds the attribute's value. Go treats zero as the default, so zero is accepted.
void StrictChecker::check_refused(const Schema& schema, const void* object,
                                  const syntax::AttributeStatement& attribute) {
  const std::string_view name = attribute.name.name;
  const std::shared_ptr<void> defaults = schema.create();
  const FoundField usual = find_field(schema, defaults.get(), name);
  const Field& field = *usual.field;
  const void* given = find_field(schema, const_cast<void*>(object), name).member();
  const bool is_switch = without_optional(*field.type).kind == MemberKind::boolean;
  if (equal_members(*field.type, given, usual.member())) return;
  if (!is_switch && is_zero(*field.type, given)) return;
  add(attribute.span(), EvaluationError::whole(unsupported_message(field, name)));
}

void StrictChecker::check_map(const syntax::BlockStatement& block) {
  for (const syntax::Statement* statement : block.body) {
    const auto* attribute = syntax::as<syntax::AttributeStatement>(*statement);
    if (attribute != nullptr && !has_error_in(attribute->span()))
      check_parts(*attribute->value, Quoting::shown);
  }
}

// The rules of a struct are left to a trial load, since a null may leave any attribute out.
void StrictChecker::check_dynamic(const Schema& outer, const syntax::BlockStatement& block) {
  const auto dynamic = syntax::DynamicBlock::read(block);
  if (!dynamic || syntax::is_dynamic(dynamic->generated)) return;
  check_parts(*dynamic->for_each, Quoting::shown);
  iterators_.push_back(dynamic->iterator);
  check_block(outer, dynamic->generated);
  iterators_.pop_back();
}

// Checks a block that is nested in another block.
void StrictChecker::check_block(const Schema& outer, const syntax::BlockStatement& block) {
  if (syntax::is_dynamic(block)) return check_dynamic(outer, block);
  const FoundField found = find_field(outer, nullptr, block.name);
  if (!found || found.field->kind == FieldKind::attribute) return;
  const Field& field = found.alternative != nullptr ? *found.alternative : *found.field;
  if (field.support == Support::refused && !block.body.empty())
    return add(block.header_span(), EvaluationError::whole(unsupported_message(field, block.name)));
  const Schema* schema = schema_inside(field);
  if (schema == nullptr) return check_map(block);
  // Grafana Alloy only checks a block's label at run time.
  const bool needs_label = static_cast<bool>(find_label(*schema, nullptr));
  if (block.label.empty() == needs_label) {
    const auto decoded = decode_into(*schema, block, evaluation(), schema->create().get());
    if (!decoded) return add(block.header_span(), decoded.error());
  }
  check(*schema, block);
}

void StrictChecker::check(const Schema& schema, const syntax::BlockStatement& block) {
  const std::shared_ptr<void> object = schema.create();
  const uint64_t bytes_before = budget_.bytes();
  bool are_settings_known = true;
  for (const syntax::Statement* statement : block.body) {
    if (!budget_.take_steps(1)) return;
    if (const auto* inner = syntax::as<syntax::BlockStatement>(*statement)) {
      const uint64_t bytes_outside = budget_.bytes();
      check_block(schema, *inner);
      budget_.release_down_to(bytes_outside);
      continue;
    }
    const auto& attribute = static_cast<const syntax::AttributeStatement&>(*statement);
    const FoundField found = find_field(schema, object.get(), attribute.name.name);
    const bool is_attribute = found && found.field->kind == FieldKind::attribute;
    const Knowledge knowledge = is_attribute ? check_attribute(found, attribute) : Knowledge::wrong;
    if (knowledge == Knowledge::known && found.field->support == Support::refused)
      check_refused(schema, object.get(), attribute);
    if (knowledge == Knowledge::wrong ||
        (knowledge == Knowledge::unknown && !is_wiring(*found.field->type)))
      are_settings_known = false;
  }
  if (!iterators_.empty() || syntax::has_dynamic_block(block.body)) return;
  if (are_settings_known) ask_strictly(schema, block, object.get());
  if (has_error_in(block.span())) return;
  // The values are evaluated again, but at most two copies exist at a time, so the budget is reset.
  budget_.release_down_to(bytes_before);
  const auto mistake =
      find_certain_error(schema, block.body, evaluation(),
                         [this](const syntax::Expression& value) { return is_known(value); });
  if (mistake) add(block.header_span(), *mistake);
}

void StrictChecker::ask_strictly(const Schema& schema, const syntax::BlockStatement& block,
                                 const void* object) {
  for (const Field& field : schema.fields) {
    if (field.kind == FieldKind::inlined) {
      ask_strictly(field.type->schema(), block, field.member_of(object));
    }
  }
  if (schema.check_strictly == nullptr) return;
  for (FieldError& mistake : schema.check_strictly(object)) {
    const auto* attribute = find_attribute(block, mistake.field);
    const syntax::Span span =
        attribute != nullptr
            ? attribute->value->span()
            : place_of_text(schema, object, mistake.field, block).value_or(block.header_span());
    found_.add_error({std::string(file_), span.start, span.end}, std::move(mistake.message));
  }
}

}  // namespace alloy
