// Proposes texts for a position: in a body, the blocks and attributes that are still missing; in an
// expression, everything that has a value.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "lsp/meanings.h"

namespace alloy::lsp {

// Each use of a `declare` has all its exports, and each import all its components, so a short text
// can have millions of them.
inline constexpr size_t proposals_bytes_max = 16 << 20;

// CompletionItemKind of the protocol.
enum class ProposalKind : int {
  function = 3,
  variable = 6,
  component = 7,   // "Class"
  attribute = 10,  // "Property"
  keyword = 14,
  enumerator = 20,
  constant = 21,
  block = 22,  // "Struct"
};

struct Proposal {
  std::string label;
  ProposalKind kind = ProposalKind::keyword;
  std::string detail = {};         // The type, which is shown after the label.
  std::string documentation = {};  // Markdown.
  // The text to insert, with placeholders ("$1") for editors that support them. By default, the
  // label is inserted.
  std::string snippet = {};
  int rank = 1;  // Smaller ones come first: what is needed, what fits.
};

struct Proposals {
  std::vector<Proposal> list;
  Extent replaced;  // The part that the user has already written.
};

// For a cursor between statements, or in the name of one.
std::vector<Proposal> propose_statements(const Meanings& meanings, const TextPointer& text,
                                         size_t offset);
// For a cursor in the value of an attribute, but not in a string.
std::vector<Proposal> propose_values(const Meanings& meanings, const StatementPlace& attribute);
// For a cursor in a string: the names of an enumeration.
std::vector<Proposal> propose_enumerators(const Meanings& meanings,
                                          const StatementPlace& attribute);

// Everything for the cursor.
Proposals propose(const Meanings& meanings, const TextPointer& text, size_t offset);

}  // namespace alloy::lsp
