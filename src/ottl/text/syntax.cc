#include "ottl/text/syntax.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/text.h"
#include "ottl/text/token.h"
#include "text/go_string.h"
#include "text/number_text.h"
#include "text/parsing_cost.h"

namespace alloy::ottl {
namespace {

using Kind = Node::Kind;

constexpr int operations_max = 1000;  // The limit for arithmetic operations in a statement.

bool is_keyword(std::string_view word) {
  return word == "and" || word == "or" || word == "not" || word == "where" || word == "true" ||
         word == "false" || word == "nil";
}

class Parser {
 public:
  // `error_at` gets the place of an error, and may be null.
  Parser(std::string_view text, uint32_t* error_at) : text_(text), error_at_(error_at) {
    advance();
  }

  Result<Statement> statement() {
    Statement parsed;
    if (token_.kind != TokenKind::lower || is_keyword(token_.text)) return unexpected();
    parsed.editor = start(Kind::call);
    parsed.editor.text = token_.text;
    advance();
    if (!token_.is("(")) return unexpected("\"(\"");
    TRY(arguments(parsed.editor));
    if (token_.is("where")) {
      advance();
      parsed.has_condition = true;
      TRY(parsed.condition, condition());
    }
    if (token_.kind != TokenKind::end) return unexpected();
    return parsed;
  }

  Result<Node> whole_condition() {
    TRY(Node parsed, condition());
    if (token_.kind != TokenKind::end) return unexpected();
    return parsed;
  }

  Result<Node> whole_value() {
    TRY(Node parsed, value());
    if (token_.kind != TokenKind::end) return unexpected();
    return parsed;
  }

 private:
  // Counts the parser's recursion depth.
  struct Level {
    explicit Level(int& level) : depth(level) { ++depth; }
    ~Level() { --depth; }
    Level(const Level&) = delete;
    Level& operator=(const Level&) = delete;
    int& depth;
  };

  void advance() {
    token_ = next_token(text_, next_);
    next_ = token_.offset + static_cast<uint32_t>(token_.text.size());
  }

  Node start(Kind kind) const {
    Node node;
    node.kind = kind;
    node.offset = token_.offset;
    return node;
  }

  std::unexpected<Error> failure(uint32_t offset, const std::string& message) const {
    if (error_at_ != nullptr) *error_at_ = offset;
    const std::string_view before = text_.substr(0, offset);
    const auto line = 1 + std::ranges::count(before, '\n');
    const size_t column = offset - (before.rfind('\n') + 1) + 1;
    return fail(fmt::format("statement has invalid syntax: {}:{}: {}", line, column, message),
                ErrorKind::invalid);
  }

  std::unexpected<Error> unexpected(std::string_view expected = {}) const {
    if (token_.kind == TokenKind::invalid) {
      return failure(token_.offset, "lexer: invalid input text " + quote(token_.text));
    }
    std::string message = "unexpected token ";
    message += quote(token_.kind == TokenKind::end ? "<EOF>" : token_.text);
    if (!expected.empty()) fmt::format_to(std::back_inserter(message), " (expected {})", expected);
    return failure(token_.offset, message);
  }

  std::unexpected<Error> too_deep() const { return failure(token_.offset, "nested too deeply"); }

  // Checks that the node can be a condition without a comparison.
  Result<> expect_condition(const Node& node) const {
    if (node.is_condition() || node.kind == Kind::boolean || node.kind == Kind::call) return {};
    return unexpected("<opcomparison> Value");
  }
  Result<> expect_value(const Node& node) const {
    if (node.is_condition()) return failure(node.offset, "a condition is no value");
    return {};
  }

  // Checks that the node can be an arithmetic operand, which the content of parentheses must be.
  Result<> expect_operand(const Node& node) const {
    switch (node.kind) {
      case Kind::call:
      case Kind::integer:
      case Kind::real:
      case Kind::path:
      case Kind::arithmetic:
      case Kind::sign:
        return {};
      default:
        return failure(node.offset, "only numbers, paths and converters can be calculated with");
    }
  }

  Result<Node> chain(std::string_view word, Kind kind, Result<Node> (Parser::*part)()) {
    TRY(Node left, (this->*part)());
    if (!token_.is(word)) return left;
    TRY(expect_condition(left));
    Node joined = start(kind);
    joined.children.push_back(std::move(left));
    while (token_.is(word)) {
      advance();
      TRY(Node right, (this->*part)());
      TRY(expect_condition(right));
      joined.children.push_back(std::move(right));
    }
    return joined;
  }

