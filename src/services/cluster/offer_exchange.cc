#include "services/cluster/offer_exchange.h"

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
// A load that adds many components mustn't send a notice for each.
constexpr Duration singleton_round_pause = 20ms;
// Notices are repeated, since a node may have been restarted unnoticed.
constexpr Duration notice_interval_min = 30s;
constexpr Duration notice_interval_per_node = 300ms;
constexpr ptrdiff_t notices_under_way_max = 32;

Result<> take_nothing(std::string_view) { return {}; }

}  // namespace

OfferExchange::OfferExchange(Options options)
    : options_(std::move(options)),
      taking_(options_.calls.serve(singleton_notice_call,
                                   [this](std::string_view message) { return take(message); })),
      knowing_(options_.calls.serve(knows_singletons_call, take_nothing)) {}

Cluster::Subscription OfferExchange::offer(cluster::SingletonGroup group) {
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

Task<> OfferExchange::run(StopToken stop) {
  TaskGroup telling(options_.strand, TaskGroup::Strands::shared);
  while (co_await news_.wait(stop, singleton_round_interval) != Wake::stopped) {
    for (cluster::Peer& peer : take_due()) telling.spawn(tell(std::move(peer)));
    publish();
    co_await options_.clock.sleep(singleton_round_pause, stop);
  }
  co_await telling.join();
}

Result<> OfferExchange::take(std::string_view message) {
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
  // A node without offers doesn't repeat its notice by itself, so it answers each one.
  const bool is_new = std::exchange(contact.process, notice.process) != notice.process;
  const bool offers = groups || (notice.holding && !notice.holding->components.empty());
  if (offers && (is_new || !has_offers())) contact.due = SteadyTime();
  contact.offer = {.groups = std::move(groups)};
  if (contact.holding && notice.holding == *contact.holding) return {};
  const bool needed_targets = work_.needs_targets(contact.holding.get());
  contact.holding =
      notice.holding ? std::make_shared<cluster::Holding>(*std::move(notice.holding)) : nullptr;
  if (work_.needs_targets(contact.holding.get()) != needed_targets) contact.due = SteadyTime();
  return {};
}

void OfferExchange::follow_peers() {
  const auto former_components = std::exchange(components_, work_.components());
  const bool has_changed =
      std::exchange(has_own_changed_, false) || former_components != components_;
  const bool has_other_targets = work_.take_news_of_targets();
  auto before = std::exchange(contacts_, {});
  for (cluster::Peer& peer : options_.others()) {
    const bool is_known = contacts_.insert(before.extract(peer.name)).inserted;
    Contact& contact = contacts_[peer.name];
    if (has_changed || (has_offers() && (!is_known || contact.peer.role != peer.role)) ||
        (has_other_targets && work_.needs_targets(contact.holding.get())))
      contact.due = SteadyTime();
    contact.peer = std::move(peer);
  }
}

std::vector<cluster::Peer> OfferExchange::take_due() {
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
    contact.due = has_offers() ? std::optional(now + interval) : std::nullopt;
    due.push_back(contact.peer);
  }
  return due;
}

std::string OfferExchange::own_notice(const std::string& to) {
  cluster::SingletonNotice notice{.node = options_.name, .process = options_.process};
  const MutexLock lock(mutex_);
  for (const auto& [group, offers] : own_) notice.groups.insert(group);
  const auto contact = contacts_.find(to);
  notice.holding =
      work_.own_holding(contact != contacts_.end() ? contact->second.holding.get() : nullptr);
  return notice.encode();
}

Task<> OfferExchange::tell(cluster::Peer peer) {
  note_answer(peer.name, co_await call(peer));
  news_.notify();
}

// Returns nothing if the node has taken the notice, and so sends its own.
auto OfferExchange::call(cluster::Peer peer) -> Task<Result<std::optional<Claim>>> {
  const cluster::Address& to = peer.address;
  CO_TRY(const bool takes,
         co_await options_.calls.offer(to, singleton_notice_call, own_notice(peer.name)));
  if (takes) co_return std::optional<Claim>();
  CO_TRY(const bool knows, co_await options_.calls.offer(to, knows_singletons_call, ""));
  if (knows) {
    CO_TRY(const bool has, co_await options_.calls.offer(to, has_singletons_call, ""));
    co_return std::optional(has ? Claim::if_first_with_singletons : Claim::none);
  }
  CO_TRY(const bool is_own_release, co_await options_.is_own_release(to));
  co_return std::optional(is_own_release ? Claim::if_first_on_ring : Claim::none);
}

void OfferExchange::note_answer(const std::string& name,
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
    contact.holding = nullptr;
  }
}

void OfferExchange::publish() {
  cluster::SingletonOffers offers;
  const auto holdings = std::make_shared<cluster::Holdings>();
  {
    const MutexLock lock(mutex_);
    for (const auto& [name, contact] : contacts_) {
      // Without any singletons, the claim of an older release is nothing to warn of.
      if (contact.offer && (contact.offer->groups || !own_.empty()))
        offers.of_others[name] = *contact.offer;
      if (contact.holding) holdings->emplace(name, contact.holding);
    }
  }
  // While no node lacks a component of this one, what they have moves no target.
  const auto has_list = [](const auto& entry) { return entry.second->targets.has_value(); };
  if (std::ranges::none_of(*holdings, has_list)) holdings->clear();
  if (offers.of_others == offers_->of_others && *holdings == *work_.of_others()) return;
  work_.set_of_others(holdings);
  offers_ = std::make_shared<const cluster::SingletonOffers>(std::move(offers));
  options_.changed();
}

}  // namespace alloy
