#include "services/graphql/validation.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "services/graphql/field_conflicts.h"
#include "services/graphql/fragment_check.h"
#include "services/graphql/literal_check.h"
#include "services/graphql/query_errors.h"
#include "services/graphql/similar_names.h"

namespace alloy::graphql {
namespace {

using Arguments = std::vector<Argument>;

// Goes through the document and looks at each part once what is inside it has been looked at.
class Validator {
 public:
  Validator(const Document& document, const Schema& schema)
      : document_(document), schema_(schema) {}

  std::vector<QueryError> run();

 private:
  void visit(const Operation& operation);
  void visit(const Fragment& fragment);
  void visit(const std::vector<Selection>& selections, const TypeDefinition* parent);
  void visit_field(const Selection& field, const TypeDefinition* parent);
  void visit_inline_fragment(const Selection& fragment, const TypeDefinition* parent);
  void visit_spread(const Selection& spread, const TypeDefinition* parent);
  void visit(const std::vector<Directive>& directives, std::string_view location);
  void visit(const Arguments& arguments, const std::vector<InputDefinition>* expected);
  void visit(const Literal& literal, const TypeReference* expected, bool place_has_default);

  void check_names(const Operation& operation);
  void check_variables(const Operation& operation);
  void check_field(const Selection& field, const TypeDefinition& parent,
                   const FieldDefinition* definition);
  void check_arguments(Place place, const Arguments& arguments,
                       const std::vector<InputDefinition>& expected, const std::string& owner,
                       const std::string& owner_as_required);
  void check_unique(const Arguments& arguments);
  bool may_visit(Place place);
  template <class... T>
  void refuse(Place place, fmt::format_string<T...> message, T&&... parts) {
    errors_.add(place, fmt::format(message, std::forward<T>(parts)...));
  }

