#include "components/prometheus/aggregate/cluster/sharing.h"

#include <algorithm>

#include "base/contains.h"
#include "component/singleton_host.h"
#include "components/prometheus/aggregate/cluster/messages.h"
#include "services/cluster/cluster_service.h"

namespace alloy::prometheus::aggregate {
namespace {

constexpr Duration round_interval = 500ms;
// A disconnected node stays silent this long: twice the default interval for rejoining.
constexpr Duration silence_time = 2min;
// Beyond this, the oldest samples are dropped. A counter's next sample makes up for them.
constexpr size_t waiting_bytes_max = 128 << 20;

size_t bytes_of(const std::deque<std::string>& texts) {
  size_t bytes = 0;
  for (const std::string& text : texts) bytes += text.size();
  return bytes;
}

}  // namespace

// Holds the routing of records to nodes for one round of sending.
struct Sharing::Round {
  int64_t now_s = 0;
  size_t excess_bytes = 0;
  const std::string* stand_in = nullptr;
  bool keeps_samples = false;
  std::string own_totals = {};
  std::string own_samples = {};
  Messages staying = {};
  std::map<std::string, Messages> leaving = {};
  std::set<std::string> nodes_with_arrears = {};
};

struct Sharing::Deposit {
  CopyPart head;
  std::map<std::string, std::deque<std::string>> unsent = {};  // Keyed by node name.
};

Sharing::Sharing(const Options& component, Cluster& cluster, ClusterCalls& calls,
                 Aggregator& aggregator)
    : component_(component),
      cluster_(cluster),
      calls_(calls),
      aggregator_(aggregator),
      sent_bytes_(component.metrics.counter("alloy_prometheus_aggregate_cluster_sent_bytes_total",
                                            "Bytes of samples and totals that other nodes took.")),
      dropped_(dropped_counter(component.metrics, "owner_unreachable")),
      awake_(component.clock.wall()) {}

void Sharing::configure(const Arguments& arguments, uint64_t rules_key) {
  stale_after_ = arguments.stale_after;
  watch_interval_ = std::max(arguments.max_delay / 4, round_interval);
  copy_lifetime_ = arguments.interval + silence_time;
  twin_id_ = "prometheus.aggregate/" + std::to_string(rules_key);
  other_rules_.set_own(arguments.rules, now_ms());
  announce_rules();
}

void Sharing::set_mode(Mode mode) {
  if (std::exchange(mode_, mode) == mode) return;
  if (mode == Mode::off) workers_ = {};
  workers_.take_all_for_workers(mode == Mode::singleton);
  aggregator_.set_singleton(mode == Mode::singleton);
  set_owners({});
  follow_cluster();
}

Task<> Sharing::run(StopToken stop) {
  awake_ = component_.clock.wall();
  std::vector<Cluster::Subscription> serving;
  Cluster::Subscription as_twin;
  TaskGroup calling(component_.strand, TaskGroup::Strands::shared);
  while (true) {
    // Other nodes may only give us results while this node serves these calls.
    if (mode_ != Mode::clustered) {
      serving.clear();
    } else if (serving.empty()) {
      const std::string id = component_.global_id();
      serving.push_back(calls_.serve(id, [this](std::string_view text) { return take(text); }));
      serving.push_back(
          calls_.serve(id + std::string(handover_suffix),
                       [this](std::string_view node) { return confirm_handover(node); }));
      serving.push_back(calls_.serve(id + std::string(copy_suffix),
                                     [this](std::string_view text) { return take_copy(text); }));
      serving.push_back(
          calls_.serve(id + std::string(left_copy_suffix),
                       [this](std::string_view text) { return take_left_copy(text); }));
    }
    // The rules may have changed, or another component may have served this id and ended.
    as_twin =
        serving.empty()
            ? Cluster::Subscription()
            : calls_.serve(twin_id_, [this](std::string_view node) { return confirm_twin(node); });
    if (co_await component_.clock.sleep(round_interval, stop) == Wake::stopped) break;
    notice_pause();
    follow_cluster();
    follow_rules(calling);
    if (mode_ == Mode::clustered) ask_members(calling);
    if (mode_ == Mode::clustered) watch_workers(calling);
    distribute(calling);
  }
  leave_copies(calling);
  co_await calling.join();
}

void Sharing::notice_pause() {
  const WallTime now = component_.clock.wall();
  if (now - std::exchange(awake_, now) > pause_max && mode_ != Mode::off && workers_.has_peers())
    return_from_absence();
}

void Sharing::forget_totals() {
  aggregator_.begin_again(node_label_);
  life_ = std::max(life_ + 1, now_ms());
  const MutexLock lock(mutex_);
  copies_.drop_all(now_ms());
}

void Sharing::return_from_absence() {
  component_.logger.warn("this node was paused or cut off, so it gives up its totals");
  forget_totals();
  waiting_.clear();
  if (mode_ == Mode::singleton) held_until_ = component_.clock.steady() + pause_max;
  owners_ = {};
  follow_cluster();
}

void Sharing::follow_cluster() {
  const auto view = cluster_.view();
  if (mode_ != Mode::off) workers_.follow(*view, component_.clock);
  if (workers_.has_peers()) peers_seen_ = component_.clock.steady();
  aggregator_.set_mixed_cluster(workers_.is_mixed());
  aggregator_.set_raw_members(has_raw_members());
  if (mode_ == Mode::off && has_other_members()) aggregator_.set_shared_until(now_ms() + 2000);
  const bool was_held = std::exchange(is_held_, follow_isolation(*view));
  aggregator_.set_held(is_held_);
  aggregator_.set_has_peers(is_replaceable());
  const bool has_changed = mode_ == Mode::clustered &&
                           owners_.follow(workers_.ring(), view->self, component_.clock.steady());
  if (has_changed || was_held != is_held_) set_owners(owners_);
}

// Returns true if this node mustn't send results.
bool Sharing::follow_isolation(const ClusterView& view) {
  const SteadyTime now = component_.clock.steady();
  if (workers_.is_cut_off() != cut_off_since_.has_value()) {
    cut_off_since_ = cut_off_since_ ? std::nullopt : std::optional(now);
    node_label_.clear();
    cut_off_nodes_ = view.ring.names();
    forget_totals();
    owners_ = {};  // Other nodes have owned our results meanwhile, and must hand them over.
    // After a network split, two nodes need a moment to notice that both run the singleton.
    if (mode_ == Mode::singleton && !cut_off_since_) held_until_ = now + Owners::handover_time;
  }
  std::erase_if(cut_off_nodes_, [&](const std::string& name) {
    return !std::ranges::binary_search(view.ring.names(), name);
  });
  // Totals move among the nodes on one side of a network split, so these nodes share one label.
  const std::vector<std::string>& workers = workers_.ring().names();
  const std::string& side = workers.empty() ? view.self : workers.front();
  if (cut_off_since_ && node_label_ != side && now - *cut_off_since_ >= silence_time) {
    component_.logger.warn(
        "the other nodes are still missing, so results get the label alloy_node");
    node_label_ = side;
    forget_totals();
  }
  is_silent_ = cut_off_since_ && node_label_.empty();
  return is_silent_ || now < held_until_ || (mode_ == Mode::clustered && !view.is_ready);
}

Task<bool> Sharing::deposit(std::string state, StopToken stop) {
  const SteadyTime began = component_.clock.steady();
  const uint64_t adoptions = adoptions_;
  Deposit deposit = divide_state(std::exchange(state, {}));
  for (bool may_be_replaced = false; !deposit.unsent.empty();) {
    const size_t unsent = deposit.unsent.size();
    TaskGroup sending(component_.strand, TaskGroup::Strands::shared);
    for (const auto& [node, parts] : deposit.unsent) sending.spawn(send_copy(node, &deposit));
    co_await sending.join();
    std::erase_if(deposit.unsent, [](const auto& entry) { return entry.second.empty(); });
    // A network split can heal before this side has noticed it, but after the other side has.
    if (may_be_replaced && deposit.unsent.size() < unsent && has_other_members())
      return_from_absence();
    notice_pause();
    if (mode_ != Mode::off) workers_.follow(*cluster_.view(), component_.clock);
    const Duration waited = component_.clock.steady() - began;
    if (waited > round_interval && has_lost_sources()) {
      aggregator_.end_gauge_results(deposit.head.written_ms, {});
      forget_totals();
    }
    if (life_ != deposit.head.life || workers_.is_cut_off() != cut_off_since_.has_value())
      co_return false;
    const std::vector<std::string>& workers = workers_.ring().names();
    // A leaving node needs no copies. The others get its totals, with these results marked as sent.
    const bool leaves = stop.stop_requested() || !contains(workers, deposit.head.owner);
    const bool has_left = mode_ == Mode::clustered && waited < pause_max && leaves;
    cluster::Losses::Names silent;
    cluster::Losses::Names present;
    for (const std::string& node : workers)
      (deposit.unsent.contains(node) ? silent : present).insert(node);
    // The larger side of a network split goes on without this node, however late that is noticed.
    const bool is_smaller = cluster::outweighs(silent, present);
    std::erase_if(deposit.unsent, [&](const auto& entry) {
      return !std::ranges::binary_search(workers, entry.first) || has_left ||
             (!is_smaller && now_ms() >= unsure_until_ms_[entry.first]);
    });
    may_be_replaced = mode_ == Mode::singleton && waited > pause_max && is_smaller;
    if (waited > healthy_wait_max)
      component_.host.set_outage("the results wait for a node that doesn't answer" + last_error_);
    if (!deposit.unsent.empty() && stop.stop_requested()) co_return false;
    if (!deposit.unsent.empty()) co_await component_.clock.sleep(round_interval, stop);
  }
  // Totals that have come back after a long wait may have been continued by other nodes.
  co_return adoptions_ == adoptions || component_.clock.steady() - began <= pause_max;
}

void Sharing::drop_results(size_t samples) {
  dropped_.add(static_cast<double>(samples));
  if (samples > 0) problem_ = "results were dropped, because another node may have taken over";
}

// Each total is copied to the node that would own it without this one.
Sharing::Deposit Sharing::divide_state(std::string_view state) {
  Deposit deposit{{.owner = cluster_.view()->self,
                   .life = life_,
                   .written_ms = now_ms(),
                   .expires_ms = now_ms() + copy_lifetime_ / 1ms}};
  std::map<std::string, Messages> shares;
  if (mode_ == Mode::clustered && !cut_off_since_) {
    if (!heirs_) heirs_ = owners_.without_self();
    const auto divided = read_records(state, [&](const Record& record, std::string_view bytes) {
      if (const std::string* heir = heirs_->other_owner(record.head.owner_key))
        shares[*heir].add(record, marked_as_copy(bytes));
    });
    if (!divided) shares.clear();
  }
  const auto former = std::exchange(unsure_until_ms_, {});
  for (const std::string& node : workers_.ring().names()) {
    if (node == deposit.head.owner) continue;
    // A node that missed a state backup only gets empty ones, or every send would wait for it.
    const auto missed = former.find(node);
    unsure_until_ms_[node] = missed == former.end() ? deposit.head.expires_ms : missed->second;
    if (missed == former.end()) deposit.unsent[node] = shares[node].take();
    if (deposit.unsent[node].empty()) deposit.unsent[node].emplace_back();
  }
  return deposit;
}

// A node that doesn't know the request has no copy that could be out of date.
Task<> Sharing::send_copy(std::string node, Deposit* deposit) {
  CopyPart part = deposit->head;
  for (auto& unsent = deposit->unsent[node]; !unsent.empty(); unsent.pop_front()) {
    part.records = unsent.front();
    part.ring_key = owners_.key();
    const auto sent = co_await calls_.send(node, component_.global_id() + std::string(copy_suffix),
                                           part.encode());
    if (sent) continue;
    if (sent.error().kind() != ErrorKind::not_found) {
      last_error_ = ": " + node + ": " + sent.error().message();
      co_return;
    }
    workers_.ask_again(node);
  }
  unsure_until_ms_.erase(node);
}

std::shared_ptr<const std::vector<uint64_t>> Sharing::followed() const {
  const auto* const host = dynamic_cast<const SingletonHost*>(&component_.host);
  return host != nullptr ? host->followed_singletons() : nullptr;
}

bool Sharing::has_lost_sources() {
  const auto group = mode_ == Mode::singleton ? followed() : nullptr;
  if (!group || cluster_.view()->runs_singletons(*group)) return false;
  follow_cluster();
  return workers_.has_peers();
}

// A singleton stops on this node at the moment when it starts on another.
bool Sharing::is_last_writer() const {
  return !is_held_ && (mode_ == Mode::singleton || !is_replaceable());
}

bool Sharing::leaves_targets_to_strangers() const {
  const auto view = cluster_.view();
  return std::ranges::any_of(view->ring.names(),
                             [&](const auto& name) { return name != view->self; }) &&
         (!workers_.has_peers() || has_raw_members());
}

bool Sharing::is_replaceable() const {
  return mode_ != Mode::off && (has_left_peers_ || workers_.has_peers() || workers_.is_cut_off());
}

std::string Sharing::take_problem() {
  if (is_silent_) {
    problem_ =
        workers_.has_answer(Workers::Answer::runs_twin)
            ? "no results are sent, because other nodes have the same rules under another name"
            : "no results are sent, because the other nodes are missing and may be sending them";
  }
  return std::exchange(problem_, {});
}

Result<> Sharing::take(std::string_view message) {
  if (message.empty()) return {};
  if (is_silent_) return fail("this node is cut off");
  if (waiting_bytes_ > 2 * waiting_bytes_max) return fail("too much waits here", ErrorKind::full);
  TRY(read_records(message, [](const Record&, std::string_view) {}));
  waiting_bytes_ += message.size();
  const MutexLock lock(mutex_);
  received_.emplace_back(message);
  return {};
}

Result<> Sharing::confirm_handover(std::string_view node) {
  const MutexLock lock(mutex_);
  if (!handed_over_.contains(node)) return fail("the totals haven't been handed over yet");
  return {};
}

// Two components with the same rules on one node are intentional, for example for two tenants.
Result<> Sharing::confirm_twin(std::string_view node) {
  const MutexLock lock(mutex_);
  if (node.empty() || lacking_.contains(node)) return {};
  if (handed_over_.contains(node)) doubted_.emplace(node);
  return fail("that node runs this component too");
}

Result<> Sharing::take_copy(std::string_view message) {
  TRY(CopyPart part, CopyPart::decode(message));
  const MutexLock lock(mutex_);
  // Refuse backups from a node with other members, or two nodes that lost contact would both send.
  if (part.ring_key != 0 && part.ring_key != ring_key_) return fail("it knows other members");
  if (part.expires_ms != 0 && !handed_over_.contains(part.owner))
    return fail("the totals haven't been handed over yet");
  copies_.take(std::move(part), now_ms(), received_);
  return {};
}

// Totals are queued for their new owner ahead of the samples that continue them.
void Sharing::set_owners(Owners owners) {
  owners_ = std::move(owners);
  heirs_.reset();
  std::erase_if(failed_nodes_,
                [this](const auto& node) { return !contains(owners_.names(), node); });
  waiting_.push_front(aggregator_.place_groups(
      [owners = owners_, is_held = is_held_](uint64_t key) {
        return !is_held && owners.is_settled(key);
      },
      [this](uint64_t key) { return owners_.other_owner(key) != nullptr; }));
}

void Sharing::distribute(TaskGroup& sending) {
  {
    const MutexLock lock(mutex_);
    // Other nodes continue the totals without this one, so its copies are dropped.
    if (owners_.names().empty()) copies_.drop_all(now_ms());
    copies_.follow(owners_, now_ms(), received_);
    std::erase_if(handed_over_, [this](const std::string& node) {
      return !std::ranges::binary_search(owners_.names(), node);
    });
    std::ranges::move(std::exchange(received_, {}), std::back_inserter(waiting_));
  }
  waiting_.push_back(aggregator_.take_samples_for_others());

  Round round{.now_s = now_ms() / 1000,
              .excess_bytes = std::max(bytes_of(waiting_), waiting_bytes_max) - waiting_bytes_max,
              .stand_in = owners_.includes_self() ? nullptr : stand_in_for("")};
  const auto visit = [&](const Record& record, std::string_view bytes) {
    route(record, bytes, round);
  };
  for (; !waiting_.empty(); waiting_.pop_front())
    if (!read_records(waiting_.front(), visit)) problem_ = "totals are too large to be moved";
  waiting_ = round.staying.take();
  waiting_bytes_ = bytes_of(waiting_);
  if (!round.own_totals.empty()) aggregator_.take_records(round.own_totals);
  // The former owner passes samples on after newer ones have come, so this node sorts them.
  if (std::exchange(has_kept_samples_, round.keeps_samples))
    round.own_samples = with_series_in_order(round.own_samples);
  if (!round.own_samples.empty()) aggregator_.take_records(round.own_samples);

  for (const auto& [node, gets_arrears] : busy_nodes_)
    if (gets_arrears) round.nodes_with_arrears.insert(node);
  std::set<std::string, std::less<>> handed_over;
  for (const std::string& node : owners_.names()) {
    // A node that joins this side of a network split doesn't know the other side, so it must wait.
    if (cut_off_since_ && !std::ranges::binary_search(cut_off_nodes_, node)) continue;
    if (!round.nodes_with_arrears.contains(node)) handed_over.insert(node);
  }
  // A node that has failed only gets records again once it has taken an empty message. If it is
  // dead, they would be stuck in the call until its timeout, and reach the next owner too late.
  for (const std::string& node : failed_nodes_)
    if (!busy_nodes_.contains(node) && round.stand_in == nullptr) round.leaving[node].add({}, "");
  for (auto& [node, messages] : round.leaving) {
    busy_nodes_[node] = round.nodes_with_arrears.contains(node);
    sending.spawn(send(node, messages.take()));
  }
  const MutexLock lock(mutex_);
  handed_over_ = std::move(handed_over);
  ring_key_ = owners_.key();
}

void Sharing::route(const Record& record, std::string_view bytes, Round& round) {
  const std::string* owner = owners_.other_owner(record.head.owner_key);
  if (!owner && (record.progress || (!is_held_ && owners_.is_settled(record.head.owner_key)))) {
    (record.progress ? round.own_totals : round.own_samples) += bytes;
    if (record.progress && !record.progress->is_copy) ++adoptions_;
    return;
  }
  const bool is_sample = !record.progress && !record.inputs.empty();
  const auto waited = (is_sample ? round.now_s - record.inputs.front().reading.arrived_s : 0) * 1s;
  // The owner gets no handover confirmation, so it won't close intervals without these samples.
  if (owner != nullptr && (record.progress || waited > Owners::handover_time))
    round.nodes_with_arrears.insert(*owner);
  // The nodes that we are cut off from may be counting the same samples.
  const bool is_contested =
      is_held_ && (mode_ == Mode::singleton || (cut_off_since_ && waited > Owners::handover_time));
  const bool is_dropped =
      is_sample && (round.excess_bytes > 0 || waited > stale_after_ || is_contested);
  if ((is_dropped || waited > healthy_wait_max) && problem_.empty())
    problem_ = "samples don't reach the nodes that own their results" + last_error_;
  if (is_dropped) {
    round.excess_bytes -= std::min(round.excess_bytes, bytes.size());
    dropped_.add(static_cast<double>(record.inputs.size()));
  } else {
    if (owner == nullptr) round.keeps_samples = true;
    // A node that is leaving the cluster can't wait for a slow owner, so it uses a substitute.
    if (owner != nullptr && round.stand_in != nullptr && is_slow(*owner)) owner = round.stand_in;
    const bool must_wait = owner == nullptr || is_slow(*owner);
    (must_wait ? round.staying : round.leaving[*owner]).add(record, bytes);
  }
}

Task<> Sharing::send(std::string node, std::deque<std::string> messages) {
  for (; !messages.empty(); messages.pop_front()) {
    const auto sent = co_await calls_.send(node, component_.global_id(), messages.front());
    if (!sent) {
      last_error_ = ": " + node + ": " + sent.error().message();
      if (sent.error().kind() == ErrorKind::not_found)
        workers_.note_answer(node, Workers::Answer::lacks_component);
      break;
    }
    sent_bytes_.add(static_cast<double>(messages.front().size()));
  }
  if (messages.empty()) failed_nodes_.erase(node);
  if (!messages.empty() && contains(owners_.names(), node)) failed_nodes_.insert(node);
  for (; !messages.empty(); messages.pop_back()) waiting_.push_front(std::move(messages.back()));
  busy_nodes_.erase(node);
}

}  // namespace alloy::prometheus::aggregate
