#include "components/loki/write/lane_choice.h"

namespace alloy::loki::write {
namespace {

// Up to this many requests may wait briefly in normal operation.
constexpr uint64_t everyday_requests_max = 4;
// A core doesn't fill requests faster than this, so lanes that could send more are of no use.
constexpr Duration fill_time = 4ms;
constexpr Duration assumed_answer_time = 100ms;
// The number of lanes is halved when no request has become full for this long.
constexpr Duration spare_lane_time = 10s;

}  // namespace

void LaneChoice::note_full_request(size_t streams, const Backlog& backlog, SteadyTime now) {
  const auto useful =
      static_cast<size_t>(backlog.answer_time.value_or(assumed_answer_time) / fill_time);
  if (lanes_ <= 2 * useful) needed_at_ = now;
  // More parallel lanes are useless for a single stream, which can't be divided.
  if (streams < 2 || ++full_requests_ < lanes_) return;
  if (backlog.requests <= everyday_requests_max + lanes_) return;
  if (lanes_ >= useful || lanes_ == lanes_max) return;
  lanes_ *= 2;
  full_requests_ = 0;
}

size_t LaneChoice::lanes(SteadyTime now) {
  while (lanes_ > 1 && now - needed_at_ >= spare_lane_time) {
    lanes_ /= 2;
    full_requests_ = 0;
    needed_at_ += spare_lane_time;
  }
  return lanes_;
}

}  // namespace alloy::loki::write
