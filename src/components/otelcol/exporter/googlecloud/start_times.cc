#include "components/otelcol/exporter/googlecloud/start_times.h"

#include <algorithm>
#include <utility>

namespace alloy::otelcol::exporter_googlecloud {
namespace {

constexpr uint64_t millisecond = 1'000'000;
constexpr size_t first_exponential_bucket = 3;

bool have_same_layout(const CumulativePoint& left, const CumulativePoint& right) {
  if (left.exponential && right.exponential)
    return left.exponential->scale == right.exponential->scale;
  return !left.exponential && !right.exponential && left.numbers.size() == right.numbers.size();
}

// Returns the base point's value that corresponds to the point's value at `index`.
double base_number(const CumulativePoint& base, const CumulativePoint& point, size_t index) {
  if (!point.exponential || index < first_exponential_bucket) return base.numbers[index];
  const int64_t place =
      static_cast<int64_t>(index) + point.exponential->offset - base.exponential->offset;
  const bool is_there = std::cmp_greater_equal(place, first_exponential_bucket) &&
                        std::cmp_less(place, base.numbers.size());
  return is_there ? base.numbers[static_cast<size_t>(place)] : 0;
}

}  // namespace

Result<std::optional<CumulativePoint>> StartTimes::settle(const std::string& series,
                                                          CumulativePoint point) {
  if (point.start != 0 && point.start < point.time) return point;
  const MutexLock lock(mutex_);
  const SteadyTime now = clock_.steady();
  forget_idle(now);
  const auto [found, is_new] = series_.try_emplace(otlp::Digest().add(series));
  Series& known = found->second;
  // The vectors keep the capacity of their largest point.
  const size_t bytes =
      std::max(known.bytes, sizeof *found + 3 * sizeof(double) * point.numbers.size());
  if (bytes - known.bytes > bytes_max_ - bytes_) {
    if (is_new) series_.erase(found);
    return fail("too many counters lack a start time", ErrorKind::full);
  }
  bytes_ += bytes - known.bytes;
  known.bytes = bytes;
  known.seen = now;
  // One point from a wrong clock mustn't make all later ones late.
  const auto plausible_max = static_cast<uint64_t>((clock_.wall() + 1h).time_since_epoch() / 1ns);
  if (is_new || (known.last.time > plausible_max && point.time <= plausible_max))
    known.former_base = known.base = known.last = point;
  if (point.time > known.last.time) {
    if (!have_same_layout(point, known.base)) {
      // A point with another bucket layout can't be compared, so it becomes the new base.
      known.former_base = std::exchange(known.base, point);
    } else if (point.numbers.front() < known.last.numbers.front()) {
      // The counter was reset at some time since the last point. Google demands that the new
      // interval begins at least a millisecond after the end of the former one.
      known.former_base = std::exchange(known.base, point);
      known.base.time = point.time - std::min(millisecond, point.time - known.last.time);
      std::ranges::fill(known.base.numbers, 0);
    }
    known.last = point;
  }
  const CumulativePoint& base = point.time > known.base.time ? known.base : known.former_base;
  if (point.time <= base.time || !have_same_layout(point, base)) return std::nullopt;
  point.start = base.time;
  for (size_t i = 0; i < point.numbers.size(); ++i) point.numbers[i] -= base_number(base, point, i);
  return point;
}

void StartTimes::forget_idle(SteadyTime now) {
  if (now < looked_at_ + idle_max) return;
  looked_at_ = now;
  std::erase_if(series_, [now](const auto& entry) { return entry.second.seen + idle_max < now; });
  bytes_ = 0;
  for (const auto& [key, known] : series_) bytes_ += known.bytes;
}

}  // namespace alloy::otelcol::exporter_googlecloud
