#include "components/prometheus/exporter/kafka/lag.h"

#include <algorithm>

namespace alloy::prometheus::exporter_kafka {

void OffsetHistory::add(const PartitionKey& partition, int64_t newest, WallTime now) {
  auto& [points, seen] = partitions_[partition];
  seen = now;
  // A topic that was created again starts at 0.
  if (!points.empty() && newest < points.back().offset) points.clear();
  if (!points.empty() && newest == points.back().offset) {
    points.back().time = now;  // The partition has no new messages.
    return;
  }
  points.push_back({newest, now});
  if (points.size() > std::max<size_t>(offsets_max_, 2)) points.pop_front();
}

std::optional<Lag> OffsetHistory::lag(const PartitionKey& partition, int64_t committed,
                                      WallTime now) const {
  const auto found = partitions_.find(partition);
  if (found == partitions_.end() || found->second.points.size() < 2) return std::nullopt;
  const auto& points = found->second.points;
  if (committed >= points.back().offset) return Lag{.behind = {}, .kind = LagKind::interpolated};
  const auto next = std::ranges::lower_bound(points, committed, {}, &Point::offset);
  if (next->offset == committed)
    return Lag{.behind = now - next->time, .kind = LagKind::interpolated};
  const bool is_between = next != points.begin();
  // For an offset before the first point, the average rate over all points is extrapolated.
  const Point& low = is_between ? *std::prev(next) : points.front();
  const Point& high = is_between ? *next : points.back();
  const double pace = std::chrono::duration<double>(high.time - low.time).count() /
                      static_cast<double>(high.offset - low.offset);
  const auto written =
      low.time + std::chrono::duration_cast<Duration>(std::chrono::duration<double>(
                     pace * static_cast<double>(committed - low.offset)));
  return Lag{.behind = now - written,
             .kind = is_between ? LagKind::interpolated : LagKind::extrapolated};
}

void OffsetHistory::forget_before(WallTime time) {
  std::erase_if(partitions_, [&](const auto& entry) { return entry.second.seen < time; });
}

}  // namespace alloy::prometheus::exporter_kafka
