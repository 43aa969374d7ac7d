#include "components/prometheus/remote_write/lane_layout.h"

#include <algorithm>

#include "components/shared/outgoing/outbox.h"

namespace alloy::prometheus::remote_write {
namespace {

constexpr uint32_t stretches_per_lane = 8;

}  // namespace

LaneLayout::LaneLayout(size_t lanes, size_t run_size)
    : stretches_(static_cast<uint32_t>(lanes) * stretches_per_lane) {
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

}  // namespace alloy::prometheus::remote_write
