#include "services/graphql/variables.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "base/text.h"

namespace alloy::graphql {
namespace {

// Returns the Go type, as in Grafana Alloy's messages.
std::string_view name_of(JsonKind kind) {
  switch (kind) {
    case JsonKind::boolean:
      return "bool";
    case JsonKind::array:
      return "slice";
    case JsonKind::object:
      return "map";
    default:
      return "string";
  }
}

bool fits_scalar(const JsonValue& value, std::string_view scalar) {
  const bool is_text = value.is_text() || value.is_number();
  if (scalar == "Int")
    return value.is_number() && value.as_number() == std::trunc(value.as_number());
  if (scalar == "Float") return value.is_number();
  if (scalar == "String" || scalar == "ID") return is_text;
  return scalar != "Boolean" || value.kind() == JsonKind::boolean;
}

// Returns why the value doesn't fit the type, or "". `path` then points to the wrong part.
std::string misfit_of(const JsonValue& value, const TypeReference& type, const Schema& schema,
                      std::string& path) {
  if (value.is_null()) return type.is_required ? "cannot be null" : "";
  if (type.element) {
    // A single value is accepted as a list with one element.
    if (!value.is_array()) return misfit_of(value, *type.element, schema, path);
    const size_t size = path.size();
    for (size_t i = 0; i < value.as_array().size(); ++i) {
      path += fmt::format(",{}", i);
      if (std::string why = misfit_of(value.as_array()[i], *type.element, schema, path);
          !why.empty())
        return why;
      path.resize(size);
    }
    return "";
  }
  const TypeDefinition* definition = schema.find_type(type.name);
  if (definition->kind != TypeDefinition::Kind::enumeration)
    return fits_scalar(value, type.name)
               ? ""
               : fmt::format("cannot use {} as {}", name_of(value.kind()), type.name);
  if (!value.is_text()) return "enums must be ints or strings";
  const bool is_known = std::ranges::find(definition->words, value.as_text(),
                                          &WordDefinition::name) != definition->words.end();
  return is_known ? "" : fmt::format("{} is not a valid {}", abridged(value.as_text()), type.name);
}

}  // namespace

std::expected<Variables, ResponseError> read_variables(const Operation& operation,
                                                       const JsonValue& given, const Schema& schema,
                                                       Scratch& scratch) {
  Variables variables;
  for (const VariableDefinition& variable : operation.variables) {
    std::string path = "[\"variable\",";
    append_json_string(path, variable.name);
    std::string why;
    const JsonValue* value = given.find(variable.name);
    if (value != nullptr) {
      why = misfit_of(*value, variable.type, schema, path);
      variables[variable.name] =
          value->is_number() ? JsonValue::text(scratch.keep(format_double(value->as_number())))
                             : *value;
    } else if (variable.default_value) {
      variables[variable.name] = value_of(*variable.default_value, {});
    } else if (variable.type.is_required) {
      why = "must be defined";
    }
    if (!why.empty())
      return std::unexpected(
          ResponseError{.message = why, .path = path + "]", .code = validation_failed});
  }
  return variables;
}

JsonValue value_of(const Literal& literal, const Variables& variables) {
  switch (literal.kind) {
    case Literal::Kind::variable: {
      const auto found = variables.find(literal.raw);
      return found == variables.end() ? JsonValue() : found->second;
    }
    case Literal::Kind::boolean:
      return JsonValue::boolean(literal.raw == "true");
    case Literal::Kind::null:
    case Literal::Kind::list:
    case Literal::Kind::object:
      return {};
    default:
      return JsonValue::text(literal.raw);
  }
}

}  // namespace alloy::graphql
