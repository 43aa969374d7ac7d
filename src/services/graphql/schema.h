// The GraphQL schema: tables of types and fields for validation, execution and introspection.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "text/graphql/document.h"

namespace alloy::graphql {

struct InputDefinition {
  std::string name;
  TypeReference type;
  std::string description;
  std::optional<std::string> default_value = std::nullopt;  // Written in GraphQL syntax.

  bool has_to_be_given() const { return type.is_required && !default_value; }
};

struct FieldDefinition {
  std::string name;
  TypeReference type;
  std::string description;
  std::vector<InputDefinition> arguments = {};
};

struct WordDefinition {
  std::string name;
  std::string description;
};

struct TypeDefinition {
  enum class Kind : unsigned char { scalar, object, enumeration };
  std::string name;
  Kind kind = Kind::object;
  std::string description;
  std::vector<FieldDefinition> fields = {};  // Only object types have fields.
  std::vector<WordDefinition> words = {};    // Only enum types have values.

  bool is_object() const { return kind == Kind::object; }
  const FieldDefinition* find_field(std::string_view field) const;
};

struct DirectiveDefinition {
  std::string name;
  std::string description;
  std::vector<std::string> locations;
  std::vector<InputDefinition> arguments;
};

struct Schema {
  std::vector<TypeDefinition> types;  // The types are sorted by name.
  std::vector<DirectiveDefinition> directives;

  const TypeDefinition* find_type(std::string_view name) const;
  const DirectiveDefinition* find_directive(std::string_view name) const;
  const TypeDefinition& query() const { return *find_type("Query"); }
};

// Returns the GraphQL schema of this program.
const Schema& program_schema();

// The types that describe a schema itself (chapter 4 of the specification), and the scalars that
// every schema has.
void add_built_in_types(Schema& schema);

// A type as the specification spells it, "[Component!]!".
TypeReference type_of(std::string_view text);

}  // namespace alloy::graphql
