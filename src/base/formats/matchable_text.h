// A text as Go's regexp sees it: each byte that belongs to no UTF-8 character counts as one U+FFFD,
// which ".", "\S" and "[^x]" match. RE2 doesn't match such bytes, so it searches a repaired copy.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace alloy {

class MatchableText {
 public:
  // The text must outlive this object.
  explicit MatchableText(std::string_view text);
  MatchableText(const MatchableText&) = delete;
  MatchableText& operator=(const MatchableText&) = delete;

  // Returns the valid UTF-8 to search in, which is the original text if that is valid.
  std::string_view view() const { return view_; }
  // Maps a part of view() back to the original text. A null view stays null.
  std::string_view original(std::string_view piece) const {
    return is_repaired() && piece.data() != nullptr ? find_original(piece) : piece;
  }

 private:
  bool is_repaired() const { return !replaced_.empty(); }
  std::string_view find_original(std::string_view piece) const;
  size_t original_position(size_t in_view) const;

  const std::string_view text_;
  std::string copy_;
  std::vector<size_t> replaced_;  // Positions in copy_ where a single byte became U+FFFD.
  std::string_view view_;
};

}  // namespace alloy
