// A GraphQL request as a tree: operations and fragments, with the place of each part. After the
// specification of October 2021, chapter 2.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace alloy::graphql {

// Lines and columns count from one. Columns count characters.
struct Place {
  uint32_t line = 1;
  uint32_t column = 1;
};

// An error in a document, with its position.
struct QueryError {
  std::string message;
  Place place;
};

struct Argument;

// A value as it is written.
struct Literal {
  enum class Kind : unsigned char {
    variable,
    integer,
    number,
    text,
    boolean,
    null,
    enumerator,
    list,
    object,
  };
  Kind kind = Kind::null;
  Place place;
  std::string raw;                // The value of a text, or the name of a variable.
  std::vector<Argument> members;  // The members of an object, or a list's unnamed elements.

  // Returns the value as messages show it: "x", 5, $id, [1,2], {a:1}.
  std::string text() const;
};

struct Argument {
  std::string name;
  Place place;
  Literal value;
};

const Literal* find_argument(const std::vector<Argument>& arguments, std::string_view name);

struct Directive {
  std::string name;
  Place place;
  std::vector<Argument> arguments;
};

// A type as written in a request, such as "[ID!]!".
struct TypeReference {
  std::string name;  // The type's name; empty for a list type.
  std::shared_ptr<const TypeReference> element = nullptr;
  bool is_required = false;

  // Returns the type's name without list wrappers, such as "Int" for [[Int]].
  const std::string& innermost() const { return element ? element->innermost() : name; }
  std::string text() const;
};

struct VariableDefinition {
  std::string name;
  Place place;
  TypeReference type;
  std::optional<Literal> default_value;
  std::vector<Directive> directives;
};

struct Selection {
  enum class Kind : unsigned char { field, fragment_spread, inline_fragment };
  Kind kind = Kind::field;
  Place place;
  std::string name;            // The name of the field or fragment.
  std::string alias;           // The name of the field in the response; by default, its own name.
  std::string type_condition;  // The type of an inline fragment; may be empty.
  std::vector<Argument> arguments;
  std::vector<Directive> directives;
  std::vector<Selection> selections;
};

struct Operation {
  std::string kind = "query";  // "query", "mutation" or "subscription".
  std::string name;
  Place place;
  std::vector<VariableDefinition> variables;
  std::vector<Directive> directives;
  std::vector<Selection> selections;
};

struct Fragment {
  std::string name;
  Place place;
  std::string type_condition;
  std::vector<Directive> directives;
  std::vector<Selection> selections;
};

struct Document {
  std::vector<Operation> operations;
  std::vector<Fragment> fragments;

  const Fragment* find_fragment(std::string_view name) const;
};

}  // namespace alloy::graphql
