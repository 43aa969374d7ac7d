// The tree a configuration text is parsed into.
//
// A File owns everything in it: nodes live in its arena, are immutable, and point into its source
// text. Whoever keeps a node keeps the std::shared_ptr<const File>. Nodes are plain structs with a
// kind; use visit(), or as<T>() when only one kind matters.
#pragma once

#include <memory>
#include <memory_resource>
#include <span>
#include <string_view>

#include "syntax/source.h"
#include "syntax/token.h"
#include "syntax/tree_memory.h"

namespace alloy::syntax {

// A name and where it stands.
struct Identifier {
  std::string_view name;
  Position position;

  Position end() const { return position.plus(static_cast<uint32_t>(name.size()) - 1); }
};

enum class ExpressionKind : uint8_t {
  literal,
  array,
  object,
  identifier,
  access,
  index,
  call,
  unary,
  binary,
  paren,
  conditional,
  loop,
};

struct Expression {
  ExpressionKind kind;
  uint16_t height = 1;  // Levels of nodes below and including this one; see nesting_max.
  Position start;       // The position of the first character.
  Position end;         // The position of the last character.

  Span span() const { return {start, end}; }
};

// The maximum depth of a tree, which allows recursive functions to walk it.
inline constexpr uint16_t nesting_max = 1000;

// A number, floating, string, boolean or null, as written. See literal.h for its value.
struct LiteralExpression : Expression {
  static constexpr auto node_kind = ExpressionKind::literal;
  TokenKind literal_kind;
  std::string_view text;
};

// An array literal: [a, b]
struct ArrayExpression : Expression {
  static constexpr auto node_kind = ExpressionKind::array;
  std::span<const Expression* const> elements;
};

struct ObjectField {
  // The key as written, between the quotes if it is quoted: escapes are not yet resolved.
  Identifier name;
  bool quoted = false;
  const Expression* value = nullptr;
};

// An object literal: {a = 1, "b" = 2}
struct ObjectExpression : Expression {
  static constexpr auto node_kind = ExpressionKind::object;
  std::span<const ObjectField> fields;
};

// An expression that consists of a single name.
struct IdentifierExpression : Expression {
  static constexpr auto node_kind = ExpressionKind::identifier;
  Identifier identifier;
};

// A member access: value.name
struct AccessExpression : Expression {
  static constexpr auto node_kind = ExpressionKind::access;
  const Expression* value;
  Identifier name;
};

// An index operation: value[index]
struct IndexExpression : Expression {
  static constexpr auto node_kind = ExpressionKind::index;
  const Expression* value;
  const Expression* index;
  Position left_bracket;
};

// A function call: value(arguments...)
struct CallExpression : Expression {
  static constexpr auto node_kind = ExpressionKind::call;
  const Expression* value;
  std::span<const Expression* const> arguments;
  Position left_paren;
};

// A unary operation: !value or -value
struct UnaryExpression : Expression {
  static constexpr auto node_kind = ExpressionKind::unary;
  TokenKind operation;
  const Expression* value;
};

// A binary operation such as left + right. Code that walks a tree handles a chain of them in a
// loop: see chain_of().
struct BinaryExpression : Expression {
  static constexpr auto node_kind = ExpressionKind::binary;
  TokenKind operation;
  Position operation_position;
  const Expression* left;
  const Expression* right;
};

// An expression in parentheses: (inner)
struct ParenExpression : Expression {
  static constexpr auto node_kind = ExpressionKind::paren;
  const Expression* inner;
};

// A conditional expression: if condition then when_true else when_false
struct ConditionalExpression : Expression {
  static constexpr auto node_kind = ExpressionKind::conditional;
  const Expression* condition = nullptr;
  const Expression* when_true = nullptr;
  const Expression* when_false = nullptr;
  Position then_position = {};
  Position else_position = {};
};

// [for key_name, value_name in collection : value if condition]
// {for key_name, value_name in collection : key => value if condition}
struct LoopExpression : Expression {
  static constexpr auto node_kind = ExpressionKind::loop;
  Identifier key_name = {};  // Empty if the loop has only one variable.
  Identifier value_name = {};
  const Expression* collection = nullptr;
  const Expression* key = nullptr;  // Null if the loop makes a list.
  const Expression* value = nullptr;
  const Expression* condition = nullptr;  // Null if the loop has no `if`.
  Position for_position = {};
  Position in_position = {};
  Position colon_position = {};
  Position arrow_position = {};
  Position if_position = {};
};

enum class StatementKind : uint8_t { attribute, block };

struct Statement {
  StatementKind kind;
  Position start;
  Position end;

