#include "components/otelcol/shared/operators/expression_parser.h"

#include <algorithm>
#include <array>
#include <charconv>

#include <fmt/format.h>

#include "base/text.h"
#include "components/otelcol/shared/operators/expression_nodes.h"

namespace alloy::otelcol::operators {
namespace {

constexpr int expression_depth_max = 100;
// Each operator or member of a chain makes the tree one level deeper, without any nesting.
constexpr int expression_links_max = 5000;

struct Precedence {
  std::string_view mark;
  int level;
};
// Operators with a higher level bind more tightly, as in expr.
constexpr std::array<Precedence, 27> precedences = {{
    {"|", 0},         {"or", 10},  {"||", 10},      {"and", 15},      {"&&", 15},
    {"==", 20},       {"!=", 20},  {"<", 20},       {">", 20},        {">=", 20},
    {"<=", 20},       {"in", 20},  {"matches", 20}, {"contains", 20}, {"startsWith", 20},
    {"endsWith", 20}, {"not", 20}, {"..", 25},      {"+", 30},        {"-", 30},
    {"*", 60},        {"/", 60},   {"%", 60},       {"**", 100},      {"^", 100},
    {"??", 500},      {"", -1},
}};
constexpr int comparison_level = 20;
constexpr int unary_not_level = 50;
constexpr int unary_sign_level = 90;

class ExpressionParser {
 public:
  ExpressionParser(std::vector<Token> tokens, Scratch& constants)
      : tokens_(std::move(tokens)), constants_(constants) {}

  Result<NodePointer> parse() {
    TRY(auto node, sequence());
    if (now().kind != Token::Kind::end) return refuse();
    return node;
  }

 private:
  const Token& now() const { return tokens_[at_]; }
  bool is_mark(std::string_view text) const {
    return now().kind == Token::Kind::mark && now().text == text;
  }
  bool is_name(std::string_view text) const {
    return now().kind == Token::Kind::name && now().text == text;
  }
  bool skip(std::string_view mark) {
    if (!is_mark(mark)) return false;
    ++at_;
    return true;
  }
  std::unexpected<Error> refuse() const {
    const std::string what = now().kind == Token::Kind::end
                                 ? "unexpected end"
                                 : "unexpected token " + quote_abridged(now().text);
    return fail(fmt::format("{} at position {}", what, now().place), ErrorKind::invalid);
  }
  Result<> expect(std::string_view mark) {
    if (skip(mark)) return {};
    return refuse();
  }

  // Returns the level of the next operator, or -1.
  int level_now() const {
    if (now().kind != Token::Kind::mark && now().kind != Token::Kind::name) return -1;
    for (const Precedence& each : precedences)
      if (each.mark == now().text) return each.level;
    return -1;
  }

  Result<> go_deeper() {
    if (++depth_ > expression_depth_max) return fail("the expression is nested too deeply");
    return {};
  }
  Result<> add_link() {
    if (++links_ <= expression_links_max) return {};
    return fail(
        fmt::format("the expression has more than {} operators and members", expression_links_max));
  }
  // Returns a name for a value that is needed twice. No expression can spell it.
  std::string hidden_name() const { return fmt::format("at {}", now().place); }

  // Expressions between semicolons. All are evaluated, and the last one is the result.
  Result<NodePointer> sequence() {
    TRY(auto first, expression(0));
    if (!skip(";") || now().kind == Token::Kind::end) return first;
    TRY(go_deeper());
    TRY(auto rest, sequence());
    --depth_;
    return make_let("", std::move(first), std::move(rest));
  }

  // Parses a declaration such as "let x = 1; x + 1".
  Result<NodePointer> declaration() {
    TRY(go_deeper());
    ++at_;
    if (now().kind != Token::Kind::name) return refuse();
    const std::string name = tokens_[at_++].text;
    TRY(expect("="));
    TRY(auto value, expression(0));
    TRY(expect(";"));
    locals_.push_back(name);
    TRY(auto inner, sequence());
    locals_.pop_back();
    --depth_;
    return make_let(name, std::move(value), std::move(inner));
  }

  Result<NodePointer> braced_sequence() {
    TRY(expect("{"));
    TRY(auto inner, sequence());
    TRY(expect("}"));
    return inner;
  }

  // Parses the branches after "if".
  Result<NodePointer> branches() {
    TRY(go_deeper());
    TRY(auto condition, expression(0));
    TRY(auto yes, braced_sequence());
    if (!is_name("else")) return refuse();
    ++at_;
    const bool is_next = is_name("if");
    at_ += is_next;
    TRY(auto no, is_next ? branches() : braced_sequence());
    --depth_;
    return make_conditional(std::move(condition), std::move(yes), std::move(no));
  }

