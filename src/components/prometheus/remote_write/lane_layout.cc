#include "components/prometheus/remote_write/lane_layout.h"

#include <algorithm>
#include <bit>

#include "components/shared/outgoing/outbox.h"

namespace alloy::prometheus::remote_write {
namespace {

// Lanes get series in stretches of slots, and enough of them for about equal shares.
constexpr size_t stretches_per_lane = 64;
constexpr size_t stretch_max = 2048;

size_t stretch_bits_for(size_t lanes, size_t series) {
  const size_t stretch = std::clamp<size_t>(series / (lanes * stretches_per_lane), 1, stretch_max);
  return static_cast<size_t>(std::bit_width(stretch)) - 1;
}

}  // namespace

LaneLayout::LaneLayout(size_t lanes, size_t series, size_t run_size)
    : stretch_bits_(stretch_bits_for(lanes, series)) {
  for (size_t lane = 0; lane < lanes; ++lane) runs_.emplace_back(run_size);
}

std::vector<LaneLayout::Share> LaneLayout::divide(std::span<const Sample> samples,
                                                  std::vector<Sample>& room) const {
  if (lanes() == 1) return {{.lane = 0, .samples = samples}};
  std::vector<Share> stretches;
  while (!samples.empty()) {
    const uint64_t hash = hash_of(*samples.front().series);
    size_t size = 1;
    while (size < samples.size() && hash_of(*samples[size].series) == hash) ++size;
    stretches.push_back({outgoing::lane_for(hash, lanes()), samples.first(size)});
    samples = samples.subspan(size);
  }
  std::ranges::sort(stretches, {}, [](const Share& stretch) {
    return std::pair(stretch.lane, stretch.samples.data());
  });
  room.clear();
  for (const Share& stretch : stretches)
    room.insert(room.end(), stretch.samples.begin(), stretch.samples.end());
  std::vector<Share> shares;
  const Sample* end = room.data();
  for (const Share& stretch : stretches) {
    if (shares.empty() || shares.back().lane != stretch.lane)
      shares.push_back({stretch.lane, {end, end}});
    end += stretch.samples.size();
    shares.back().samples = {shares.back().samples.data(), end};
  }
  return shares;
}

void LaneLayout::sweep() {
  for (SeriesRuns& runs : runs_) runs.sweep();
}

size_t LaneLayout::clear() {
  size_t samples = 0;
  for (SeriesRuns& runs : runs_) samples += runs.clear();
  return samples;
}

}  // namespace alloy::prometheus::remote_write
