#include "services/graphql/literal_check.h"

#include <algorithm>

#include <fmt/format.h>

namespace alloy::graphql {
namespace {

using LiteralKind = Literal::Kind;

// Tells whether a literal of this kind is valid for the scalar type.
bool fits_scalar(LiteralKind kind, std::string_view scalar) {
  switch (kind) {
    case LiteralKind::integer:
      return scalar == "Int" || scalar == "Float" || scalar == "ID";
    case LiteralKind::number:
      return scalar == "Float";
    case LiteralKind::text:
      return scalar == "String" || scalar == "ID";
    case LiteralKind::boolean:
      return scalar == "Boolean";
    default:
      return false;
  }
}

std::string misfit(const Literal& literal, const TypeReference& expected) {
  constexpr std::pair<std::string_view, std::string_view> wordings[] = {
      {"Int", "Int cannot represent non-integer value: "},
      {"Float", "Float cannot represent non numeric value: "},
      {"String", "String cannot represent a non string value: "},
      {"Boolean", "Boolean cannot represent a non boolean value: "},
      {"ID", "ID cannot represent a non-string and non-integer value: "},
  };
  for (const auto& [scalar, wording] : wordings)
    if (expected.name == scalar) return std::string(wording) + literal.text();
  return fmt::format("Expected value of type \"{}\", found {}.", expected.text(), literal.text());
}

bool is_compatible(const TypeReference& given, const TypeReference& wanted, bool is_required) {
  if (is_required && !given.is_required) return false;
  if (given.name != wanted.name || !given.element != !wanted.element) return false;
  return !given.element ||
         is_compatible(*given.element, *wanted.element, wanted.element->is_required);
}

}  // namespace

void check_literal(const Literal& literal, const TypeReference& expected, const Schema& schema,
                   QueryErrors& errors) {
  const TypeDefinition* type = schema.find_type(expected.innermost());
  if (type == nullptr) return;
  if (literal.kind == LiteralKind::null) {
    if (expected.is_required)
      errors.add(literal.place,
                 fmt::format("Expected value of type \"{}\", found null.", expected.text()));
    return;
  }
  if (literal.kind == LiteralKind::list) {
    if (!expected.element) errors.add(literal.place, misfit(literal, expected));
    return;
  }
  if (type->kind == TypeDefinition::Kind::enumeration) {
    if (literal.kind != LiteralKind::enumerator)
      errors.add(literal.place, fmt::format("Enum \"{}\" cannot represent non-enum value: {}.",
                                            expected.text(), literal.text()));
    else if (std::ranges::find(type->words, literal.raw, &WordDefinition::name) ==
             type->words.end())
      errors.add(literal.place, fmt::format("Value \"{}\" does not exist in \"{}\" enum.",
                                            literal.text(), expected.text()));
    return;
  }
  // Custom scalars define their own syntax, so only the built-in ones are checked.
  constexpr std::string_view checked[] = {"Int", "Float", "String", "Boolean", "ID"};
  if (std::ranges::find(checked, type->name) == std::end(checked)) return;
  if (!fits_scalar(literal.kind, type->name)) errors.add(literal.place, misfit(literal, expected));
}

void check_variable(const Literal& use, const VariableDefinition& variable,
                    const TypeReference& expected, bool place_has_default, QueryErrors& errors) {
  const bool has_value =
      variable.default_value && variable.default_value->kind != LiteralKind::null;
  const bool is_required = expected.is_required && !has_value && !place_has_default;
  if (is_compatible(variable.type, expected, is_required)) return;
  errors.add(use.place,
             fmt::format("Variable \"{}\" of type \"{}\" used in position expecting type \"{}\".",
                         use.text(), variable.type.text(), expected.text()));
}

}  // namespace alloy::graphql
