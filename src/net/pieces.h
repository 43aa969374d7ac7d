// A text that is stored in several pieces, in order. Code that reads it piece by piece needs no
// copy of the whole.
#pragma once

#include <concepts>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace alloy::net {

class Pieces {
 public:
  Pieces() = default;
  // Wraps a contiguous text as a single piece.
  template <std::convertible_to<std::string_view> Text>
  Pieces(const Text& whole) {
    add(whole);
  }

  // Appends a piece.
  void add(std::string_view piece) {
    if (piece.empty()) return;
    bytes_ += piece.size();
    pieces_.push_back(piece);
  }

  size_t count() const { return pieces_.size(); }
  size_t bytes() const { return bytes_; }
  auto begin() const { return pieces_.begin(); }
  auto end() const { return pieces_.end(); }

  // Returns the text in one piece. If there are several, they are copied into `memory`.
  std::string_view joined(std::string& memory) const {
    if (pieces_.empty()) return {};
    if (pieces_.size() == 1) return pieces_.front();
    memory.clear();
    memory.reserve(bytes_);
    for (const std::string_view piece : pieces_) memory += piece;
    return memory;
  }

 private:
  std::vector<std::string_view> pieces_;
  size_t bytes_ = 0;
};

}  // namespace alloy::net