  Result<Node> condition() {
    TRY(Node parsed, condition_or_value());
    TRY(expect_condition(parsed));
    return parsed;
  }
  // Parentheses may hold a condition or a value; only what follows them tells which.
  Result<Node> condition_or_value() { return chain("or", Kind::either, &Parser::conjunction); }
  Result<Node> conjunction() { return chain("and", Kind::both, &Parser::negation); }

  Result<Node> negation() {
    if (!token_.is("not")) return comparison();
    Node negated = start(Kind::negation);
    advance();
    TRY(Node inner, comparison());
    TRY(expect_condition(inner));
    negated.children.push_back(std::move(inner));
    return negated;
  }

  Result<Node> comparison() {
    TRY(Node left, sum());
    if (token_.kind != TokenKind::comparison) return left;
    TRY(expect_value(left));
    Node compared = start(Kind::comparison);
    const char first = token_.text[0];
    const bool or_equal = token_.text.size() == 2;
    compared.operation = first == '<' && or_equal ? 'l' : first == '>' && or_equal ? 'g' : first;
    advance();
    TRY(Node right, value());
    compared.children.push_back(std::move(left));
    compared.children.push_back(std::move(right));
    return compared;
  }

  Result<Node> value() {
    TRY(Node parsed, sum());
    TRY(expect_value(parsed));
    return parsed;
  }

  Result<Node> operations(TokenKind kind, Result<Node> (Parser::*part)()) {
    TRY(Node left, (this->*part)());
    while (token_.kind == kind) {
      // The tree leans to the left, as deep as the sum is long.
      if (++operations_ > operations_max) return too_deep();
      TRY(expect_operand(left));
      Node joined = start(Kind::arithmetic);
      joined.operation = token_.text[0];
      advance();
      TRY(Node right, (this->*part)());
      TRY(expect_operand(right));
      joined.children.push_back(std::move(left));
      joined.children.push_back(std::move(right));
      left = std::move(joined);
    }
    return left;
  }
  Result<Node> sum() { return operations(TokenKind::sign, &Parser::product); }
  Result<Node> product() { return operations(TokenKind::factor, &Parser::factor); }

  Result<Node> factor() {
    const Level level(depth_);
    if (depth_ > nesting_max) return too_deep();
    if (token_.kind == TokenKind::sign) {
      Node parsed = start(Kind::sign);
      parsed.operation = token_.text[0];
      advance();
      TRY(Node inner, factor());
      TRY(expect_operand(inner));
      parsed.children.push_back(std::move(inner));
      return parsed;
    }
    if (!token_.is("(")) return primary();
    advance();
    TRY(Node inner, condition_or_value());
    TRY(take(")"));
    if (!inner.is_condition() && inner.kind != Kind::boolean) {
      TRY(expect_operand(inner));
    }
    return inner;
  }

  Result<> take(std::string_view mark) {
    if (!token_.is(mark)) return unexpected(quote(mark));
    advance();
    return {};
  }

  Result<Node> primary() {
    switch (token_.kind) {
      case TokenKind::text:
      case TokenKind::integer:
      case TokenKind::real:
      case TokenKind::bytes:
        return literal();
      case TokenKind::upper:
        return call_or_symbol();
      case TokenKind::lower:
        return word();
      default:
        break;
    }
    if (token_.is("[")) return list();
    if (token_.is("{")) return map();
    return unexpected("Value");
  }

  Result<Node> literal() {
    Node parsed = start(Kind::text);
    if (token_.kind == TokenKind::text) {
      const auto text = unquote_go(token_.text);
      if (!text) return failure(token_.offset, "invalid text " + std::string(token_.text));
      parsed.text = *text;
    } else if (token_.kind == TokenKind::bytes) {
      parsed.kind = Kind::bytes;
      for (size_t at = 2; at < token_.text.size(); at += 2) {
        unsigned byte = 0;
        std::from_chars(token_.text.data() + at, token_.text.data() + at + 2, byte, 16);
        parsed.text += static_cast<char>(byte);
      }
    } else if (token_.kind == TokenKind::integer) {
      parsed.kind = Kind::integer;
      const auto number = parse_integer(token_.text);
      if (!number) return failure(token_.offset, "the number is beyond 64 bits");
      parsed.integer = *number;
    } else {
      parsed.kind = Kind::real;
      const auto number = parse_double(token_.text);
      if (!number) return failure(token_.offset, "the number is out of range");
      parsed.real = *number;
    }
    advance();
    return parsed;
  }

  Result<Node> call_or_symbol() {
    Node parsed = start(Kind::symbol);
    parsed.text = token_.text;
    advance();
    if (!token_.is("(")) return parsed;
    parsed.kind = Kind::call;
    TRY(arguments(parsed));
    TRY(keys(parsed.keys));
    return parsed;
  }

