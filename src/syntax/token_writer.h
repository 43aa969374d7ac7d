// Writes the tokens of a tree with the blank space between them, and weaves in its comments.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "syntax/ast.h"
#include "syntax/layout.h"
#include "syntax/token_locator.h"

namespace alloy::syntax {

// Blank space before the next token. It is held back until that token comes, since a comment in
// between may replace it.
enum class Space : char {
  nothing,
  blank,
  align,           // Aligns the next token with those in neighbouring lines.
  comment_column,  // Aligns trailing comments in neighbouring lines.
  new_line,
  new_run,  // A line break that also ends column alignment.
  indent,
  unindent,
};

// How the writer determines its position in the source.
enum class Places : bool {
  // The position is set by at(), and estimated from the output in between. Other tokens may so swap
  // places with comments, which is part of the layout that users know.
  estimated,
  // Every token is looked up in the source, so comments stay between the same tokens.
  exact,
};

// A comment is written before the first token that stands behind it in the source.
class TokenWriter {
 public:
  TokenWriter(const File& file, Places places);
  // Creates a writer that emits no comments.
  TokenWriter() = default;

  // The next token's place in the source.
  void at(Position position) {
    place_ = {position.offset, position.line};
    is_place_known_ = true;
    locator_.skip_to(position);
  }
  void token(TokenKind kind) { write(kind, name_of(kind)); }
  void identifier(std::string_view name) { write(TokenKind::identifier, name); }
  void dotted_name(std::string_view name);
  void literal(TokenKind kind, std::string_view text) { write(kind, text); }
  void space(Space space);

  // Tells whether the next comment is before this position.
  bool has_comment_before(Position position) const {
    return comment_is_before({position.offset, position.line});
  }

  // Tells whether printing may have moved a comment to other tokens, or changed its spacing.
  bool may_have_moved_comments() const { return may_have_moved_comments_; }

  // Returns the number of finished lines.
  uint32_t lines() const { return lines_; }

  // Writes the remaining comments, and gives the text.
  std::string finish();
  bool lacks_blanks() const { return layout_.lacks_blanks(); }

 private:
  struct Place {
    uint64_t offset = 0;
    uint32_t line = 1;
  };

  void write(TokenKind kind, std::string_view text);
  bool comment_is_before(Place next) const;
  void write_comments(Place next, bool at_end);
  void check_places(Place next);
  void write_comment(const Comment& comment, Place next);
  void separate_from_comment(const Comment& comment, Place next);
  void release_indentation();
  void drop_spaces();
  void write_spaces(size_t count);
  void write_space(Space space, uint32_t count);
  void indent_line();
  void start_text(Place place);
  void end_text(std::string_view text, bool may_have_lines);

  Layout layout_;
  std::span<const CommentGroup> comments_;  // Comments that haven't been written yet.
  Places places_ = Places::estimated;
  std::string_view source_;
  TokenLocator locator_{""};
  Place place_;                  // The best known position in the source.
  uint32_t last_line_ = 0;       // The line in the source where the last text ended.
  bool is_place_known_ = false;  // False if `place_` is only estimated.
  bool at_line_start_ = true;
  bool is_empty_ = true;
  bool dropped_new_run_ = false;
  bool may_have_moved_comments_ = false;
  uint32_t indent_ = 0;
  uint32_t lines_ = 0;
  TokenKind last_token_ = TokenKind::illegal;
  std::string spaces_;  // Delayed spaces.
};

}  // namespace alloy::syntax
