#include "syntax/place_in_literal.h"

#include "syntax/literal.h"

namespace alloy::syntax {
namespace {

struct Piece {
  size_t written = 1;  // The length in the literal, in bytes.
  size_t meant = 1;    // The length in the decoded value, in bytes.
};

Piece first_piece(std::string_view written, bool is_raw) {
  if (is_raw) return {.meant = written[0] == '\r' ? size_t{0} : size_t{1}};
  if (written[0] != '\\') return {};
  for (const size_t size : {2, 4, 6, 10}) {  // Escape sizes: \n, \x0a or \012, \u000a, \U0000000a
    if (const auto meant = unescape(written.substr(0, size))) return {size, meant->size()};
  }
  return {};
}

}  // namespace

Position place_in_literal(const LiteralExpression& literal, size_t value_offset) {
  if (literal.text.size() < 2) return literal.start;
  const bool is_raw = literal.text[0] == '`';
  std::string_view rest = literal.text.substr(1, literal.text.size() - 2);
  Position place = literal.start.plus(1);
  for (size_t passed = 0; !rest.empty();) {
    const Piece piece = first_piece(rest, is_raw);
    if (passed + piece.meant > value_offset) break;
    passed += piece.meant;
    for (const char c : rest.substr(0, piece.written)) {
      place = c == '\n' ? Position{place.offset + 1, place.line + 1, 1} : place.plus(1);
    }
    rest.remove_prefix(std::min(piece.written, rest.size()));
  }
  return place;
}

}  // namespace alloy::syntax