  Result<NodePointer> expression(int level_min) {
    if (level_min == 0 && is_name("let")) return declaration();
    TRY(go_deeper());
    TRY(auto left, unary());
    for (int level = level_now(); level >= level_min; level = level_now()) {
      TRY(add_link());
      if (skip("|")) {
        TRY(left, call_with(std::move(left)));
        continue;
      }
      if (is_ordering()) {
        TRY(left, orderings(std::move(left)));
        continue;
      }
      // "a not in b" is "not (a in b)".
      const bool is_negated = is_name("not");
      at_ += is_negated;
      if (is_negated && !can_be_negated()) return refuse();
      const std::string operation = tokens_[at_++].text;
      const bool binds_right = operation == "**" || operation == "^";
      TRY(auto right, expression(binds_right ? level : level + 1));
      TRY(left, make_binary(operation, std::move(left), std::move(right)));
      if (is_negated) left = make_not(std::move(left));
    }
    if (level_min == 0 && skip("?")) {
      TRY(left, choice(std::move(left)));
    }
    --depth_;
    return left;
  }

  bool is_ordering() const {
    return is_mark("<") || is_mark("<=") || is_mark(">") || is_mark(">=");
  }
  bool can_be_negated() const {
    return is_name("in") || is_name("matches") || is_name("contains") || is_name("startsWith") ||
           is_name("endsWith");
  }

  // "a < b < c" is "a < b and b < c".
  Result<NodePointer> orderings(NodePointer left) {
    const std::string mark = tokens_[at_++].text;
    TRY(auto right, expression(comparison_level + 1));
    if (!is_ordering()) return make_binary(mark, std::move(left), std::move(right));
    const std::string middle = hidden_name();
    TRY(auto first, make_binary(mark, std::move(left), make_local(middle)));
    TRY(go_deeper());
    TRY(auto rest, orderings(make_local(middle)));
    --depth_;
    TRY(auto both, make_binary("and", std::move(first), std::move(rest)));
    return make_let(middle, std::move(right), std::move(both));
  }

  // Parses what follows "?". "a ?: b" is "a ? a : b", in which a is true.
  Result<NodePointer> choice(NodePointer condition) {
    NodePointer yes = make_constant(AnyValue::boolean(true));
    if (!is_mark(":")) {
      TRY(yes, expression(0));
    }
    TRY(expect(":"));
    TRY(auto no, expression(0));
    return make_conditional(std::move(condition), std::move(yes), std::move(no));
  }

  Result<NodePointer> unary() {
    if (is_mark("!") || is_name("not")) {
      ++at_;
      TRY(auto operand, expression(unary_not_level));
      return make_not(std::move(operand));
    }
    if (is_mark("-") || is_mark("+")) {
      const std::string mark = tokens_[at_++].text;
      TRY(auto operand, expression(unary_sign_level));
      if (mark == "+") return operand;
      return make_binary("*", make_constant(AnyValue::integer(-1)), std::move(operand));
    }
    TRY(auto node, primary());
    return members(std::move(node));
  }

  Result<NodePointer> primary() {
    const Token& token = now();
    switch (token.kind) {
      case Token::Kind::number:
        return number();
      case Token::Kind::text:
        ++at_;
        return make_constant(AnyValue::text(constants_.keep(std::string_view(token.text))));
      case Token::Kind::bytes:
        ++at_;
        return make_constant(AnyValue::bytes(constants_.keep(std::string_view(token.text))));
      case Token::Kind::name:
        return name();
      case Token::Kind::end:
        return refuse();
      case Token::Kind::mark:
        break;
    }
    if (skip("(")) {
      TRY(auto inner, sequence());
      TRY(expect(")"));
      return inner;
    }
    if (skip("[")) {
      TRY(auto elements, list("]"));
      return make_array(std::move(elements));
    }
    if (skip("{")) return map();
    // Inside a predicate ".x" is "#.x".
    if (is_mark(".") && in_predicate_ > 0) return make_variable("#");
    return refuse();
  }

  Result<NodePointer> number() {
    const Token& token = now();
    const char* begin = token.text.data();
    const char* end = begin + token.text.size();
    const char mark =
        token.text.size() > 2 && *begin == '0' ? static_cast<char>(begin[1] | 0x20) : '0';
    const int base = mark == 'x' ? 16 : mark == 'o' ? 8 : mark == 'b' ? 2 : 10;
    int64_t integer = 0;
    const auto whole = std::from_chars(begin + (base == 10 ? 0 : 2), end, integer, base);
    if (whole.ec == std::errc() && whole.ptr == end) {
      ++at_;
      return make_constant(AnyValue::integer(integer));
    }
    double real = 0;
    const auto [rest, error] = std::from_chars(begin, end, real);
    if (error != std::errc() || rest != end) return refuse();
    ++at_;
    return make_constant(AnyValue::real(real));
  }

