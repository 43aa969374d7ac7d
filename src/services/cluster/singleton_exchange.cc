#include "services/cluster/singleton_exchange.h"

#include <algorithm>

namespace alloy {
namespace {

// No component has such an id.
constexpr const char* singleton_notice_call = "singletons/groups";
// An older release answers the first call if it knows of the second, and the second if it has
// singletons.
constexpr const char* knows_singletons_call = "singletons/known";
constexpr const char* has_singletons_call = "singletons";
constexpr Duration singleton_round_interval = 500ms;
// Notices are repeated, since a node may have been restarted unnoticed.
constexpr Duration notice_interval_min = 30s;
constexpr Duration notice_interval_per_node = 300ms;
constexpr ptrdiff_t notices_under_way_max = 32;

Result<> take_nothing(std::string_view) { return {}; }

}  // namespace

SingletonExchange::SingletonExchange(Options options)
    : options_(std::move(options)),
      taking_(options_.calls.serve(singleton_notice_call,
                                   [this](std::string_view message) { return take(message); })),
      knowing_(options_.calls.serve(knows_singletons_call, take_nothing)) {}

Cluster::Subscription SingletonExchange::offer(cluster::SingletonGroup group) {
  const MutexLock lock(mutex_);
  if (own_.empty()) answering_older_ = options_.calls.serve(has_singletons_call, take_nothing);
  const auto entry = own_.try_emplace(std::move(group)).first;
  if (entry->second++ == 0) has_own_changed_ = true;
  return Cluster::Subscription([this, entry] {
    const MutexLock relock(mutex_);
    if (--entry->second > 0) return;
    own_.erase(entry);
    has_own_changed_ = true;
    if (own_.empty()) answering_older_ = {};
  });
}

Task<> SingletonExchange::run(StopToken stop) {
  TaskGroup telling(options_.strand, TaskGroup::Strands::shared);
  while (co_await news_.wait(stop, singleton_round_interval) != Wake::stopped) {
    for (cluster::Peer& peer : take_due()) telling.spawn(tell(std::move(peer)));
    publish();
  }
  co_await telling.join();
}

Result<> SingletonExchange::take(std::string_view message) {
  TRY(cluster::SingletonNotice notice, cluster::SingletonNotice::decode(message));
  const MutexLock lock(mutex_);
  news_.notify();
  const auto sender = contacts_.find(notice.node);
  if (sender == contacts_.end()) return fail("the sender isn't known here yet");
  std::shared_ptr<const cluster::SingletonGroups> groups;
  for (const auto& [name, other] : contacts_) {
    if (!groups && other.offer && other.offer->groups && *other.offer->groups == notice.groups)
      groups = other.offer->groups;
  }
  if (!groups && !notice.groups.empty())
    groups = std::make_shared<const cluster::SingletonGroups>(std::move(notice.groups));
  Contact& contact = sender->second;
  // A node without singletons doesn't repeat its notice by itself, so it answers each one.
  const bool is_new = std::exchange(contact.process, notice.process) != notice.process;
  if (groups && (is_new || own_.empty())) contact.due = SteadyTime();
  contact.offer = {.groups = std::move(groups)};
  return {};
}

void SingletonExchange::follow_peers() {
  const bool has_changed = std::exchange(has_own_changed_, false);
  auto before = std::exchange(contacts_, {});
  for (cluster::Peer& peer : options_.others()) {
    const bool is_known = contacts_.insert(before.extract(peer.name)).inserted;
    Contact& contact = contacts_[peer.name];
    if (has_changed || (!own_.empty() && (!is_known || contact.peer.role != peer.role)))
      contact.due = SteadyTime();
    contact.peer = std::move(peer);
  }
}

std::vector<cluster::Peer> SingletonExchange::take_due() {
  const SteadyTime now = options_.clock.steady();
  const MutexLock lock(mutex_);
  follow_peers();
  const auto busy =
      std::ranges::count_if(contacts_, [](const auto& entry) { return entry.second.is_busy; });
  const Duration interval =
      std::max(notice_interval_min, notice_interval_per_node * std::ssize(contacts_));
  std::vector<cluster::Peer> due;
  for (auto& [name, contact] : contacts_) {
    if (busy + std::ssize(due) >= notices_under_way_max) break;
    if (contact.is_busy || !contact.due || now < *contact.due) continue;
    contact.is_busy = true;
    contact.due = own_.empty() ? std::nullopt : std::optional(now + interval);
    due.push_back(contact.peer);
  }
  return due;
}

std::string SingletonExchange::own_notice() {
  cluster::SingletonNotice notice{.node = options_.name, .process = options_.process};
  const MutexLock lock(mutex_);
  for (const auto& [group, offers] : own_) notice.groups.insert(group);
  return notice.encode();
}

Task<> SingletonExchange::tell(cluster::Peer peer) {
  note_answer(peer.name, co_await call(peer.address));
  news_.notify();
}

// Returns nothing if the node has taken the notice, and so sends its own.
auto SingletonExchange::call(cluster::Address to) -> Task<Result<std::optional<Claim>>> {
  CO_TRY(const bool takes, co_await options_.calls.offer(to, singleton_notice_call, own_notice()));
  if (takes) co_return std::optional<Claim>();
  CO_TRY(const bool knows, co_await options_.calls.offer(to, knows_singletons_call, ""));
  if (knows) {
    CO_TRY(const bool has, co_await options_.calls.offer(to, has_singletons_call, ""));
    co_return std::optional(has ? Claim::if_first_with_singletons : Claim::none);
  }
  CO_TRY(const bool is_own_release, co_await options_.is_own_release(to));
  co_return std::optional(is_own_release ? Claim::if_first_on_ring : Claim::none);
}

void SingletonExchange::note_answer(const std::string& name,
                                    const Result<std::optional<Claim>>& answer) {
  const MutexLock lock(mutex_);
  const auto found = contacts_.find(name);
  if (found == contacts_.end()) return;
  Contact& contact = found->second;
  contact.is_busy = false;
  if (!answer) {
    contact.due = options_.clock.steady() + singleton_round_interval / 2;
  } else if (const std::optional<Claim> claim = *answer) {
    contact.offer = {.claim = *claim};
  }
}

void SingletonExchange::publish() {
  cluster::SingletonOffers offers;
  {
    const MutexLock lock(mutex_);
    for (const auto& [name, contact] : contacts_)
      if (contact.offer) offers.of_others[name] = *contact.offer;
  }
  if (offers.of_others == offers_->of_others) return;
  offers_ = std::make_shared<const cluster::SingletonOffers>(std::move(offers));
  options_.changed();
}

}  // namespace alloy
