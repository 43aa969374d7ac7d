// The parser's rules for expressions.
#include <algorithm>

#include "syntax/lookahead.h"
#include "syntax/parser_state.h"

namespace alloy::syntax {

std::vector<const BinaryExpression*> chain_of(const BinaryExpression& last) {
  std::vector<const BinaryExpression*> chain;
  for (const auto* node = &last; node != nullptr; node = as<BinaryExpression>(*node->left)) {
    chain.push_back(node);
  }
  std::ranges::reverse(chain);
  return chain;
}

const Expression* Parser::make_binary(const Token& operation, const Expression* left,
                                      const Expression* right) {
  // A further operator in a chain doesn't increase the nesting depth.
  const bool continues_chain = left->kind == ExpressionKind::binary;
  const auto height = static_cast<uint16_t>(left->height - (continues_chain ? 1 : 0));
  return make_expression(BinaryExpression{{}, operation.kind, operation.position, left, right},
                         left->start, right->end, std::max(height, right->height));
}

// One level of left-associative operators, and everything that binds tighter:
// Binary = Power { operator Binary-of-higher-precedence }.
const Expression* Parser::parse_binary(int precedence_min) {
  const Expression* left = parse_power();
  while (true) {
    const Token operation = token_;
    const int precedence = binary_precedence(operation.kind);
    if (precedence < precedence_min) return left;
    next();
    left = make_binary(operation, left, parse_binary(precedence + 1));
  }
}

// Power = Unary [ "^" Power ]
const Expression* Parser::parse_power() {
  const Expression* left = parse_unary();
  if (token_.kind != TokenKind::power) return left;
  const Nesting nesting(*this);
  const Token operation = token_;
  next();
  return make_binary(operation, left, parse_power());
}

// Unary = ( "!" | "-" ) Unary | Postfix
const Expression* Parser::parse_unary() {
  if (token_.kind != TokenKind::logical_not && token_.kind != TokenKind::minus) {
    return parse_postfix();
  }
  const Nesting nesting(*this);
  const Token operation = token_;
  next();
  const Expression* value = parse_unary();
  return make_expression(UnaryExpression{{}, operation.kind, value}, operation.position, value->end,
                         value->height);
}

// Postfix = Primary { "." identifier | "[" Expression "]" | "(" [ Expressions ] ")" }
const Expression* Parser::parse_postfix() {
  const Nesting nesting(*this);
  const Expression* value = parse_primary();
  while (true) {
    switch (token_.kind) {
      case TokenKind::dot:
        value = parse_access(value);
        break;
      case TokenKind::left_bracket:
        value = parse_index(value);
        break;
      case TokenKind::left_paren:
        value = parse_call(value);
        break;
      case TokenKind::string:
      case TokenKind::left_curly:
        if (!reject_block_as_expression(value)) return value;
        break;
      default:
        return value;
    }
  }
}

const Expression* Parser::parse_access(const Expression* value) {
  next();
  const Identifier identifier{token_.text, token_.position};
  expect(TokenKind::identifier);
  return make_expression(AccessExpression{{}, value, identifier}, value->start, identifier.end(),
                         value->height);
}

const Expression* Parser::parse_index(const Expression* value) {
  const Position left = expect(TokenKind::left_bracket);
  const Expression* index = parse_expression();
  const Position right = expect(TokenKind::right_bracket);
  return make_expression(IndexExpression{{}, value, index, left}, value->start, right,
                         std::max(value->height, index->height));
}

const Expression* Parser::parse_call(const Expression* value) {
  const Position left = expect(TokenKind::left_paren);
  uint16_t height = value->height;
  const auto arguments = parse_expressions(TokenKind::right_paren, height);
  const Position right = expect(TokenKind::right_paren);
  return make_expression(CallExpression{{}, value, arguments, left}, value->start, right, height);
}

// `name = block "label" { ... }` is a frequent error. This function reads the block and reports
// the error. It returns false if no block follows; the rest of the statement is then skipped.
bool Parser::reject_block_as_expression(const Expression* value) {
  if (token_.kind == TokenKind::string) next();
  const bool is_opened = token_.kind == TokenKind::left_curly;
  expect(TokenKind::left_curly);
  if (is_opened) parse_body(TokenKind::right_curly);
  const bool is_closed = is_opened && token_.kind == TokenKind::right_curly;
  const Position end = is_opened ? expect(TokenKind::right_curly) : Position{};
  if (!is_closed) {
    skip_statement();
    return false;
  }
  diagnostics_.add_error({file_.name(), value->start, end}, "cannot use a block as an expression");
  return true;
}

// Each `if` may read the whole text again, so all of them together have a limit.
bool Parser::is_at_conditional() {
  constexpr uint64_t readings_max = 16;
  constexpr uint64_t free_bytes = 16 << 20;
  if (!token_.is_word("if")) return false;
  const Source& source = *file_.source();
  if (bytes_read_ahead_ <= free_bytes + readings_max * source.text.size())
    return begins_conditional(source, token_.position, bytes_read_ahead_);
  stop("too many brackets behind `if` are nested or not closed");
  return false;
}

const Expression* Parser::parse_primary() {
  switch (token_.kind) {
    case TokenKind::identifier:
      return is_at_conditional() ? parse_conditional() : parse_identifier();
    case TokenKind::string:
    case TokenKind::number:
    case TokenKind::floating:
    case TokenKind::boolean:
    case TokenKind::null:
      return parse_literal();
    case TokenKind::left_paren:
      return parse_paren();
    case TokenKind::left_bracket:
      return parse_array();
    case TokenKind::left_curly:
      return parse_object();
    default:
      return missing_expression();
  }
}

const Expression* Parser::parse_identifier() {
  const Identifier identifier{token_.text, token_.position};
  next();
  return make_expression(IdentifierExpression{{}, identifier}, identifier.position,
                         identifier.end(), 0);
}

const Expression* Parser::parse_literal() {
  const Token token = token_;
  const auto size = static_cast<uint32_t>(token.text.size());
  Position end = token.position.plus(size - 1);
  if (const size_t last_line_end = token.text.rfind('\n');
      token.text.front() == '`' && last_line_end != std::string_view::npos) {
    end.line += static_cast<uint32_t>(std::ranges::count(token.text, '\n'));
    end.column = size - static_cast<uint32_t>(last_line_end) - 1;
  }
  next();
  return make_expression(LiteralExpression{{}, token.kind, token.text}, token.position, end, 0);
}

const Expression* Parser::parse_paren() {
  const Position left = expect(TokenKind::left_paren);
  const Expression* inner = parse_expression();
  const Position right = expect(TokenKind::right_paren);
  return make_expression(ParenExpression{{}, inner}, left, right, inner->height);
}

const Expression* Parser::parse_array() {
  const Position left = expect(TokenKind::left_bracket);
  if (is_at_loop()) return parse_loop(left, TokenKind::right_bracket);
  uint16_t height = 0;
  const auto elements = parse_expressions(TokenKind::right_bracket, height);
  const Position right = expect(TokenKind::right_bracket);
  return make_expression(ArrayExpression{{}, elements}, left, right, height);
}

const Expression* Parser::parse_object() {
  const Position left = expect(TokenKind::left_curly);
  if (is_at_loop()) return parse_loop(left, TokenKind::right_curly);
  uint16_t height = 0;
  std::span<const ObjectField> fields;
  if (token_.kind != TokenKind::right_bracket) fields = parse_fields(height);
  const Position right = expect(TokenKind::right_curly);
  return make_expression(ObjectExpression{{}, fields}, left, right, height);
}

// Conditional = "if" Expression "then" Expression "else" Expression
const Expression* Parser::parse_conditional() {
  const Position start = token_.position;
  next();
  ConditionalExpression node{{}, parse_expression()};
  node.then_position = expect_word("then");
  node.when_true = parse_expression();
  node.else_position = expect_word("else");
  node.when_false = parse_expression();
  return make_expression(
      node, start, node.when_false->end,
      std::max({node.condition->height, node.when_true->height, node.when_false->height}));
}

bool Parser::is_at_loop() const {
  return token_.is_word("for") && begins_loop(*file_.source(), token_.position);
}

// Loop = LoopHead [ Expression "=>" ] Expression [ "if" Expression ], and the closing bracket.
const Expression* Parser::parse_loop(Position left, TokenKind closing) {
  LoopExpression loop{{}};
  parse_loop_head(loop);
  if (closing == TokenKind::right_curly) {
    loop.key = parse_expression();
    loop.arrow_position = expect_arrow();
  }
  loop.value = parse_expression();
  skip_line_end();
  if (token_.is_word("if")) {
    loop.if_position = expect_word("if");
    loop.condition = parse_expression();
    skip_line_end();
  }
  uint16_t height = 0;
  for (const Expression* part : {loop.collection, loop.key, loop.value, loop.condition})
    if (part != nullptr) height = std::max(height, part->height);
  return make_expression(loop, left, expect(closing), height);
}

// LoopHead = "for" identifier [ "," identifier ] "in" Expression ":"
void Parser::parse_loop_head(LoopExpression& loop) {
  loop.for_position = expect_word("for");
  loop.value_name = parse_loop_name();
  if (token_.kind == TokenKind::comma) {
    next();
    if (token_.is_word(loop.value_name.name)) report("the two names of a loop must differ");
    loop.key_name = std::exchange(loop.value_name, parse_loop_name());
  }
  scanner_.begin_colons();
  loop.in_position = expect_word("in");
  loop.collection = parse_expression();
  skip_line_end();
  scanner_.end_colons();
  loop.colon_position = expect(TokenKind::colon);
}

Identifier Parser::parse_loop_name() {
  const std::string_view name = token_.text;
  return {name, expect(TokenKind::identifier)};
}

// The scanner reads "=>" as two tokens, as it did before there were loops.
Position Parser::expect_arrow() {
  skip_line_end();
  const Position place = token_.position;
  if (token_.kind == TokenKind::assign && file_.source()->text[place.offset + 1] == '>') {
    next();
    expect(TokenKind::greater);
  } else {
    report(fmt::format("expected =>, got {}", name_of(token_.kind)),
           "a loop makes an object like this: {for k, v in object : k => v}");
  }
  return place;
}

// An expression can't end at a keyword like `then`, so line breaks are allowed around it.
Position Parser::expect_word(std::string_view word) {
  const Token line_end = token_;
  skip_line_end();
  const Position place = token_.position;
  if (token_.is_word(word)) {
    next();
    skip_line_end();
  } else if (reported_line_ < line_end.position.line) {
    diagnostics_.add_error({file_.name(), line_end.position, {}},
                           fmt::format("expected {}, got {}", word, name_of(line_end.kind)));
    reported_line_ = place.line;
  }
  return place;
}

void Parser::skip_line_end() {
  if (token_.kind == TokenKind::terminator) next();
}

// Stands in where an expression should be; the rest of the line is skipped.
const Expression* Parser::missing_expression() {
  report(fmt::format("expected expression, got {}", name_of(token_.kind)));
  const Position place = token_.position;
  skip_to({TokenKind::terminator, TokenKind::right_paren, TokenKind::right_curly,
           TokenKind::right_bracket, TokenKind::comma});
  return make_expression(LiteralExpression{{}, TokenKind::null, "null"}, place, place.plus(3), 0);
}

// Expressions = [ Expression { "," Expression } [ "," ] ]; raises `height` to the highest one's.
std::span<const Expression* const> Parser::parse_expressions(TokenKind until, uint16_t& height) {
  const size_t from = expressions_.size();
  while (token_.kind != until && token_.kind != TokenKind::end_of_file) {
    const Expression* expression = parse_expression();
    expressions_.push_back(expression);
    height = std::max(height, expression->height);
    if (token_.kind == until) break;
    if (token_.kind != TokenKind::comma) report("missing ',' in expression list");
    next();
  }
  return keep(expressions_, from);
}

// Fields = [ Field { "," Field } [ "," ] ]
std::span<const ObjectField> Parser::parse_fields(uint16_t& height) {
  const size_t from = fields_.size();
  while (token_.kind != TokenKind::right_curly && token_.kind != TokenKind::end_of_file) {
    const ObjectField field = parse_field();
    fields_.push_back(field);
    height = std::max(height, field.value->height);
    if (token_.kind == TokenKind::right_curly) break;
    if (token_.kind != TokenKind::comma) report("missing ',' in field list");
    next();
  }
  return keep(fields_, from);
}

// Field = ( string | identifier ) "=" Expression
ObjectField Parser::parse_field() {
  ObjectField field;
  if (token_.kind == TokenKind::string || token_.kind == TokenKind::identifier) {
    field.quoted = token_.kind == TokenKind::string;
    field.name = {token_.text, token_.position};
    if (field.quoted && token_.text.size() >= 2) {
      field.name.name = token_.text.substr(1, token_.text.size() - 2);
    }
    next();
  } else {
    report(fmt::format("expected field name (string or identifier), got {}", name_of(token_.kind)));
    skip_to({TokenKind::assign});
  }
  expect(TokenKind::assign);
  field.value = parse_expression();
  return field;
}

}  // namespace alloy::syntax
