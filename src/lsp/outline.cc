#include "lsp/outline.h"

#include <algorithm>
#include <memory_resource>

#include "syntax/diagnostics.h"
#include "syntax/scanner.h"

namespace alloy::lsp {
namespace {

using syntax::TokenKind;

// The parser's nesting limit. It also bounds the search for each name or stray bracket.
constexpr size_t open_brackets_max = 1000;

TokenKind closing(TokenKind open) {
  if (open == TokenKind::left_curly) return TokenKind::right_curly;
  return open == TokenKind::left_paren ? TokenKind::right_paren : TokenKind::right_bracket;
}

bool opens(TokenKind kind) {
  return kind == TokenKind::left_curly || kind == TokenKind::left_paren ||
         kind == TokenKind::left_bracket;
}

bool closes(TokenKind kind) {
  return kind == TokenKind::right_curly || kind == TokenKind::right_paren ||
         kind == TokenKind::right_bracket;
}

class OutlineReader {
 public:
  explicit OutlineReader(const syntax::Source& source) : text_(source.text) { scan(source); }

  Outline read() {
    while (kind() != TokenKind::end_of_file && blocks_.size() < open_brackets_max) read_statement();
    const auto end = static_cast<uint32_t>(text_.size());
    for (const size_t block : blocks_) {
      outline_.statements[block].extent.end = end;
      outline_.statements[block].inside.end = end;
    }
    outline_.tokens.pop_back();
    return std::move(outline_);
  }

 private:
  void scan(const syntax::Source& source);
  Extent extent_of(const syntax::Token& token) const;

  const OutlineToken& token(size_t ahead = 0) const {
    return outline_.tokens[std::min(at_ + ahead, outline_.tokens.size() - 1)];
  }
  TokenKind kind(size_t ahead = 0) const { return token(ahead).kind; }
  bool is_on_same_line(TokenKind kind, size_t ahead = 0) const {
    return token(ahead).kind == kind && !token(ahead).starts_line;
  }

  void read_statement();
  void close_block();
  std::vector<Extent> read_names();
  void read_value(size_t statement);
  void read_name_in_value(size_t statement, bool is_in_object);
  bool close_bracket();
  bool at_next_statement() const;
  bool is_continuing_word(size_t index) const;

