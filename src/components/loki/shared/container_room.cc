#include "components/loki/shared/container_room.h"

#include <fmt/format.h>

namespace alloy::loki {
namespace {

// Each new reader costs the server a few requests, so only a part of them changes at a time.
constexpr Duration turn_interval = 10s;
constexpr size_t intervals_per_turn = 8;

}  // namespace

Task<bool> ContainerRoom::await_pass(Event* changed, StopToken stop) {
  const Duration pause = waiting_.empty() ? Duration::max() : TargetRoom::pass_pause;
  Wake wake = Wake::elapsed;
  do {
    wake = co_await changed->wait(stop, pause);
    if (room_.is_worth_a_pass(present_)) break;
    // Receivers that have taken a batch that others refuse would get it again from the next reader.
    if (!waiting_.empty() && clock_.steady() >= next_turn_ && !forwarder_.is_held_up()) end_turns();
  } while (wake == Wake::elapsed && giving_way_.empty());
  co_return wake != Wake::stopped;
}

void ContainerRoom::end_turns() {
  next_turn_ = clock_.steady() + turn_interval;
  const size_t part = (reading_.size() + intervals_per_turn - 1) / intervals_per_turn;
  for (size_t i = 0; i < std::min(part, waiting_.size()); ++i) giving_way_.insert(reading_[i].id);
}

std::multimap<std::string, SteadyTime> ContainerRoom::admit(
    std::multiset<std::string> unread, size_t present,
    const std::function<bool(const std::string& container)>& is_read) {
  const SteadyTime now = clock_.steady();
  if (waiting_.empty()) next_turn_ = now + turn_interval;
  // A reader that hasn't given way is about to end anyway, or is another node's now.
  const std::set<std::string> had_to_end = std::exchange(giving_way_, {});
  std::vector<Container> line;
  size_t gone = 0;
  for (Container& container : std::exchange(waiting_, {})) {
    if (unread.extract(container.id))
      line.push_back(std::move(container));
    else if (!is_read(container.id))
      ++gone;
  }
  for (Container& container : std::exchange(reading_, {})) {
    if (unread.extract(container.id))
      line.push_back(std::move(container));
    else if (is_read(container.id) && !had_to_end.contains(container.id))
      reading_.push_back(std::move(container));
  }
  for (const std::string& id : unread) line.push_back({id, now});

  room_.keep_places(present_);
  room_.begin(present);
  std::multimap<std::string, SteadyTime> admitted;
  for (Container& container : line) {
    const bool fits = room_.admit();
    if (fits) admitted.emplace(container.id, container.wanted_since);
    (fits ? reading_ : waiting_).push_back(std::move(container));
  }
  present_ = present + admitted.size();
  report(gone);
  return admitted;
}

void ContainerRoom::report(size_t gone) {
  for (size_t i = 0; i < gone; ++i) reports_.count_gap();
  if (gone > 0)
    logger_.warn("containers have gone while they waited for memory", {{"count", gone}});
  const size_t count = waiting_.size();
  if (count == reported_) return;
  const std::string problem =
      count == 0 ? "" : fmt::format("{} containers wait, because memory is short", count);
  if (reported_.exchange(count) == 0) logger_.warn(problem);
  reports_.set_problem(problem);
}

}  // namespace alloy::loki
