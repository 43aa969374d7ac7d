#include "text/graphql/parser.h"

#include <fmt/format.h>

#include "base/text.h"
#include "text/graphql/tokens.h"

namespace alloy::graphql {
namespace {

// Reads on after an error as if the document had ended, so that only the first one counts and no
// rule has to look for it.
class Parser {
 public:
  explicit Parser(std::string_view text) : reader_(text) { advance(); }

  Document document();
  TypeReference type();
  void expect_end() {
    if (token_.kind != Token::Kind::end) unexpected();
  }
  const std::optional<QueryError>& mistake() const { return error_; }

 private:
  using Kind = Token::Kind;

  Token advance();
  void refuse(std::string message);
  void unexpected() { refuse("Unexpected " + token_.text()); }
  bool skip(std::string_view mark);
  void expect(std::string_view mark);
  void expect_word(std::string_view word);
  std::string name();
  std::string fragment_name();
  Operation operation();
  Fragment fragment();
  VariableDefinition variable();
  std::vector<VariableDefinition> variables();
  std::vector<Selection> selections();
  Selection selection();
  Selection field();
  Selection spread();
  std::vector<Directive> directives();

  enum class Variables : unsigned char { allowed, refused };
  std::vector<Argument> arguments();
  Argument argument(Variables variables);
  Literal literal(Variables variables);

  // Reads `item` until `close`; `open` has been read. At least one has to be there.
  template <class T, class F>
  std::vector<T> some(std::string_view close, F item) {
    std::vector<T> items;
    while (!error_ && !token_.is(close)) items.push_back(item());
    if (items.empty())
      refuse(fmt::format("expected at least one definition, found {}", token_.kind_text()));
    skip(close);
    return items;
  }

  // Tracks the parser's nesting depth, and reports an error beyond the limit.
  class Level {
   public:
    explicit Level(Parser& parser) : parser_(parser) {
      if (++parser_.depth_ > nesting_max)
        parser_.refuse(fmt::format("the query is nested more than {} levels deep", nesting_max));
    }
    ~Level() { --parser_.depth_; }
    Level(const Level&) = delete;
    Level& operator=(const Level&) = delete;

   private:
    Parser& parser_;
  };

