#include "services/cluster/offer_exchange.h"

#include <algorithm>

namespace alloy {
namespace {

// This call id can't collide with the id of a component.
constexpr const char* offer_notice_call = "offers/all";
// Older releases, which don't announce their components, receive offers under this call id.
constexpr const char* singleton_notice_call = "singletons/groups";
// These calls probe nodes with older releases. A node that answers the first call also knows the
// second, but only answers that if it runs singletons.
constexpr const char* knows_singletons_call = "singletons/known";
constexpr const char* has_singletons_call = "singletons";
constexpr Duration singleton_round_interval = 500ms;
// Notices are repeated, since a node may have been restarted unnoticed.
constexpr Duration notice_interval_min = 30s;
constexpr Duration notice_interval_per_node = 300ms;
constexpr ptrdiff_t notices_under_way_max = 32;

Result<> take_nothing(std::string_view) { return {}; }

}  // namespace

OfferExchange::OfferExchange(Options options)
    : options_(std::move(options)),
      taking_(options_.calls.serve(offer_notice_call,
                                   [this](std::string_view message) { return take(message); })),
      taking_older_(options_.calls.serve(
          singleton_notice_call, [this](std::string_view message) { return take(message); })),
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

// Until the others know of a change, work is done twice or not at all, so they are told at once.
Cluster::Subscription OfferExchange::offer(uint64_t component, std::string_view description) {
  const auto newest = [this, component]() -> std::optional<std::string> {
    mutex_.assume_held();
    const auto [first, end] = components_.equal_range(component);
    return first != end ? std::optional(std::prev(end)->second) : std::nullopt;
  };
  const auto note_if_changed = [this, newest](const std::optional<std::string>& before) {
    mutex_.assume_held();
    if (newest() != before && !std::exchange(has_own_changed_, true)) news_.notify();
  };
  const MutexLock lock(mutex_);
  const auto former = newest();
  const auto entry = components_.emplace(component, description);
  note_if_changed(former);
  return Cluster::Subscription([this, entry, newest, note_if_changed] {
    const MutexLock relock(mutex_);
    const auto before = newest();
    components_.erase(entry);
    note_if_changed(before);
  });
}

Task<> OfferExchange::run(StopToken stop) {
  TaskGroup telling(options_.strand, TaskGroup::Strands::shared);
  while (co_await news_.wait(stop, singleton_round_interval) != Wake::stopped) {
    for (cluster::Peer& peer : take_due()) telling.spawn(tell(std::move(peer)));
    publish();
  }
  co_await telling.join();
}

Result<> OfferExchange::take(std::string_view message) {
  TRY(cluster::OfferNotice notice, cluster::OfferNotice::decode(message));
  const MutexLock lock(mutex_);
  news_.notify();
  const auto sender = contacts_.find(notice.node);
  if (sender == contacts_.end()) return fail("the sender isn't known here yet");
  using Offer = cluster::Offers::Offer;
  const auto share = [this]<class T>(std::shared_ptr<const T> Offer::* part, T value) {
    mutex_.assume_held();
    for (const auto& [name, other] : contacts_) {
      if (other.offer && *other.offer.*part && *(*other.offer.*part) == value)
        return *other.offer.*part;
    }
    return std::make_shared<const T>(std::move(value));
  };
  Offer offer;
  if (!notice.groups.empty()) offer.groups = share(&Offer::groups, std::move(notice.groups));
  if (notice.components)
    offer.components = share(&Offer::components, *std::move(notice.components));
  Contact& contact = sender->second;
  // A node that announces no components doesn't repeat its notice, so it answers each one it gets.
  const bool is_new = std::exchange(contact.process, notice.process) != notice.process;
  const bool has_any = offer.groups || (offer.components && !offer.components->empty());
  if (has_any && (is_new || !has_offers())) contact.due = SteadyTime();
  contact.offer = std::move(offer);
  return {};
}

void OfferExchange::follow_peers() {
  const bool has_changed = std::exchange(has_own_changed_, false);
  auto before = std::exchange(contacts_, {});
  for (cluster::Peer& peer : options_.others()) {
    const bool is_known = contacts_.insert(before.extract(peer.name)).inserted;
    Contact& contact = contacts_[peer.name];
    if (has_changed || (has_offers() && (!is_known || contact.peer.role != peer.role)))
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

cluster::ComponentOffers OfferExchange::own_components() const {
  cluster::ComponentOffers components;
  for (const auto& [key, description] : components_) components[key] = description;
  return components;
}

cluster::OfferNotice OfferExchange::own_notice() {
  cluster::OfferNotice notice{.node = options_.name, .process = options_.process};
  const MutexLock lock(mutex_);
  for (const auto& [group, offers] : own_) notice.groups.insert(group);
  notice.components = own_components();
  return notice;
}

Task<> OfferExchange::tell(cluster::Peer peer) {
  note_answer(peer.name, co_await call(peer.address));
  news_.notify();
}

// A node that accepts our announcement sends its own in return.
auto OfferExchange::call(cluster::Address to) -> Task<Result<Answer>> {
  cluster::OfferNotice notice = own_notice();
  CO_TRY(const bool takes_all,
         co_await options_.calls.offer(to, offer_notice_call, notice.encode()));
  if (takes_all) co_return Answer{.is_older = false};
  notice.components.reset();
  CO_TRY(const bool takes,
         co_await options_.calls.offer(to, singleton_notice_call, notice.encode()));
  if (takes || notice.groups.empty()) co_return Answer();
  CO_TRY(const bool knows, co_await options_.calls.offer(to, knows_singletons_call, ""));
  if (knows) {
    CO_TRY(const bool has, co_await options_.calls.offer(to, has_singletons_call, ""));
    co_return Answer{.claim = has ? Claim::if_first_with_singletons : Claim::none};
  }
  CO_TRY(const bool is_own_release, co_await options_.is_own_release(to));
  co_return Answer{.claim = is_own_release ? Claim::if_first_on_ring : Claim::none};
}

void OfferExchange::note_answer(const std::string& name, const Result<Answer>& answer) {
  const MutexLock lock(mutex_);
  const auto found = contacts_.find(name);
  if (found == contacts_.end()) return;
  Contact& contact = found->second;
  contact.is_busy = false;
  if (!answer) {
    contact.due = options_.clock.steady() + singleton_round_interval / 2;
  } else if (const std::optional<Claim> claim = answer->claim) {
    contact.offer = {.claim = *claim};
  } else if (answer->is_older && contact.offer) {
    contact.offer->components = nullptr;  // The peer was restarted with an older release.
  }
}

void OfferExchange::publish() {
  cluster::Offers offers;
  {
    const MutexLock lock(mutex_);
    for (const auto& [name, contact] : contacts_)
      if (contact.offer) offers.of_others[name] = *contact.offer;
    if (!offers.of_others.empty()) offers.own = own_components();
  }
  if (offers == *offers_) return;
  offers_ = std::make_shared<const cluster::Offers>(std::move(offers));
  options_.changed();
}

}  // namespace alloy
