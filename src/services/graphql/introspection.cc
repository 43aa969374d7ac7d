#include "services/graphql/introspection.h"

#include "base/text.h"

namespace alloy::graphql {
namespace {

// The objects refer to parts of the schema, which outlives them.
template <class T, class F>
FieldValue list_of(const std::vector<T>& parts, F show) {
  std::vector<ObjectValue> objects;
  for (const T& part : parts) objects.push_back(show(part));
  return {std::move(objects)};
}

FieldValue no_objects() { return {std::vector<ObjectValue>()}; }

ObjectValue show_type(const Schema& schema, const TypeDefinition& type);

// A required type or a list names no type itself, but wraps one.
ObjectValue show_reference(const Schema& schema, const TypeReference& reference) {
  if (!reference.is_required && !reference.element)
    return show_type(schema, *schema.find_type(reference.name));
  return {.type = "__Type",
          .field = [&schema, reference](std::string_view field,
                                        const FieldArguments&) -> Result<FieldValue> {
            if (field == "kind") return text_value(reference.is_required ? "NON_NULL" : "LIST");
            if (field == "isOneOf") return boolean_value(false);
            if (field == "ofType") {
              if (!reference.is_required)
                return FieldValue{show_reference(schema, *reference.element)};
              TypeReference inner = reference;
              inner.is_required = false;
              return FieldValue{show_reference(schema, inner)};
            }
            const bool is_text =
                field == "name" || field == "description" || field == "specifiedByURL";
            return is_text ? FieldValue() : no_objects();
          }};
}

ObjectValue show_input(const Schema& schema, const InputDefinition& input) {
  return {.type = "__InputValue",
          .field = [&](std::string_view field, const FieldArguments&) -> Result<FieldValue> {
            if (field == "name") return text_value(input.name);
            if (field == "description") return text_or_null(input.description);
            if (field == "type") return FieldValue{show_reference(schema, input.type)};
            if (field == "defaultValue") return text_or_null(input.default_value.value_or(""));
            return field == "isDeprecated" ? boolean_value(false) : FieldValue();
          }};
}

FieldValue show_inputs(const Schema& schema, const std::vector<InputDefinition>& inputs) {
  return list_of(inputs, [&](const InputDefinition& input) { return show_input(schema, input); });
}

ObjectValue show_field(const Schema& schema, const FieldDefinition& shown) {
  return {.type = "__Field",
          .field = [&](std::string_view field, const FieldArguments&) -> Result<FieldValue> {
            if (field == "name") return text_value(shown.name);
            if (field == "description") return text_or_null(shown.description);
            if (field == "args") return show_inputs(schema, shown.arguments);
            if (field == "type") return FieldValue{show_reference(schema, shown.type)};
            return field == "isDeprecated" ? boolean_value(false) : FieldValue();
          }};
}

ObjectValue show_word(const WordDefinition& word) {
  return {.type = "__EnumValue",
          .field = [&word](std::string_view field, const FieldArguments&) -> Result<FieldValue> {
            if (field == "name") return text_value(word.name);
            if (field == "description") return text_or_null(word.description);
            return field == "isDeprecated" ? boolean_value(false) : FieldValue();
          }};
}

// The fields that describe the schema exist without being listed.
FieldValue show_fields(const Schema& schema, const TypeDefinition& type) {
  std::vector<ObjectValue> objects;
  for (const FieldDefinition& field : type.fields)
    if (!field.name.starts_with("__")) objects.push_back(show_field(schema, field));
  return {std::move(objects)};
}

std::string_view name_of(TypeDefinition::Kind kind) {
  return kind == TypeDefinition::Kind::scalar   ? "SCALAR"
         : kind == TypeDefinition::Kind::object ? "OBJECT"
                                                : "ENUM";
}

ObjectValue show_type(const Schema& schema, const TypeDefinition& type) {
  return {.type = "__Type",
          .field = [&](std::string_view field, const FieldArguments&) -> Result<FieldValue> {
            if (field == "kind") return text_value(name_of(type.kind));
            if (field == "name") return text_value(type.name);
            if (field == "description") return text_or_null(type.description);
            if (field == "fields") return show_fields(schema, type);
            if (field == "enumValues") return list_of(type.words, show_word);
            if (field == "isOneOf") return boolean_value(false);
            const bool is_list =
                field == "interfaces" || field == "possibleTypes" || field == "inputFields";
            return is_list ? no_objects() : FieldValue();
          }};
}

ObjectValue show_directive(const Schema& schema, const DirectiveDefinition& directive) {
  return {.type = "__Directive",
          .field = [&](std::string_view field, const FieldArguments&) -> Result<FieldValue> {
            if (field == "name") return text_value(directive.name);
            if (field == "description") return text_or_null(directive.description);
            if (field == "isRepeatable") return boolean_value(false);
            if (field == "args") return show_inputs(schema, directive.arguments);
            std::string locations;
            for (const std::string& location : directive.locations) {
              locations += locations.empty() ? "[" : ",";
              append_json_string(locations, location);
            }
            return FieldValue{locations + "]"};
          }};
}

}  // namespace

ObjectValue schema_object(const Schema& schema) {
  return {.type = "__Schema",
          .field = [&](std::string_view field, const FieldArguments&) -> Result<FieldValue> {
            if (field == "types")
              return list_of(schema.types, [&](const auto& t) { return show_type(schema, t); });
            if (field == "directives")
              return list_of(schema.directives,
                             [&](const auto& d) { return show_directive(schema, d); });
            if (field == "queryType") return FieldValue{show_type(schema, schema.query())};
            return FieldValue();  // The schema has no description, mutations or subscriptions.
          }};
}

FieldValue type_object(const Schema& schema, std::string_view name) {
  const TypeDefinition* type = schema.find_type(name);
  return type == nullptr ? FieldValue() : FieldValue{show_type(schema, *type)};
}

}  // namespace alloy::graphql
