#include "syntax/lookahead.h"

#include <memory_resource>

#include "syntax/scanner.h"

namespace alloy::syntax {
namespace {

// The tokens behind a word, without comments. The parser reports their errors when it gets there.
class TokensBehind {
 public:
  TokensBehind(const Source& source, Position word)
      : scanner_(source, memory_, ignored_,
                 {word, {.offset = static_cast<uint32_t>(source.text.size() - 1)}}) {
    scanner_.begin_colons();
    next();
  }

  Token next() {
    Token token;
    do scanner_.next(token);
    while (token.kind == TokenKind::comment);
    offset_ = token.position.offset;
    return token;
  }
  uint32_t offset() const { return offset_; }

 private:
  std::pmr::monotonic_buffer_resource memory_;
  Diagnostics ignored_;
  Scanner scanner_;
  uint32_t offset_ = 0;  // The offset of the last token.
};

bool is_operand(TokenKind kind) {
  using enum TokenKind;
  return kind == identifier || kind == number || kind == floating || kind == string ||
         kind == boolean || kind == null;
}

bool is_opening(TokenKind kind) {
  using enum TokenKind;
  return kind == left_paren || kind == left_bracket || kind == left_curly;
}

bool is_closing(TokenKind kind) {
  using enum TokenKind;
  return kind == right_paren || kind == right_bracket || kind == right_curly;
}

// Tells whether `then` follows the expression that begins with `token`.
bool is_followed_by_then(Token token, TokensBehind& tokens) {
  bool is_behind_operand = false;
  for (int depth = 0; token.kind != TokenKind::end_of_file; token = tokens.next()) {
    if (is_opening(token.kind)) ++depth;
    if (is_closing(token.kind) && --depth < 0) return false;
    if (depth > 0) continue;
    if (token.kind == TokenKind::terminator)
      return tokens.next().is_word("then") && tokens.next().kind != TokenKind::assign;
    if (token.kind == TokenKind::comma || token.is_word("if")) return false;
    if (is_behind_operand && token.kind == TokenKind::identifier) return token.is_word("then");
    is_behind_operand = is_operand(token.kind) || is_closing(token.kind);
  }
  return false;
}

}  // namespace

bool begins_conditional(const Source& source, Position word, uint64_t& bytes_read) {
  TokensBehind tokens(source, word);
  const Token first = tokens.next();
  if (is_operand(first.kind) || first.kind == TokenKind::logical_not) return true;
  // A bracket or minus could also call, index or subtract from a value named `if`.
  if (!is_opening(first.kind) && first.kind != TokenKind::minus) return false;
  const bool has_then = is_followed_by_then(first, tokens);
  bytes_read += tokens.offset() - word.offset;
  return has_then;
}

bool begins_loop(const Source& source, Position word) {
  return TokensBehind(source, word).next().kind == TokenKind::identifier;
}

}  // namespace alloy::syntax