  Span span() const { return {start, end}; }
};

using Body = std::span<const Statement* const>;

// An attribute statement: name = value
struct AttributeStatement : Statement {
  static constexpr auto node_kind = StatementKind::attribute;
  Identifier name;
  const Expression* value;
};

// A block statement: name "label" { body }
struct BlockStatement : Statement {
  static constexpr auto node_kind = StatementKind::block;
  std::string_view name;    // The full dotted name, such as "loki.write".
  std::string_view label;   // The label without quotes; empty if there is none.
  Position label_position;  // The position of the opening quote; invalid if there is no label.
  Position left_curly;      // The closing brace is at `end`.
  Body body;

  // Returns the source range of the block's name.
  Span name_span() const { return {start, start.plus(static_cast<uint32_t>(name.size()) - 1)}; }
  // Returns the source range from the name to the opening brace.
  Span header_span() const { return {start, left_curly}; }
};

// A comment with its delimiters; carriage returns are removed.
struct Comment {
  Position position;
  uint32_t end_line = 0;
  std::string_view text;
};

// A group of adjacent comments, without even an empty line between them.
using CommentGroup = std::span<const Comment>;

// A parsed text. It can't be moved or copied; see parse_file.
class File {
 public:
  explicit File(SourcePointer source) : source_(std::move(source)) {}
  File(const File&) = delete;
  File& operator=(const File&) = delete;

  const SourcePointer& source() const { return source_; }
  const std::string& name() const { return source_->name; }
  Body body() const { return body_; }
  // Every comment group, in the order of the text.
  std::span<const CommentGroup> comments() const { return comments_; }
  // Returns the result of parse_expression; null for a file of statements.
  const Expression* expression() const { return expression_; }

 private:
  friend class Parser;

  SourcePointer source_;
  std::pmr::monotonic_buffer_resource arena_{&tree_memory()};
  Body body_;
  std::span<const CommentGroup> comments_;
  const Expression* expression_ = nullptr;
};

using FilePointer = std::shared_ptr<const File>;

// The node as a T, or null if it is of another kind.
template <class T, class Node>
const T* as(const Node& node) {
  return node.kind == T::node_kind ? static_cast<const T*>(&node) : nullptr;
}

// The operators of a chain like a + b - c, the first one first: each has the one before as its left
// operand. A chain is no nesting and may be as long as a text, so it has to be gone through in a
// loop.
std::vector<const BinaryExpression*> chain_of(const BinaryExpression& last);

// Calls `visitor` with the node cast to its concrete type.
template <class Visitor>
decltype(auto) visit(const Expression& node, Visitor&& visitor) {
  switch (node.kind) {
    case ExpressionKind::literal:
      return visitor(static_cast<const LiteralExpression&>(node));
    case ExpressionKind::array:
      return visitor(static_cast<const ArrayExpression&>(node));
    case ExpressionKind::object:
      return visitor(static_cast<const ObjectExpression&>(node));
    case ExpressionKind::identifier:
      return visitor(static_cast<const IdentifierExpression&>(node));
    case ExpressionKind::access:
      return visitor(static_cast<const AccessExpression&>(node));
    case ExpressionKind::index:
      return visitor(static_cast<const IndexExpression&>(node));
    case ExpressionKind::call:
      return visitor(static_cast<const CallExpression&>(node));
    case ExpressionKind::unary:
      return visitor(static_cast<const UnaryExpression&>(node));
    case ExpressionKind::binary:
      return visitor(static_cast<const BinaryExpression&>(node));
    case ExpressionKind::conditional:
      return visitor(static_cast<const ConditionalExpression&>(node));
    case ExpressionKind::loop:
      return visitor(static_cast<const LoopExpression&>(node));
    case ExpressionKind::paren:
      break;
  }
  return visitor(static_cast<const ParenExpression&>(node));
}

template <class Visitor>
decltype(auto) visit(const Statement& node, Visitor&& visitor) {
  if (node.kind == StatementKind::block) {
    return visitor(static_cast<const BlockStatement&>(node));
  }
  return visitor(static_cast<const AttributeStatement&>(node));
}

}  // namespace alloy::syntax
