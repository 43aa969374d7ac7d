// The outline of a text: its statements, and the names in its expressions.
//
// Editors mostly ask about texts that are being typed, which have no syntax tree. The outline
// therefore only uses the tokens. Missing parts are skipped, and the next statement is found even
// if brackets are open.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lsp/text_places.h"
#include "syntax/source.h"
#include "syntax/token.h"

namespace alloy::lsp {

inline constexpr size_t no_statement = static_cast<size_t>(-1);

struct OutlineStatement {
  // A `word` is a name that has neither a value nor a body yet.
  enum class Kind : unsigned char { word, attribute, block };

  Kind kind = Kind::word;
  std::string name;    // The name's parts, joined by dots.
  Extent name_extent;  // The range of the whole dotted name.
  std::string label;
  Extent label_extent;  // The label without its quotes.
  bool has_label = false;
  Extent extent;
  Extent inside;                 // A block's body without braces, or an attribute's value.
  size_t parent = no_statement;  // The index of the enclosing block.
  uint32_t depth = 0;            // The number of enclosing blocks.

  bool is_block() const { return kind == Kind::block; }
  // Returns name and label, such as "prometheus.scrape.a".
  std::string id() const { return has_label ? name + "." + label : name; }
};

// A dotted path in an expression, as long as it consists of names only.
struct NameUse {
  std::vector<Extent> names;
  size_t statement = no_statement;  // The attribute whose value contains the path.

  Extent extent() const { return {names.front().begin, names.back().end}; }
};

struct OutlineToken {
  syntax::TokenKind kind = syntax::TokenKind::illegal;
  Extent extent;
  bool starts_line = false;
};

struct Outline {
  std::vector<OutlineStatement> statements;  // Statements are in source order.
  std::vector<NameUse> uses;                 // The uses of names, in source order.
  std::vector<OutlineToken> tokens;          // All tokens except comments.
  std::vector<Extent> comments;

  // The innermost block whose inside holds the offset.
  size_t block_at(size_t offset) const;
  // The attribute whose value holds the offset.
  size_t value_at(size_t offset) const;
  bool is_in_comment(size_t offset) const;
};

Outline make_outline(const syntax::Source& source);

}  // namespace alloy::lsp