  TokenReader reader_;
  Token token_;  // The next token to be parsed.
  std::optional<QueryError> error_;
  size_t depth_ = 0;
  size_t selection_count_ = 0;
};

// Moves to the next token, and returns the previous one.
Token Parser::advance() {
  Token last = std::move(token_);
  token_ = error_ ? Token() : reader_.next();
  if (token_.kind == Kind::broken) refuse(std::move(token_.value));
  return last;
}

void Parser::refuse(std::string message) {
  if (!error_) error_ = {std::move(message), token_.place};
  token_ = {};
}

bool Parser::skip(std::string_view mark) {
  const bool is_there = token_.is(mark);
  if (is_there) advance();
  return is_there;
}

void Parser::expect(std::string_view mark) {
  if (!skip(mark)) refuse(fmt::format("Expected {}, found {}", mark, token_.kind_text()));
}

void Parser::expect_word(std::string_view word) {
  if (token_.is_name(word))
    advance();
  else
    refuse(fmt::format("Expected \"{}\", found {}", word, token_.text()));
}

std::string Parser::name() {
  if (token_.kind == Kind::name) return advance().value;
  refuse(fmt::format("Expected Name, found {}", token_.kind_text()));
  return {};
}

std::string Parser::fragment_name() {
  if (token_.is_name("on")) unexpected();
  return name();
}

Document Parser::document() {
  Document document;
  while (!error_ && token_.kind != Kind::end) {
    const bool begins_operation = token_.is("{") || token_.is_name("query") ||
                                  token_.is_name("mutation") || token_.is_name("subscription");
    if (begins_operation)
      document.operations.push_back(operation());
    else if (token_.is_name("fragment"))
      document.fragments.push_back(fragment());
    else
      unexpected();
  }
  return document;
}

Operation Parser::operation() {
  Operation operation;
  operation.place = token_.place;
  if (token_.kind == Kind::name) {
    operation.kind = name();
    if (token_.kind == Kind::name) operation.name = name();
    operation.variables = variables();
    operation.directives = directives();
  }
  operation.selections = selections();
  return operation;
}

Fragment Parser::fragment() {
  Fragment fragment;
  fragment.place = token_.place;
  expect_word("fragment");
  fragment.name = fragment_name();
  expect_word("on");
  fragment.type_condition = name();
  fragment.directives = directives();
  fragment.selections = selections();
  return fragment;
}

std::vector<VariableDefinition> Parser::variables() {
  if (!skip("(")) return {};
  return some<VariableDefinition>(")", [this] { return variable(); });
}

VariableDefinition Parser::variable() {
  VariableDefinition variable;
  variable.place = token_.place;
  expect("$");
  variable.name = name();
  expect(":");
  variable.type = type();
  if (skip("=")) variable.default_value = literal(Variables::refused);
  variable.directives = directives();
  return variable;
}

TypeReference Parser::type() {
  const Level level(*this);
  TypeReference type;
  if (skip("[")) {
    type.element = std::make_shared<const TypeReference>(this->type());
    expect("]");
  } else {
    type.name = name();
  }
  type.is_required = skip("!");
  return type;
}

std::vector<Selection> Parser::selections() {
  const Level level(*this);
  expect("{");
  if (error_) return {};
  return some<Selection>("}", [this] { return selection(); });
}

Selection Parser::selection() {
  if (++selection_count_ > selections_max)
    refuse(fmt::format("the query has more than {} fields", selections_max));
  return skip("...") ? spread() : field();
}

Selection Parser::field() {
  Selection field;
  field.place = token_.place;
  field.alias = name();
  field.name = skip(":") ? name() : field.alias;
  field.arguments = arguments();
  field.directives = directives();
  if (token_.is("{")) field.selections = selections();
  return field;
}

Selection Parser::spread() {
  Selection spread;
  spread.place = token_.place;
  if (token_.kind == Kind::name && token_.value != "on") {
    spread.kind = Selection::Kind::fragment_spread;
    spread.name = name();
    spread.directives = directives();
    return spread;
  }
  spread.kind = Selection::Kind::inline_fragment;
  if (token_.is_name("on")) {
    advance();
    spread.type_condition = name();
  }
  spread.directives = directives();
  spread.selections = selections();
  return spread;
}

std::vector<Directive> Parser::directives() {
  std::vector<Directive> directives;
  while (skip("@")) {
    Directive directive;
    directive.place = token_.place;
    directive.name = name();
    directive.arguments = arguments();
    directives.push_back(std::move(directive));
  }
  return directives;
}

std::vector<Argument> Parser::arguments() {
  if (!skip("(")) return {};
  return some<Argument>(")", [this] { return argument(Variables::allowed); });
}

Argument Parser::argument(Variables variables) {
  Argument argument;
  argument.place = token_.place;
  argument.name = name();
  expect(":");
  argument.value = literal(variables);
  return argument;
}

Literal Parser::literal(Variables variables) {
  const Level level(*this);
  Literal literal{.place = token_.place};
  if (skip("[")) {
    literal.kind = Literal::Kind::list;
    while (!error_ && !skip("]")) {
      const Place place = token_.place;
      literal.members.push_back({"", place, this->literal(variables)});
    }
  } else if (skip("{")) {
    literal.kind = Literal::Kind::object;
    while (!error_ && !skip("}")) literal.members.push_back(argument(variables));
  } else if (token_.is("$") && variables == Variables::allowed) {
    literal.kind = Literal::Kind::variable;
    advance();
    literal.raw = name();
  } else if (token_.kind == Kind::end || token_.kind == Kind::mark) {
    unexpected();
  } else {
    const Token token = advance();
    const bool is_boolean = token.value == "true" || token.value == "false";
    literal.raw = token.value;
    literal.kind = token.kind == Kind::integer  ? Literal::Kind::integer
                   : token.kind == Kind::number ? Literal::Kind::number
                   : token.kind != Kind::name   ? Literal::Kind::text
                   : is_boolean                 ? Literal::Kind::boolean
                   : token.value == "null"      ? Literal::Kind::null
                                                : Literal::Kind::enumerator;
  }
  return literal;
}

}  // namespace

std::expected<Document, QueryError> parse_document(std::string_view text) {
  if (text.size() > document_bytes_max)
    return std::unexpected(
        QueryError{fmt::format("the query has {} bytes, and {} at most are allowed", text.size(),
                               document_bytes_max),
                   {}});
  Parser parser(text);
  Document document = parser.document();
  if (parser.mistake()) return std::unexpected(*parser.mistake());
  return document;
}

std::expected<TypeReference, QueryError> parse_type(std::string_view text) {
  Parser parser(text);
  TypeReference type = parser.type();
  parser.expect_end();
  if (parser.mistake()) return std::unexpected(*parser.mistake());
  return type;
}

}  // namespace alloy::graphql
