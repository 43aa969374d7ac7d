// Shortens encoded spans. Their resources, scopes, names and attributes come again and again, so
// each such field is kept once, as a phrase, and two bytes stand for it. This is faster than a
// compressor, and also finds what different traces have in common.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

#include "base/error.h"
#include "base/memory/scratch.h"

namespace alloy::otelcol::tail_sampling {

// The class isn't thread-safe.
class PhraseBook {
 public:
  static constexpr size_t phrases_max = 16 << 10;
  static constexpr size_t bytes_max = 1 << 20;

  PhraseBook();

  // Appends a TracesData message in compressed form. expand() restores any other input too.
  void shorten(std::string_view encoded, std::string& out);
  // Appends what one or more short forms stand for. Fails unless that has `size` bytes.
  Result<> expand(std::string_view shortened, size_t size, std::string& out) const;
  // A full dictionary still uses its phrases, but learns no more. None is ever forgotten.
  bool is_full() const { return phrases_.size() >= phrases_max || texts_.bytes() >= bytes_max; }

 private:
  class Shortener;
  struct SameNumber {
    using is_avalanching = void;  // Tells Boost's hash tables not to mix the hash again.
    size_t operator()(uint64_t hash) const { return hash; }
  };

  // A field becomes a phrase when it is seen for the second time, as many never come again.
  void learn(std::string_view field, uint64_t hash);

  const uint64_t seed_;  // A hash seed, so that senders can't provoke collisions.
  Scratch texts_;
  std::vector<std::string_view> phrases_;  // The phrases point into `texts_`.
  boost::unordered_flat_map<uint64_t, uint16_t, SameNumber> numbers_;  // Phrase numbers by hash.
  std::array<uint32_t, phrases_max> seen_once_ = {};  // Hash bits of texts seen once.
};

}  // namespace alloy::otelcol::tail_sampling