  const Document& document_;
  const Schema& schema_;
  QueryErrors errors_{errors_max};
  FieldConflicts conflicts_{document_, errors_};
  const Operation* operation_ = nullptr;       // Null while a fragment is checked on its own.
  std::set<std::string_view> used_variables_;  // Variables that the operation uses.
  // Fragments that the operation or fragment has visited.
  std::set<std::string_view> visited_fragments_;
  std::set<std::string_view> used_fragments_;  // Fragments that any operation uses.
  size_t visits_ = 0;
};

// Visits are limited, since each operation visits its fragments again.
bool Validator::may_visit(Place place) {
  constexpr size_t visits_max = 200'000;
  if (++visits_ == visits_max) refuse(place, "the query uses its fragments too often");
  return visits_ < visits_max && !errors_.is_full();
}

std::vector<QueryError> Validator::run() {
  check_fragments(document_, errors_);
  if (!errors_.is_empty()) return errors_.take();
  for (const Operation& operation : document_.operations) {
    if (errors_.is_full()) break;
    visited_fragments_.clear();
    visit(operation);
  }
  for (const Fragment& fragment : document_.fragments) {
    if (errors_.is_full()) break;
    visited_fragments_.clear();
    visit(fragment);
  }
  return errors_.take();
}

void Validator::visit(const Operation& operation) {
  operation_ = &operation;
  used_variables_.clear();
  for (const VariableDefinition& variable : operation.variables)
    if (schema_.find_type(variable.type.innermost()) == nullptr)
      refuse(variable.place, "Unknown type \"{}\".", variable.type.innermost());
  for (const VariableDefinition& variable : operation.variables) {
    if (variable.default_value) visit(*variable.default_value, &variable.type, false);
    visit(variable.directives, "VARIABLE_DEFINITION");
  }
  const bool is_query = operation.kind == "query";
  visit(operation.directives, is_query                       ? "QUERY"
                              : operation.kind == "mutation" ? "MUTATION"
                                                             : "SUBSCRIPTION");
  visit(operation.selections, is_query ? &schema_.query() : nullptr);
  if (!is_query)
    refuse(operation.place, "Schema does not support operation type \"{}\"", operation.kind);
  if (operation.name.empty() && document_.operations.size() > 1)
    refuse(operation.place, "This anonymous operation must be the only defined operation.");
  check_variables(operation);
  conflicts_.check(operation.selections);
  check_names(operation);
  operation_ = nullptr;
}

void Validator::check_variables(const Operation& operation) {
  for (const VariableDefinition& variable : operation.variables) {
    if (used_variables_.contains(variable.name)) continue;
    if (operation.name.empty())
      refuse(variable.place, "Variable \"${}\" is never used.", variable.name);
    else
      refuse(variable.place, "Variable \"${}\" is never used in operation \"{}\".", variable.name,
             operation.name);
  }
}

void Validator::check_names(const Operation& operation) {
  const auto first = std::ranges::find(document_.operations, operation.name, &Operation::name);
  if (&*first != &operation && !operation.name.empty())
    refuse(operation.place, "There can be only one operation named \"{}\".", operation.name);
  std::set<std::string_view> names;
  for (const VariableDefinition& variable : operation.variables)
    if (!names.insert(variable.name).second)
      refuse(variable.place, "There can be only one variable named \"${}\".", variable.name);
  for (const VariableDefinition& variable : operation.variables)
    if (const auto* type = schema_.find_type(variable.type.innermost()); type && type->is_object())
      refuse(variable.place, "Variable \"${}\" cannot be non-input type \"{}\".", variable.name,
             variable.type.text());
}

void Validator::visit(const Fragment& fragment) {
  const TypeDefinition* type = schema_.find_type(fragment.type_condition);
  visit(fragment.directives, "FRAGMENT_DEFINITION");
  visit(fragment.selections, type);
  if (type == nullptr) {
    std::vector<std::string> names;
    for (const TypeDefinition& known : schema_.types) names.push_back(known.name);
    refuse(fragment.place, "Unknown type \"{}\".{}", fragment.type_condition,
           did_you_mean(fragment.type_condition, names));
  } else if (!type->is_object()) {
    refuse(fragment.place, "Fragment \"{}\" cannot condition on non composite type \"{}\".",
           fragment.name, fragment.type_condition);
  }
  if (!used_fragments_.contains(fragment.name))
    refuse(fragment.place, "Fragment \"{}\" is never used.", fragment.name);
  conflicts_.check(fragment.selections);
  if (document_.find_fragment(fragment.name) != &fragment)
    refuse(fragment.place, "There can be only one fragment named \"{}\".", fragment.name);
}

void Validator::visit(const std::vector<Selection>& selections, const TypeDefinition* parent) {
  for (const Selection& selection : selections) {
    if (!may_visit(selection.place)) return;
    switch (selection.kind) {
      case Selection::Kind::field:
        visit_field(selection, parent);
        break;
      case Selection::Kind::inline_fragment:
        visit_inline_fragment(selection, parent);
        break;
      case Selection::Kind::fragment_spread:
        visit_spread(selection, parent);
        break;
    }
  }
}

void Validator::visit_field(const Selection& field, const TypeDefinition* parent) {
  static const FieldDefinition type_name = {"__typename", type_of("String"), ""};
  const FieldDefinition* definition = field.name == type_name.name ? &type_name
                                      : parent != nullptr          ? parent->find_field(field.name)
                                                                   : nullptr;
  const TypeDefinition* type =
      definition != nullptr ? schema_.find_type(definition->type.innermost()) : nullptr;
  visit(field.arguments, definition != nullptr ? &definition->arguments : nullptr);
  visit(field.directives, "FIELD");
  visit(field.selections, type);
  if (parent != nullptr) check_field(field, *parent, definition);
  if (operation_ != nullptr) conflicts_.check(field.selections);
  if (definition == nullptr) return;
  if (!type->is_object() && !field.selections.empty())
    refuse(field.place,
           "Field \"{}\" must not have a selection since type \"{}\" has no subfields.", field.name,
           type->name);
  if (type->is_object() && field.selections.empty())
    refuse(field.place,
           "Field \"{0}\" of type \"{1}\" must have a selection of subfields. Did you mean \"{0} "
           "{{ ... }}\"?",
           field.name, definition->type.text());
}

void Validator::check_field(const Selection& field, const TypeDefinition& parent,
                            const FieldDefinition* definition) {
  if (definition == nullptr) {
    std::vector<std::string> names;
    for (const FieldDefinition& known : parent.fields) names.push_back(known.name);
    refuse(field.place, "Cannot query field \"{}\" on type \"{}\".{}", field.name, parent.name,
           parent.is_object() ? did_you_mean(field.name, names) : "");
    check_unique(field.arguments);
    return;
  }
  check_arguments(field.place, field.arguments, definition->arguments,
                  fmt::format("field \"{}.{}\"", parent.name, field.name),
                  fmt::format("Field \"{}\"", field.name));
}

// Checks the arguments of a field or directive. `owner` is its name in messages.
void Validator::check_arguments(Place place, const Arguments& arguments,
                                const std::vector<InputDefinition>& expected,
                                const std::string& owner, const std::string& owner_as_required) {
  std::vector<std::string> names;
  for (const InputDefinition& input : expected) names.push_back(input.name);
  for (const Argument& argument : arguments)
    if (std::ranges::find(names, argument.name) == names.end())
      refuse(place, "Unknown argument \"{}\" on {}.{}", argument.name, owner,
             did_you_mean(argument.name, names));
  for (const InputDefinition& input : expected)
    if (input.has_to_be_given() && find_argument(arguments, input.name) == nullptr)
      refuse(place, "{} argument \"{}\" of type \"{}\" is required, but it was not provided.",
             owner_as_required, input.name, input.type.text());
  check_unique(arguments);
}

void Validator::check_unique(const Arguments& arguments) {
  std::set<std::string_view> names;
  for (const Argument& argument : arguments)
    if (!names.insert(argument.name).second)
      refuse(argument.place, "There can be only one argument named \"{}\".", argument.name);
}

void Validator::visit_inline_fragment(const Selection& fragment, const TypeDefinition* parent) {
  const std::string& condition = fragment.type_condition;
  const TypeDefinition* type = condition.empty() ? parent : schema_.find_type(condition);
  visit(fragment.directives, "INLINE_FRAGMENT");
  visit(fragment.selections, type);
  if (condition.empty()) return;
  if (type == nullptr)
    refuse(fragment.place, "Unknown type \"{}\".", condition);
  else if (!type->is_object())
    refuse(fragment.place, "Fragment cannot condition on non composite type \"{}\".", condition);
  else if (parent != nullptr && parent->is_object() && parent != type)
    refuse(fragment.place,
           "Fragment cannot be spread here as objects of type \"{}\" can never be of type \"{}\".",
           parent->name, condition);
}

void Validator::visit_spread(const Selection& spread, const TypeDefinition* parent) {
  const Fragment* fragment = document_.find_fragment(spread.name);
  visit(spread.directives, "FRAGMENT_SPREAD");
  if (operation_ != nullptr) used_fragments_.insert(spread.name);
  if (fragment == nullptr) return refuse(spread.place, "Unknown fragment \"{}\".", spread.name);
  const TypeDefinition* type = schema_.find_type(fragment->type_condition);
  if (visited_fragments_.insert(fragment->name).second) {
    visit(fragment->directives, "FRAGMENT_DEFINITION");
    visit(fragment->selections, type);
  }
  if (type != nullptr && type->is_object() && parent != nullptr && parent->is_object() &&
      parent != type)
    refuse(spread.place,
           "Fragment \"{}\" cannot be spread here as objects of type \"{}\" can never be of type "
           "\"{}\".",
           spread.name, parent->name, type->name);
}

void Validator::visit(const std::vector<Directive>& directives, std::string_view location) {
  std::set<std::string_view> names;
  for (const Directive& directive : directives) {
    const DirectiveDefinition* definition = schema_.find_directive(directive.name);
    visit(directive.arguments, definition != nullptr ? &definition->arguments : nullptr);
    if (definition == nullptr) {
      refuse(directive.place, "Unknown directive \"@{}\".", directive.name);
      check_unique(directive.arguments);
      continue;
    }
    if (std::ranges::find(definition->locations, location) == definition->locations.end())
      refuse(directive.place, "Directive \"@{}\" may not be used on {}.", directive.name, location);
    check_arguments(directive.place, directive.arguments, definition->arguments,
                    fmt::format("directive \"@{}\"", directive.name),
                    fmt::format("Directive \"@{}\"", directive.name));
  }
  for (const Directive& directive : directives)
    if (!names.insert(directive.name).second)
      refuse(directive.place, "The directive \"@{}\" can only be used once at this location.",
             directive.name);
}

void Validator::visit(const Arguments& arguments, const std::vector<InputDefinition>* expected) {
  for (const Argument& argument : arguments) {
    const InputDefinition* input = nullptr;
    if (expected != nullptr)
      if (const auto found = std::ranges::find(*expected, argument.name, &InputDefinition::name);
          found != expected->end())
        input = &*found;
    visit(argument.value, input != nullptr ? &input->type : nullptr,
          input != nullptr && input->default_value.has_value());
  }
}

void Validator::visit(const Literal& literal, const TypeReference* expected,
                      bool place_has_default) {
  if (!may_visit(literal.place)) return;
  const TypeReference* element = literal.kind == Literal::Kind::list && expected != nullptr
                                     ? expected->element.get()
                                     : nullptr;
  for (const Argument& member : literal.members) visit(member.value, element, false);
  if (literal.kind != Literal::Kind::variable) {
    if (expected != nullptr) check_literal(literal, *expected, schema_, errors_);
    return;
  }
  if (operation_ == nullptr) return;
  const auto& variables = operation_->variables;
  const auto variable = std::ranges::find(variables, literal.raw, &VariableDefinition::name);
  if (variable != variables.end()) {
    used_variables_.insert(literal.raw);
    if (expected != nullptr)
      check_variable(literal, *variable, *expected, place_has_default, errors_);
  } else if (operation_->name.empty()) {
    refuse(literal.place, "Variable \"{}\" is not defined.", literal.text());
  } else {
    refuse(literal.place, "Variable \"{}\" is not defined by operation \"{}\".", literal.text(),
           operation_->name);
  }
}

}  // namespace

std::vector<QueryError> validate(const Document& document, const Schema& schema) {
  return Validator(document, schema).run();
}

}  // namespace alloy::graphql
