#include "base/formats/closest_name.h"

#include <algorithm>
#include <array>
#include <numeric>
#include <utility>
#include <vector>

#include "base/text.h"

namespace alloy {

namespace {

constexpr size_t name_bytes_max = 100;

// Counts the insertions, removals, replacements and swaps of neighbours that lead from one text to
// the other (the optimal string alignment distance). Returns more than `most` if there are more.
size_t edit_distance(std::string_view from, std::string_view to, size_t most) {
  // Common prefixes and suffixes don't change the distance, and component names share long ones.
  while (!from.empty() && !to.empty() && from.front() == to.front()) {
    from.remove_prefix(1);
    to.remove_prefix(1);
  }
  while (!from.empty() && !to.empty() && from.back() == to.back()) {
    from.remove_suffix(1);
    to.remove_suffix(1);
  }
  using Row = std::array<size_t, 2 * name_bytes_max>;
  Row rows[3];  // Row i of the edit distance table is rows[i % 3].
  std::iota(rows[0].begin(), rows[0].begin() + to.size() + 1, size_t{0});
  for (size_t i = 1; i <= from.size(); ++i) {
    Row& row = rows[i % 3];
    const Row& last = rows[(i + 2) % 3];
    const Row& before_last = rows[(i + 1) % 3];
    row[0] = i;
    size_t least = i;
    for (size_t j = 1; j <= to.size(); ++j) {
      const size_t replaced = last[j - 1] + (from[i - 1] == to[j - 1] ? 0 : 1);
      row[j] = std::min({last[j] + 1, row[j - 1] + 1, replaced});
      if (i > 1 && j > 1 && from[i - 1] == to[j - 2] && from[i - 2] == to[j - 1])
        row[j] = std::min(row[j], before_last[j - 2] + 1);
      least = std::min(least, row[j]);
    }
    // Allow one more, since swapping two letters builds on the previous row at a cost of one.
    if (least > most + 1) return least;
  }
  return rows[from.size() % 3][to.size()];
}

}  // namespace

std::string_view closest_name(std::string_view name, std::span<const std::string_view> candidates) {
  if (name.size() > name_bytes_max) return {};
  size_t distance_max = std::max<size_t>(1, name.size() / 4);
  std::string_view found;
  for (const std::string_view candidate : candidates) {
    const size_t difference =
        std::max(name.size(), candidate.size()) - std::min(name.size(), candidate.size());
    if (difference > distance_max || candidate == name) continue;
    const size_t distance = edit_distance(name, candidate, distance_max);
    // A very short candidate is close to any short name, so it must not be replaced entirely.
    if (distance > distance_max || distance >= candidate.size()) continue;
    found = candidate;
    if (distance == 1) break;
    distance_max = distance - 1;
  }
  return found;
}

size_t distance_ignoring_case(std::string_view from, std::string_view to) {
  const auto lower = [](char c) {
    return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 'a' - 'A') : c;
  };
  std::vector<size_t> row(to.size() + 1);
  std::iota(row.begin(), row.end(), size_t{0});
  for (size_t i = 1; i <= from.size(); ++i) {
    size_t diagonal = std::exchange(row[0], i);
    for (size_t j = 1; j <= to.size(); ++j) {
      const size_t replaced = diagonal + (lower(from[i - 1]) == lower(to[j - 1]) ? 0 : 1);
      diagonal = std::exchange(row[j], std::min({replaced, row[j] + 1, row[j - 1] + 1}));
    }
  }
  return row[to.size()];
}

std::string did_you_mean(std::string_view name, std::span<const std::string_view> candidates) {
  const std::string_view found = closest_name(name, candidates);
  return found.empty() ? "" : "did you mean " + quote(found) + "?";
}

}  // namespace alloy