  Result<NodePointer> name() {
    const std::string name = tokens_[at_++].text;
    if (name == "true" || name == "false") return make_constant(AnyValue::boolean(name == "true"));
    if (name == "nil") return make_constant({});
    if (name == "if") return branches();
    if (skip("(")) return call(name, {});
    if (std::ranges::find(locals_, name) != locals_.end()) return make_local(name);
    return make_variable(name);
  }

  // Parses the call after "|". The value becomes its first argument.
  Result<NodePointer> call_with(NodePointer first) {
    if (now().kind != Token::Kind::name) return refuse();
    const std::string name = tokens_[at_++].text;
    TRY(expect("("));
    std::vector<NodePointer> arguments;
    arguments.push_back(std::move(first));
    TRY(auto node, call(name, std::move(arguments)));
    return members(std::move(node));
  }

  Result<NodePointer> call(const std::string& name, std::vector<NodePointer> arguments) {
    const bool has_predicate = takes_predicate(name);
    for (bool is_first = true; !skip(")"); is_first = false) {
      if (!is_first) TRY(expect(","));
      if (skip(")")) break;
      const bool is_predicate = has_predicate && arguments.size() == 1;
      const bool has_braces = is_predicate && skip("{");
      in_predicate_ += is_predicate;
      auto argument = has_braces ? sequence() : expression(0);
      in_predicate_ -= is_predicate;
      if (!argument) return argument;
      if (has_braces) TRY(expect("}"));
      arguments.push_back(*std::move(argument));
    }
    return make_call(name, std::move(arguments));
  }

  Result<std::vector<NodePointer>> list(std::string_view end) {
    std::vector<NodePointer> elements;
    while (!skip(end)) {
      if (!elements.empty()) TRY(expect(","));
      if (skip(end)) break;
      TRY(auto element, expression(0));
      elements.push_back(std::move(element));
    }
    return elements;
  }

  Result<NodePointer> map() {
    std::vector<NodePointer> keys;
    std::vector<NodePointer> values;
    while (!skip("}")) {
      if (!keys.empty()) TRY(expect(","));
      if (skip("}")) break;
      if (now().kind == Token::Kind::name || now().kind == Token::Kind::text ||
          now().kind == Token::Kind::number) {
        keys.push_back(
            make_constant(AnyValue::text(constants_.keep(std::string_view(now().text)))));
        ++at_;
      } else {
        TRY(expect("("));
        TRY(auto key, expression(0));
        TRY(expect(")"));
        keys.push_back(std::move(key));
      }
      TRY(expect(":"));
      TRY(auto value, expression(0));
      values.push_back(std::move(value));
    }
    return make_map(std::move(keys), std::move(values));
  }

  // Parses the parts after a value: .name, ?.name, .Method(), [index], [from:to].
  Result<NodePointer> members(NodePointer node) {
    while (true) {
      if (skip("?.")) return optional_members(std::move(node));
      if (!skip(".") && !is_mark("[")) return node;
      TRY(node, member(std::move(node)));
    }
  }

  // If the value before "?." is nil, so is the whole rest of the chain.
  Result<NodePointer> optional_members(NodePointer node) {
    const std::string name = hidden_name();
    TRY(go_deeper());
    TRY(auto first, member(make_local(name)));
    TRY(auto rest, members(std::move(first)));
    --depth_;
    TRY(auto is_nil, make_binary("==", make_local(name), make_constant({})));
    return make_let(name, std::move(node),
                    make_conditional(std::move(is_nil), make_constant({}), std::move(rest)));
  }

  // Parses brackets, or what follows a dot.
  Result<NodePointer> member(NodePointer node) {
    TRY(add_link());
    if (skip("[")) return element(std::move(node));
    if (now().kind != Token::Kind::name) return refuse();
    const std::string_view name = tokens_[at_++].text;
    if (!skip("(")) {
      return make_member(std::move(node), make_constant(AnyValue::text(constants_.keep(name))));
    }
    TRY(auto arguments, list(")"));
    arguments.insert(arguments.begin(), std::move(node));
    return make_method_call(name, std::move(arguments));
  }

  Result<NodePointer> element(NodePointer node) {
    NodePointer from;
    NodePointer to;
    if (!is_mark(":")) {
      TRY(from, expression(0));
    }
    const bool is_slice = skip(":");
    if (is_slice && !is_mark("]")) {
      TRY(to, expression(0));
    }
    TRY(expect("]"));
    if (is_slice) return make_slice(std::move(node), std::move(from), std::move(to));
    return make_member(std::move(node), std::move(from));
  }

  const std::vector<Token> tokens_;
  Scratch& constants_;
  size_t at_ = 0;
  int depth_ = 0;
  int links_ = 0;
  int in_predicate_ = 0;
  std::vector<std::string> locals_;  // Names that "let" has given.
};

}  // namespace

Result<NodePointer> parse_expression(std::string_view text, Scratch& constants) {
  TRY(auto tokens, read_tokens(text));
  return ExpressionParser(std::move(tokens), constants).parse();
}

}  // namespace alloy::otelcol::operators
