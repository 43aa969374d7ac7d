#include "base/formats/matchable_text.h"

#include <algorithm>

#include "base/text.h"

namespace alloy {
namespace {

constexpr std::string_view replacement_bytes = "\xEF\xBF\xBD";
// The number of extra bytes that U+FFFD takes compared to the invalid byte.
constexpr size_t excess = replacement_bytes.size() - 1;

}  // namespace

MatchableText::MatchableText(std::string_view text) : text_(text), view_(text) {
  // An empty match needs a non-null pointer, because null means that a group didn't match.
  if (text.data() == nullptr) view_ = "";
  if (is_utf8(text)) return;
  copy_.reserve(text.size() + text.size() / 8 + 16);
  while (!text.empty()) {
    const size_t size = text.size();
    const char* const begin = text.data();
    const bool is_invalid = next_code_point(text) == 0xFFFD && size - text.size() == 1;
    if (is_invalid) {
      replaced_.push_back(copy_.size());
      copy_ += replacement_bytes;
    } else {
      copy_.append(begin, size - text.size());
    }
  }
  view_ = copy_;
}

size_t MatchableText::original_position(size_t in_view) const {
  const auto before = std::ranges::lower_bound(replaced_, in_view) - replaced_.begin();
  return in_view - excess * static_cast<size_t>(before);
}

std::string_view MatchableText::find_original(std::string_view piece) const {
  const auto begin = static_cast<size_t>(piece.data() - view_.data());
  const size_t first = original_position(begin);
  return text_.substr(first, original_position(begin + piece.size()) - first);
}

}  // namespace alloy
