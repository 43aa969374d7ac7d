#include "components/loki/shared/container_room.h"

#include <fmt/format.h>

namespace alloy::loki {

void ContainerRoom::begin(size_t present) {
  room_.keep_places(std::exchange(present_, present));
  room_.begin(present);
  pass_began_ = clock_.steady();
}

std::optional<SteadyTime> ContainerRoom::admit(const std::string& container) {
  if (!room_.admit()) {
    waiting_.try_emplace(container, pass_began_).first->second.last_wanted = pass_began_;
    return std::nullopt;
  }
  ++present_;
  const auto waited = waiting_.extract(container);
  return waited ? waited.mapped().since : pass_began_;
}

void ContainerRoom::end(const std::function<bool(const std::string& container)>& is_read) {
  size_t gone = 0;
  std::erase_if(waiting_, [&](const auto& entry) {
    const auto& [container, waiting] = entry;
    if (waiting.last_wanted == pass_began_) return false;
    if (is_read(container)) return true;
    reports_.count_gap();
    ++gone;
    return true;
  });
  if (gone > 0)
    logger_.warn("containers have gone while they waited for memory", {{"count", gone}});
  const size_t count = room_.waiting();
  if (count == reported_) return;
  const std::string problem =
      count == 0 ? "" : fmt::format("{} containers wait, because memory is short", count);
  if (reported_.exchange(count) == 0) logger_.warn(problem);
  reports_.set_problem(problem);
}

Task<bool> ContainerRoom::await_pass(Event* changed, StopToken stop) {
  const Duration pause = room_.waiting() > 0 ? TargetRoom::pass_pause : Duration::max();
  Wake wake = Wake::elapsed;
  do {
    wake = co_await changed->wait(stop, pause);
  } while (wake == Wake::elapsed && !room_.has_room(present_));
  co_return wake != Wake::stopped;
}

}  // namespace alloy::loki
