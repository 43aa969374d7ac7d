// Proposes texts for a position: in a body, the blocks and attributes that are still missing; in an
// expression, everything that has a value.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "lsp/meanings.h"

namespace alloy::lsp {

// Limits the proposals' size. Each use of a `declare` has all its exports, and each import all its
// components, so a short text can yield millions of proposals.
inline constexpr size_t proposals_bytes_max = 16 << 20;

// CompletionItemKind of the protocol.
enum class ProposalKind : int {
  function = 3,
  variable = 6,
  component = 7,   // LSP calls this kind "Class".
  attribute = 10,  // LSP calls this kind "Property".
  keyword = 14,
  enumerator = 20,
  constant = 21,
  block = 22,  // LSP calls this kind "Struct".
};

struct Proposal {
  std::string label;
  ProposalKind kind = ProposalKind::keyword;
  std::string detail = {};         // The type, which is shown after the label.
  std::string documentation = {};  // The documentation is in Markdown.
  // The text to insert, with placeholders ("$1") for editors that support them. By default, the
  // label is inserted.
  std::string snippet = {};
  int rank = 1;  // Lower ranks sort first: required and well-fitting proposals.
};

struct Proposals {
  std::vector<Proposal> list;
  Extent replaced;  // The part that the user has already written.
};

// Proposes statements, for a cursor between statements or in a statement's name.
std::vector<Proposal> propose_statements(const Meanings& meanings, const TextPointer& text,
                                         size_t offset);
// Proposes values, for a cursor in an attribute's value but not in a string.
std::vector<Proposal> propose_values(const Meanings& meanings, const StatementPlace& attribute);
// Proposes the names of an enumeration, for a cursor in a string.
std::vector<Proposal> propose_enumerators(const Meanings& meanings,
                                          const StatementPlace& attribute);

// Returns all proposals for the cursor's position.
Proposals propose(const Meanings& meanings, const TextPointer& text, size_t offset);

}  // namespace alloy::lsp
