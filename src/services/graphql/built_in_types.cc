// The built-in types and directives of GraphQL (chapters 3 and 4 of the specification).
#include "services/graphql/schema.h"

namespace alloy::graphql {
namespace {

using Kind = TypeDefinition::Kind;

// Nothing in this schema is deprecated, so this argument has no effect.
InputDefinition include_deprecated() {
  return {"includeDeprecated", type_of("Boolean"), "Whether to list what is deprecated.", "false"};
}

std::vector<WordDefinition> words(std::initializer_list<const char*> names) {
  std::vector<WordDefinition> out;
  for (const char* name : names) out.push_back({name, ""});
  return out;
}

TypeDefinition type_type() {
  return {.name = "__Type",
          .description = "A type; which fields say something depends on its kind.",
          .fields = {{"kind", type_of("__TypeKind!"), ""},
                     {"name", type_of("String"), ""},
                     {"description", type_of("String"), ""},
                     {"specifiedByURL", type_of("String"), ""},
                     {"fields", type_of("[__Field!]"), "", {include_deprecated()}},
                     {"interfaces", type_of("[__Type!]"), ""},
                     {"possibleTypes", type_of("[__Type!]"), ""},
                     {"enumValues", type_of("[__EnumValue!]"), "", {include_deprecated()}},
                     {"inputFields", type_of("[__InputValue!]"), "", {include_deprecated()}},
                     {"ofType", type_of("__Type"), "What a list or a required value is made of."},
                     {"isOneOf", type_of("Boolean"), ""}}};
}

void add_introspection(std::vector<TypeDefinition>& types) {
  const FieldDefinition name = {"name", type_of("String!"), ""};
  const FieldDefinition description = {"description", type_of("String"), ""};
  const FieldDefinition is_deprecated = {"isDeprecated", type_of("Boolean!"), ""};
  const FieldDefinition reason = {"deprecationReason", type_of("String"), ""};
  const FieldDefinition type = {"type", type_of("__Type!"), ""};
  const FieldDefinition arguments = {
      "args", type_of("[__InputValue!]!"), "", {include_deprecated()}};
  types.push_back({.name = "__Schema",
                   .description = "What can be asked for.",
                   .fields = {description,
                              {"types", type_of("[__Type!]!"), "All types."},
                              {"queryType", type_of("__Type!"), "Where queries begin."},
                              {"mutationType", type_of("__Type"), "Where mutations begin."},
                              {"subscriptionType", type_of("__Type"), "Where subscriptions begin."},
                              {"directives", type_of("[__Directive!]!"), "All directives."}}});
  types.push_back(type_type());
  types.push_back({.name = "__Field",
                   .description = "A field of an object.",
                   .fields = {name, description, arguments, type, is_deprecated, reason}});
  types.push_back({.name = "__InputValue",
                   .description = "An argument.",
                   .fields = {name,
                              description,
                              type,
                              {"defaultValue", type_of("String"), "As a query would write it."},
                              is_deprecated,
                              reason}});
  types.push_back({.name = "__EnumValue",
                   .description = "A word of an enumeration.",
                   .fields = {name, description, is_deprecated, reason}});
  types.push_back({.name = "__Directive",
                   .description = "A directive and where it may stand.",
                   .fields = {name,
                              description,
                              {"isRepeatable", type_of("Boolean!"), ""},
                              {"locations", type_of("[__DirectiveLocation!]!"), ""},
                              arguments}});
  types.push_back({.name = "__TypeKind",
                   .kind = Kind::enumeration,
                   .description = "What kind of type a type is.",
                   .words = words({"SCALAR", "OBJECT", "INTERFACE", "UNION", "ENUM", "INPUT_OBJECT",
                                   "LIST", "NON_NULL"})});
  types.push_back(
      {.name = "__DirectiveLocation",
       .kind = Kind::enumeration,
       .description = "Where a directive may stand.",
       .words = words({"QUERY", "MUTATION", "SUBSCRIPTION", "FIELD", "FRAGMENT_DEFINITION",
                       "FRAGMENT_SPREAD", "INLINE_FRAGMENT", "VARIABLE_DEFINITION", "SCHEMA",
                       "SCALAR", "OBJECT", "FIELD_DEFINITION", "ARGUMENT_DEFINITION", "INTERFACE",
                       "UNION", "ENUM", "ENUM_VALUE", "INPUT_OBJECT", "INPUT_FIELD_DEFINITION"})});
}

}  // namespace

void add_built_in_types(Schema& schema) {
  for (const auto& [name, description] : {
           std::pair("Boolean", "true or false."),
           std::pair("Float", "A number of double precision."),
           std::pair("ID", "What tells one thing from all others: a text, or a whole number."),
           std::pair("Int", "A whole number of 32 bits."),
           std::pair("String", "A text in UTF-8."),
       })
    schema.types.push_back({.name = name, .kind = Kind::scalar, .description = description});
  add_introspection(schema.types);
  const std::vector<std::string> selections = {"FIELD", "FRAGMENT_SPREAD", "INLINE_FRAGMENT"};
  schema.directives = {
      {.name = "defer",
       .description = "Allows the answer to come later. Here everything comes at once.",
       .locations = {"FRAGMENT_SPREAD", "INLINE_FRAGMENT"},
       .arguments = {{"if", type_of("Boolean"), "Whether it may.", "true"},
                     {"label", type_of("String"), "A name for the late part."}}},
      {.name = "deprecated",
       .description = "Marks what is not to be used any more.",
       .locations = {"FIELD_DEFINITION", "ARGUMENT_DEFINITION", "INPUT_FIELD_DEFINITION",
                     "ENUM_VALUE"},
       .arguments = {{"reason", type_of("String"), "Why, and what to use instead.",
                      "\"No longer supported\""}}},
      {.name = "include",
       .description = "Leaves a field or fragment out unless the condition holds.",
       .locations = selections,
       .arguments = {{"if", type_of("Boolean!"), "The condition."}}},
      {.name = "oneOf",
       .description = "Says that exactly one field of an input has to be given.",
       .locations = {"INPUT_OBJECT"},
       .arguments = {}},
      {.name = "skip",
       .description = "Leaves a field or fragment out if the condition holds.",
       .locations = selections,
       .arguments = {{"if", type_of("Boolean!"), "The condition."}}},
      {.name = "specifiedBy",
       .description = "Names the specification of a scalar.",
       .locations = {"SCALAR"},
       .arguments = {{"url", type_of("String!"), "Where it stands."}}},
  };
}

}  // namespace alloy::graphql