  std::string_view text_;
  Outline outline_;
  size_t at_ = 0;                // The index of the next token.
  std::vector<size_t> blocks_;   // The blocks that are still open.
  std::vector<TokenKind> open_;  // The open brackets of the current value.
};

Extent OutlineReader::extent_of(const syntax::Token& token) const {
  const size_t begin = token.position.offset;
  size_t end = begin + token.text.size();
  if (token.kind == TokenKind::comment) {  // The token's text may be shortened.
    const bool is_line = text_.substr(begin).starts_with("//");
    end = text_.find(is_line ? "\n" : "*/", begin + 2);
    end = end == std::string_view::npos ? text_.size() : end + (is_line ? 0 : 2);
  } else if (token.kind == TokenKind::terminator || token.kind == TokenKind::end_of_file) {
    end = begin;
  } else if (token.text.empty()) {
    end = begin + syntax::name_of(token.kind).size();
  }
  return {static_cast<uint32_t>(begin), static_cast<uint32_t>(std::min(end, text_.size()))};
}

void OutlineReader::scan(const syntax::Source& source) {
  std::pmr::monotonic_buffer_resource memory;
  syntax::Diagnostics ignored;
  syntax::Scanner scanner(source, memory, ignored);
  syntax::Token token;
  uint32_t line = 0;
  do {
    scanner.next(token);
    if (token.kind == TokenKind::comment) {
      outline_.comments.push_back(extent_of(token));
      continue;
    }
    outline_.tokens.push_back({token.kind, extent_of(token), token.position.line != line});
    line = token.position.line;
  } while (token.kind != TokenKind::end_of_file);
}

void OutlineReader::close_block() {
  if (!blocks_.empty()) {
    OutlineStatement& block = outline_.statements[blocks_.back()];
    block.inside.end = token().extent.begin;
    block.extent.end = token().extent.end;
    blocks_.pop_back();
  }
  ++at_;
}

// Reads a dotted name such as a.b.c, whose last part may be missing.
std::vector<Extent> OutlineReader::read_names() {
  std::vector<Extent> names = {token().extent};
  ++at_;
  while (is_on_same_line(TokenKind::dot)) {
    ++at_;
    if (!is_on_same_line(TokenKind::identifier)) break;
    names.push_back(token().extent);
    ++at_;
  }
  return names;
}

void OutlineReader::read_statement() {
  if (kind() == TokenKind::right_curly) return close_block();
  if (kind() != TokenKind::identifier) {
    ++at_;
    return;
  }
  OutlineStatement statement;
  statement.parent = blocks_.empty() ? no_statement : blocks_.back();
  statement.depth = static_cast<uint32_t>(blocks_.size());
  const std::vector<Extent> names = read_names();
  for (const Extent& name : names) {
    if (!statement.name.empty()) statement.name += '.';
    statement.name += name.of(text_);
  }
  statement.name_extent = {names.front().begin, names.back().end};
  if (is_on_same_line(TokenKind::string)) {
    statement.has_label = true;
    Extent& label = statement.label_extent = token().extent;
    const char quote = text_[label.begin++];
    if (!label.is_empty() && text_[label.end - 1] == quote) --label.end;
    statement.label = label.of(text_);
    ++at_;
  }
  statement.extent = {names.front().begin, outline_.tokens[at_ - 1].extent.end};
  const size_t index = outline_.statements.size();
  if (kind() == TokenKind::left_curly) {
    statement.kind = OutlineStatement::Kind::block;
    statement.inside = {token().extent.end, token().extent.end};
    ++at_;
    blocks_.push_back(index);
    outline_.statements.push_back(std::move(statement));
  } else if (is_on_same_line(TokenKind::assign) && !statement.has_label) {
    statement.kind = OutlineStatement::Kind::attribute;
    statement.inside = {token().extent.end, token().extent.end};
    ++at_;
    outline_.statements.push_back(std::move(statement));
    read_value(index);
  } else {
    outline_.statements.push_back(std::move(statement));
  }
}

// A condition may have a line end before and behind `then` and `else`.
bool OutlineReader::is_continuing_word(size_t index) const {
  if (index + 1 >= outline_.tokens.size()) return false;
  const std::string_view word = outline_.tokens[index].extent.of(text_);
  return (word == "then" || word == "else") && outline_.tokens[index + 1].kind != TokenKind::assign;
}

// Tells whether a line begins here with something that can only be a statement. In an expression, a
// name is never followed by a string or a curly bracket, and only in an object by an equals sign.
bool OutlineReader::at_next_statement() const {
  if (kind() != TokenKind::identifier || !token().starts_line) return false;
  if (is_continuing_word(at_)) return false;
  size_t ahead = 1;
  while (is_on_same_line(TokenKind::dot, ahead) &&
         is_on_same_line(TokenKind::identifier, ahead + 1))
    ahead += 2;
  if (kind(ahead) == TokenKind::assign)
    return ahead == 1 && (open_.empty() || open_.back() != TokenKind::left_curly);
  if (is_on_same_line(TokenKind::string, ahead)) ++ahead;
  return is_on_same_line(TokenKind::left_curly, ahead);
}

// Returns false if the bracket closes the block around the value.
bool OutlineReader::close_bracket() {
  const auto outermost = open_.rbegin() + std::min<ptrdiff_t>(std::ssize(open_), open_brackets_max);
  const auto opening = std::ranges::find(open_.rbegin(), outermost, kind(), closing);
  if (opening == outermost) return kind() != TokenKind::right_curly;
  open_.erase(opening.base() - 1, open_.end());
  return true;
}

void OutlineReader::read_name_in_value(size_t statement, bool is_in_object) {
  if (is_in_object && kind(1) == TokenKind::assign) {
    at_ += 2;
    return;
  }
  outline_.uses.push_back({read_names(), statement});
}

void OutlineReader::read_value(size_t statement) {
  open_.clear();
  const size_t first = at_;
  while (kind() != TokenKind::end_of_file && !at_next_statement()) {
    if (kind() == TokenKind::terminator && open_.empty() && !is_continuing_word(at_ - 1) &&
        !is_continuing_word(at_ + 1))
      break;
    if (closes(kind()) && !close_bracket()) break;
    if (kind() == TokenKind::identifier) {
      read_name_in_value(statement, !open_.empty() && open_.back() == TokenKind::left_curly);
      continue;
    }
    if (opens(kind())) open_.push_back(kind());
    // A name after a dot is a member of a computed value here.
    if (is_on_same_line(TokenKind::dot) && is_on_same_line(TokenKind::identifier, 1)) ++at_;
    ++at_;
  }
  OutlineStatement& attribute = outline_.statements[statement];
  // Blanks behind the value belong to it, the next lines don't.
  const uint32_t end = at_ == first ? attribute.inside.begin : outline_.tokens[at_ - 1].extent.end;
  const std::string_view before_next = text_.substr(0, token().extent.begin);
  attribute.inside.end =
      static_cast<uint32_t>(std::min(before_next.find_first_of("\r\n", end), before_next.size()));
  attribute.inside.end = std::max(attribute.inside.end, end);
  attribute.extent.end = end;
}

}  // namespace

size_t Outline::block_at(size_t offset) const {
  size_t found = no_statement;
  for (size_t i = 0; i < statements.size() && statements[i].extent.begin < offset; ++i) {
    if (statements[i].is_block() && statements[i].inside.touches(offset)) found = i;
  }
  return found;
}

size_t Outline::value_at(size_t offset) const {
  for (size_t i = 0; i < statements.size() && statements[i].extent.begin < offset; ++i) {
    const bool is_attribute = statements[i].kind == OutlineStatement::Kind::attribute;
    if (is_attribute && statements[i].inside.touches(offset)) return i;
  }
  return no_statement;
}

bool Outline::is_in_comment(size_t offset) const {
  return std::ranges::any_of(comments, [&](const Extent& comment) {
    return comment.begin < offset && offset <= comment.end;
  });
}

Outline make_outline(const syntax::Source& source) { return OutlineReader(source).read(); }

}  // namespace alloy::lsp