  // Parses true, false, nil or a path.
  Result<Node> word() {
    if (token_.is("true") || token_.is("false") || token_.is("nil")) {
      Node parsed = start(token_.is("nil") ? Kind::nil : Kind::boolean);
      parsed.integer = token_.is("true") ? 1 : 0;
      advance();
      return parsed;
    }
    if (is_keyword(token_.text)) return unexpected("Field (\".\" Field)*");
    Node parsed = start(Kind::path);
    parsed.names.emplace_back(token_.text);
    advance();
    if (token_.is("(")) {
      return failure(parsed.offset, fmt::format("converter names must start with an uppercase "
                                                "letter but got '{}'",
                                                parsed.names[0]));
    }
    while (token_.is(".")) {
      advance();
      if (token_.kind != TokenKind::lower) return unexpected("Field");
      parsed.names.emplace_back(token_.text);
      advance();
    }
    TRY(keys(parsed.children));
    return parsed;
  }

  Result<> keys(std::vector<Node>& into) {
    while (token_.is("[")) {
      advance();
      const bool is_literal = token_.kind == TokenKind::text || token_.kind == TokenKind::integer;
      TRY(Node key, is_literal ? literal() : value());
      TRY(take("]"));
      into.push_back(std::move(key));
    }
    return {};
  }

  Result<Node> list() {
    Node parsed = start(Kind::list);
    advance();
    if (token_.is(",")) advance();  // Grafana Alloy accepts a leading comma.
    while (!token_.is("]")) {
      TRY(Node element, value());
      parsed.children.push_back(std::move(element));
      if (!token_.is(",")) break;
      advance();
      if (token_.is("]")) return unexpected("Value");
    }
    TRY(take("]"));
    return parsed;
  }

  Result<Node> map() {
    Node parsed = start(Kind::map);
    advance();
    while (!token_.is("}")) {
      if (token_.kind != TokenKind::text) return unexpected("<string>");
      TRY(Node key, literal());
      TRY(take(":"));
      TRY(Node element, value());
      parsed.names.push_back(std::move(key.text));
      parsed.children.push_back(std::move(element));
      if (token_.is(",")) advance();  // Grafana Alloy doesn't require the comma.
    }
    advance();
    return parsed;
  }

  // Parses a call's arguments from "(" to ")", and converts their names to snake_case.
  Result<> arguments(Node& call) {
    advance();
    while (!token_.is(")")) {
      std::string name;
      if (token_.kind == TokenKind::lower && next_token(text_, next_).is("=")) {
        name = snake_case(token_.text);
        advance();
        advance();
      }
      TRY(Node argument, is_lambda() ? lambda() : value());
      call.names.push_back(std::move(name));
      call.children.push_back(std::move(argument));
      if (!token_.is(",")) break;
      advance();
      if (token_.is(")")) return unexpected("Argument");
    }
    return take(")");
  }

  static std::string snake_case(std::string_view name) {
    std::string snake;
    for (const char c : name) {
      const bool is_upper = c >= 'A' && c <= 'Z';
      if (is_upper) snake += '_';
      snake += is_upper ? static_cast<char>(c - 'A' + 'a') : c;
    }
    return snake;
  }

  // Tells whether a lambda such as `(a, b) => ...` begins here.
  bool is_lambda() const {
    if (!token_.is("(")) return false;
    Token token = token_;
    do {
      token = next_token(text_, token.offset + static_cast<uint32_t>(token.text.size()));
    } while (token.kind == TokenKind::lower || token.is(","));
    if (!token.is(")")) return false;
    return next_token(text_, token.offset + 1).kind == TokenKind::arrow;
  }
  Result<Node> lambda() {
    Node parsed = start(Kind::lambda);
    while (token_.kind != TokenKind::arrow) advance();
    advance();
    TRY(Node body, condition_or_value());
    parsed.children.push_back(std::move(body));
    return parsed;
  }

  std::string_view text_;
  uint32_t* error_at_;
  uint32_t next_ = 0;
  int depth_ = 0;
  int operations_ = 0;
  Token token_;
};

}  // namespace

Result<Statement> parse_statement(std::string_view text, uint32_t* error_at) {
  TRY(charge_parsing(text));
  return Parser(text, error_at).statement();
}
Result<Node> parse_condition(std::string_view text, uint32_t* error_at) {
  TRY(charge_parsing(text));
  return Parser(text, error_at).whole_condition();
}
Result<Node> parse_value(std::string_view text, uint32_t* error_at) {
  TRY(charge_parsing(text));
  return Parser(text, error_at).whole_value();
}

}  // namespace alloy::ottl
