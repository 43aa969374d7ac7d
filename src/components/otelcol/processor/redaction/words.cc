#include "components/otelcol/processor/redaction/words.h"

#include <array>
#include <cctype>
#include <cmath>
#include <numeric>

namespace alloy::tables {

// Counts how often the second letter follows the first; 26 is the blank. The build writes this
// table with cmake/tables/letter_pairs.cc.
extern const int letter_pairs[27][27];

}  // namespace alloy::tables

namespace alloy::otelcol::redaction {
namespace {

constexpr size_t blank_symbol = 26;
constexpr size_t symbol_count = 27;

// The least geometric mean of the chances of each letter after the one before it. This value gives
// the most agreement with Grafana Alloy, whose table was counted in other texts.
constexpr double word_chance_min = 0.017;

using Chances = std::array<std::array<double, symbol_count>, symbol_count>;

Chances logarithms_of_chances() {
  // Added to each count, so that one pair that the texts lack doesn't condemn a long word.
  constexpr double unseen = 3;
  Chances chances{};
  for (size_t first = 0; first < symbol_count; ++first) {
    const auto& counts = tables::letter_pairs[first];
    const double all = std::accumulate(std::begin(counts), std::end(counts), unseen * symbol_count);
    for (size_t second = 0; second < symbol_count; ++second) {
      chances[first][second] = std::log((counts[second] + unseen) / all);
    }
  }
  return chances;
}

}  // namespace

bool looks_like_words(std::string_view text) {
  static const Chances chances = logarithms_of_chances();
  double sum = 0;
  int pairs = -1;
  size_t before = 0;
  for (const unsigned char c : text) {
    if (c != ' ' && (c >= 0x80 || !std::isalpha(c))) continue;
    const size_t symbol = c == ' ' ? blank_symbol : static_cast<size_t>(std::tolower(c) - 'a');
    if (++pairs > 0) sum += chances[before][symbol];
    before = symbol;
  }
  return pairs <= 0 || sum / pairs > std::log(word_chance_min);
}

}  // namespace alloy::otelcol::redaction
