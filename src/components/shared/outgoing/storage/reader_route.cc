#include "components/shared/outgoing/storage/reader_route.h"

#include <algorithm>

#include "component/log_readers.h"
#include "components/shared/outgoing/storage/served_by.h"
#include "components/shared/outgoing/storage/stored_data.h"

namespace alloy::outgoing {

// Idle readers may still use the route from before the last load, and the next load may remove
// their targets.
SourceRoute::SourceRoute(const Services& services)
    : stored_(services.find<StoredData>()), readers_(services.find<LogReaders>()) {
  if (readers_ == nullptr) return;
  // The load of a module must not wait for the end of the load that it is part of.
  subscription_ =
      readers_->before_loads([this] { return !awaits_targets() || stored_->is_loading(); });
}

void SourceRoute::set_receivers(std::vector<LogsReceiverPointer> receivers, PendingTargets* pending,
                                const std::function<void()>& change) {
  if (pending != no_targets && stored_ != nullptr && stored_->is_loading()) *pending = pending_;
  MutexLock lock(mutex_);
  const bool reroutes = !receivers_.empty() && (receivers != receivers_ || change);
  lock.unlock();
  const auto pause = reroutes && readers_ != nullptr ? readers_->pause() : nullptr;
  if (change) change();
  way_.announce_rules({}, receivers);
  route_.set({receivers});
  fanout_.set_receivers(receivers);
  lock.lock();
  receivers_.swap(receivers);
  version_.reset();
  lock.unlock();
  follow();
}

bool SourceRoute::changes_pipeline(const std::string& former_key,
                                   const std::string& next_key) const {
  return stored_ != nullptr && former_key != next_key &&
         stored_->changes_pipeline(destinations_of_reader(former_key),
                                   destinations_of_reader(next_key));
}

// During a load, a backend that moves may look like another pipeline's, so readers only pause then.
bool SourceRoute::replaces(const std::string& former_key) const {
  return route_.replaces(former_key) ||
         (stored_ != nullptr && !stored_->is_loading() && changes_pipeline(former_key, key()));
}

// Targets become pending during a load, so pending_ must be checked after is_loading().
bool SourceRoute::is_undecided() const {
  return stored_ != nullptr && (stored_->is_loading() || pending_.use_count() > 1);
}

// Makes the present route the owner, unless that has to wait for the targets of a reload.
SourceRoute::Followed SourceRoute::follow() {
  // The wait is limited, since reloads of modules may follow each other without a pause.
  constexpr Duration wait_max = 30s;
  const MutexLock lock(mutex_);
  std::optional<uint64_t> version;
  if (stored_ != nullptr && !stored_->is_loading()) version = stored_->destinations_version();
  if (version && version == version_) return {owner_};
  version_.reset();
  std::string present = route_.key();
  RuleDigests rules = this->rules();
  const bool has_lost_rule = !std::ranges::includes(rules, rules_);
  if (is_undecided() && (has_lost_rule || has_replacement({*owner_}, {present}) ||
                         changes_pipeline(*owner_, present))) {
    const SteadyTime now = real_clock().steady();
    if (!waiting_since_) waiting_since_ = now;
    if (now - *waiting_since_ < wait_max)
      return {.owner = owner_, .is_replaced = true, .has_lost_rule = has_lost_rule};
  }
  waiting_since_.reset();
  version_ = version;
  rules_ = std::move(rules);
  if (present != *owner_) owner_ = std::make_shared<std::string>(std::move(present));
  return {owner_};
}

LineOwner SourceRoute::owner() {
  if (readers_ != nullptr && readers_->is_paused()) return nullptr;
  Followed followed = follow();
  return followed.is_replaced ? nullptr : std::move(followed.owner);
}

Result<> SourceRoute::pass(const std::string& owner, const LogBatch& batch) {
  const LogReaders::Passing passing(readers_);
  const LineOwner present = this->owner();
  if (present == nullptr || (*present != owner && has_replacement({owner}, {*present})) ||
      changes_pipeline(owner, *present))
    return fail("the destination is changing", ErrorKind::full);
  return fanout_.receive(batch);
}

// A target leaves before its source follows a new route, so last_owner_ must be read second.
LineOwner ReaderRoute::owner() const {
  LineOwner present = source_.owner();
  const MutexLock lock(mutex_);
  return present && last_owner_ ? last_owner_ : present;
}

Task<Result<LineOwner>> ReaderRoute::await_owner(StopToken stop) const {
  constexpr Duration poll_interval = 50ms;
  LineOwner found = owner();
  for (; !found; found = owner()) {
    co_await sleep_for(poll_interval, stop);
    if (stop.stop_requested())
      co_return fail("the destination has changed meanwhile", ErrorKind::stopped);
  }
  co_return found;
}

void ReaderRoute::leave(Cause cause) {
  // A placeholder owner that matches no route, so every route counts as a replacement.
  static const LineOwner nobody =
      std::make_shared<std::string>(reader_key_of({{.tenant = "~nobody"}}));
  const SourceRoute::Followed followed = source_.follow();
  const MutexLock lock(mutex_);
  if (!last_owner_)
    last_owner_ =
        followed.has_lost_rule && cause == Cause::may_be_unwanted ? nobody : followed.owner;
}

void ReaderRoute::come_back() {
  const MutexLock lock(mutex_);
  last_owner_ = nullptr;
}

std::optional<std::string> ReaderRoute::last_owner() const {
  const MutexLock lock(mutex_);
  return last_owner_ ? std::optional(*last_owner_) : std::nullopt;
}

bool ReaderRoute::is_cut_off() const {
  const std::optional<std::string> last = last_owner();
  const LineOwner present = last ? source_.owner() : nullptr;
  return present && *present != *last && source_.replaces(*last);
}

}  // namespace alloy::outgoing
