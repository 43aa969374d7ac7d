#include "components/otelcol/exporter/loadbalancing/hash_ring.h"

#include <algorithm>
#include <bit>
#include <map>
#include <tuple>

#include <zlib.h>

namespace alloy::otelcol::loadbalancing {
namespace {

constexpr uint32_t positions = 131071;
constexpr uint32_t points_of_a_name = 200;
// A point whose position is taken moves on. After this many steps, it is omitted.
constexpr int steps_max = 10;

uint32_t crc_of(std::string_view text) {
  return static_cast<uint32_t>(
      crc32(0, reinterpret_cast<const Bytef*>(text.data()), static_cast<uInt>(text.size())));
}

}  // namespace

KeySum KeySum::of(std::string_view text) { return {crc_of(text), text.size()}; }

void KeySum::append(KeySum next) {
  crc = static_cast<uint32_t>(crc32_combine(crc, next.crc, static_cast<z_off_t>(next.bytes)));
  bytes += next.bytes;
}

HashRing::HashRing(const std::vector<std::string>& names) {
  static_assert(std::endian::native == std::endian::little);
  struct Candidate {
    uint32_t hash;
    uint32_t owner;
  };
  std::vector<Candidate> candidates;
  candidates.reserve(names.size() * points_of_a_name);
  for (uint32_t i = 0; i < names.size(); ++i) {
    std::string text = names[i];
    for (uint32_t number = 0; number < points_of_a_name; ++number) {
      text.resize(names[i].size());
      text.append(reinterpret_cast<const char*>(&number), sizeof number);
      candidates.push_back({crc_of(text), i});
    }
  }
  const auto order_of = [&](const Candidate& candidate) {
    return std::tuple<uint32_t, uint32_t, const std::string&>(
        candidate.hash % positions, candidate.hash, names[candidate.owner]);
  };
  std::ranges::sort(candidates, [&](const Candidate& left, const Candidate& right) {
    return order_of(left) < order_of(right);
  });
  std::map<uint32_t, uint32_t> taken;
  for (const Candidate& candidate : candidates) {
    uint32_t position = candidate.hash % positions;
    int steps = 0;
    while (steps < steps_max && taken.contains(position)) {
      position = (position + 1) % positions;
      ++steps;
    }
    if (steps < steps_max) taken.emplace(position, candidate.owner);
  }
  points_.reserve(taken.size());
  for (const auto& [position, owner] : taken) points_.push_back({position, owner});
}

size_t HashRing::owner(KeySum key) const {
  const uint32_t position = key.crc % positions;
  const auto found = std::ranges::lower_bound(points_, position, {}, &Point::position);
  return found == points_.end() ? points_.front().owner : found->owner;
}

}  // namespace alloy::otelcol::loadbalancing
