#include "runtime/reload/tentative_load.h"

namespace alloy::runtime {

void TentativeLoad::note_failure() {
  Phase applying = Phase::applying;
  if (!is_restoring_) phase_.compare_exchange_strong(applying, Phase::rehearsing);
}

bool TentativeLoad::postpone_stop(Step stop) {
  const MutexLock lock(mutex_);
  if (phase_ == Phase::none) return false;
  rest_.stops.push_back(std::move(stop));
  return true;
}

bool TentativeLoad::postpone_start(Step start) {
  const MutexLock lock(mutex_);
  if (phase_ == Phase::none) return false;
  rest_.starts.push_back(std::move(start));
  return true;
}

void TentativeLoad::add_move(const std::string& global_id, Update move) {
  const MutexLock lock(mutex_);
  if (is_judging()) moves_.insert_or_assign(global_id, std::move(move));
}

bool TentativeLoad::postpone_update(const std::string& global_id, Update update) {
  const MutexLock lock(mutex_);
  if (!is_judging()) return false;
  rest_.updates.insert_or_assign(global_id, std::move(update));
  return true;
}

void TentativeLoad::add_port_wish(PortWish wish) {
  const Node* const key = wish.node.get();
  const MutexLock lock(mutex_);
  if (is_judging()) port_wishes_.insert_or_assign(key, std::move(wish));
}

bool TentativeLoad::has_port_wish(const Node& node) const {
  if (!is_judging()) return false;
  const MutexLock lock(mutex_);
  return port_wishes_.contains(&node);
}

void TentativeLoad::begin_restoring() {
  phase_ = Phase::rehearsing;
  is_restoring_ = true;
}

TentativeLoad::Updates TentativeLoad::take_moves() {
  const MutexLock lock(mutex_);
  return std::exchange(moves_, {});
}

std::vector<TentativeLoad::PortWish> TentativeLoad::port_wishes() const {
  const MutexLock lock(mutex_);
  std::vector<PortWish> wishes;
  wishes.reserve(port_wishes_.size());
  for (const auto& [node, wish] : port_wishes_) wishes.push_back(wish);
  return wishes;
}

TentativeLoad::Rest TentativeLoad::finish() {
  // These may hold the last references to components, which must not end under the lock.
  Updates moves;
  std::map<const Node*, PortWish> wishes;
  const MutexLock lock(mutex_);
  phase_ = Phase::none;
  is_restoring_ = false;
  moves.swap(moves_);
  wishes.swap(port_wishes_);
  return std::exchange(rest_, {});
}

}  // namespace alloy::runtime
