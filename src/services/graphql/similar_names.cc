#include "services/graphql/similar_names.h"

#include <algorithm>
#include <vector>

#include "base/formats/closest_name.h"

namespace alloy::graphql {
namespace {

// All differences in letter case together count as one edit.
size_t distance_between(std::string_view a, std::string_view b) {
  return a == b ? 0 : std::max<size_t>(1, distance_ignoring_case(a, b));
}

}  // namespace

std::string did_you_mean(std::string_view written, std::span<const std::string> candidates) {
  constexpr size_t written_bytes_max = 100;  // No real name is longer, and comparing is slow.
  constexpr size_t named_max = 5;
  if (written.size() > written_bytes_max) return "";
  const size_t distance_max = written.size() * 2 / 5 + 1;
  std::vector<std::pair<size_t, std::string_view>> near;
  for (const std::string& candidate : candidates)
    if (const size_t distance = distance_between(written, candidate); distance <= distance_max)
      near.emplace_back(distance, candidate);
  if (near.empty()) return "";
  std::ranges::sort(near);
  near.resize(std::min(near.size(), named_max));
  std::string out = " Did you mean ";
  for (size_t i = 0; i < near.size(); ++i) {
    const bool is_last = i + 1 == near.size();
    if (i > 0) out += near.size() == 2 ? " or " : is_last ? ", or " : ", ";
    (((out += '"') += near[i].second) += '"');
  }
  return out + "?";
}

}  // namespace alloy::graphql
