#include "services/cluster/load_sharing.h"

#include <algorithm>

#include "cluster/load_report.h"

namespace alloy {
namespace {

// No component has this id, because theirs contain a dot.
constexpr std::string_view placement_call = "placement";
constexpr Duration pending_plan_tick = 200ms;
constexpr Duration coordinator_tick = 1s;
// A new node takes part after this long, even if no plan has reached it.
constexpr Duration first_plan_timeout = 15s;
// Targets with long intervals, or new ones all the time, must not hold up balancing for ever.
constexpr Duration settling_timeout = 2min;
constexpr size_t changes_kept_max = 50;

}  // namespace

LoadSharing::LoadSharing(Options options)
    : options_(std::move(options)), outbound_(options_.strand, options_.outbound) {
  state_.plan = schedule_.current;
  serving_ = options_.inbound.serve(std::string(placement_call),
                                    [this](std::string_view body) { return take(body); });
}

Task<> LoadSharing::run(StopToken stop) {
  TaskGroup sending(options_.strand, TaskGroup::Strands::shared);
  Duration pause{};
  while (co_await wake_.wait(stop, pause) != Wake::stopped) {
    report(sending);
    pause = tick(sending);
  }
  co_await outbound_.close();
  co_await sending.join();
}

Task<Wake> LoadSharing::wait_for_plan(StopToken stop) {
  {
    const MutexLock lock(mutex_);
    if (state_.coordinator.empty()) co_return Wake::notified;
  }
  co_return co_await planned_.wait(std::move(stop), first_plan_timeout);
}

void LoadSharing::set_peers(const std::vector<cluster::Peer>& peers,
                            const std::vector<std::string>& participants) {
  const MutexLock lock(mutex_);
  peers_.clear();
  for (const cluster::Peer& peer : peers) peers_.emplace(peer.name, peer.address);
  for (auto name = ring_nodes_.begin(); name != ring_nodes_.end();)
    name = peers_.contains(*name) ? std::next(name) : ring_nodes_.erase(name);
  note_participants(participants);
  participants_ = participants;
  choose_coordinator();
}

void LoadSharing::choose_coordinator() {
  std::string first;
  for (const std::string& name : participants_)
    if (first.empty() && !ring_nodes_.contains(name)) first = name;
  if (first != state_.coordinator) report_due_ = {};
  // If all participants only use the plain hash ring, there is no plan to wait for.
  if (first.empty() && !participants_.empty()) planned_.notify();
  state_.coordinator = first;
  wake_.notify();
  if (first != options_.name) return coordinator_.reset();
  if (!coordinator_) {
    const auto seed =
        options_.seed + static_cast<uint64_t>(to_unix_milliseconds(options_.clock.wall()));
    coordinator_.emplace(cluster::Coordinator::Options{options_.name, options_.zone_label, seed},
                         options_.clock, schedule_);
  }
  cluster::Coordinator::Roster roster{.peers = {}, .participants = participants_};
  for (const auto& [name, address] : peers_)
    if (!ring_nodes_.contains(name)) roster.peers.push_back(name);
  if (!ring_nodes_.empty()) roster.ring_node = *ring_nodes_.begin();
  coordinator_->set_roster(std::move(roster));
}

cluster::PlanSchedule LoadSharing::schedule() const {
  const MutexLock lock(mutex_);
  return schedule_;
}

Result<> LoadSharing::take(std::string_view body) {
  auto message = cluster::decode_plan_message(body);
  if (!message) {
    options_.rejections->count(cluster::Rejection::malformed);
    return std::unexpected(message.error());
  }
  const MutexLock lock(mutex_);
  // A sender listed as using the hash ring has been restarted, and now shares work by load.
  if (ring_nodes_.erase(message->sender) > 0) choose_coordinator();
  wake_.notify();
  if (message->report) {
    if (!coordinator_) return fail("this node isn't the coordinator");
    coordinator_->on_report(message->sender, *std::move(message->report));
    return {};
  }
  if (message->sender != state_.coordinator || coordinator_)
    return fail("the sender isn't the coordinator");
  Result<> taken;
  if (message->update) taken = schedule_.receive(*message->update, options_.clock.wall());
  // The report tells the coordinator which plan this node has.
  if (!message->update || !taken) report_due_ = {};
  return taken;
}

// Returns the time until the next call.
Duration LoadSharing::tick(TaskGroup& sending) {
  const MutexLock lock(mutex_);
  schedule_.advance(options_.clock.wall());
  if (coordinator_)
    for (auto& letter : coordinator_->tick()) sending.spawn(send_letter(std::move(letter)));
  if (state_.plan != schedule_.current) note_plan();
  if (std::exchange(announced_, schedule_) != schedule_) options_.schedule_changed();
  Duration pause = std::max(report_due_, options_.clock.steady()) - options_.clock.steady();
  if (coordinator_) pause = std::min(pause, coordinator_tick);
  return schedule_.next ? std::min(pause, pending_plan_tick) : pause;
}

cluster::LoadReport LoadSharing::measure() {
  const auto view = options_.cluster.view();
  if (!view->placement) return {};
  std::vector<cluster::TargetCost> costs;
  {
    const MutexLock lock(measures_mutex_);
    for (const Measure& add_costs : measures_) add_costs(*view, costs);
  }
  cluster::Load largest = 0;
  for (const cluster::TargetCost& cost : costs) largest = std::max(largest, cost.load);
  cluster::LoadReport report = make_load_report(std::move(costs), *view->placement, options_.name);
  const MutexLock lock(mutex_);
  state_.own_largest = largest;
  return report;
}

void LoadSharing::report(TaskGroup& sending) {
  const SteadyTime now = options_.clock.steady();
  {
    const MutexLock lock(mutex_);
    if (now < report_due_) return;
    report_due_ = now + cluster::report_interval(peers_.size());
  }
  cluster::LoadReport report = measure();
  const MutexLock lock(mutex_);
  if (report.is_settled || report.plan == 0)
    unsettled_since_.reset();
  else if (!unsettled_since_)
    unsettled_since_ = now;
  if (unsettled_since_ && now >= *unsettled_since_ + settling_timeout) report.is_settled = true;
  report.profile = options_.profile;
  report.latest_plan = schedule_.latest().id;
  state_.own_load = report.load;
  if (coordinator_) return coordinator_->on_report(options_.name, std::move(report));
  if (state_.coordinator.empty()) return;
  sending.spawn(send_report(state_.coordinator,
                            encode(cluster::PlanMessage{options_.name, std::move(report)})));
}

Task<> LoadSharing::send_report(std::string to, std::string body) {
  // A lost report isn't retried: the next one follows, or the coordinator asks for it.
  co_await deliver(std::move(to), std::move(body));
}

Task<> LoadSharing::send_letter(cluster::Coordinator::Letter letter) {
  const bool is_delivered = co_await deliver(letter.to, *letter.body);
  const MutexLock lock(mutex_);
  if (!coordinator_) co_return;
  if (is_delivered)
    coordinator_->on_delivered(letter);
  else
    coordinator_->on_failed(letter);
}

Task<bool> LoadSharing::deliver(std::string to, std::string body) {
  cluster::Address address;
  {
    const MutexLock lock(mutex_);
    const auto peer = peers_.find(to);
    if (peer == peers_.end()) co_return false;
    address = peer->second;
  }
  const auto is_known =
      co_await outbound_.offer(address, std::string(placement_call), std::move(body));
  if (!is_known) {
    options_.logger.debug("failed to send a message about placement",
                          {{"peer", to}, {"err", is_known.error()}});
    co_return false;
  }
  const MutexLock lock(mutex_);
  if (!*is_known && peers_.contains(to) && ring_nodes_.insert(to).second) choose_coordinator();
  co_return *is_known;
}

void LoadSharing::note_plan() {
  const auto before = std::exchange(state_.plan, schedule_.current);
  const cluster::Plan& plan = *state_.plan;
  if (plan.members.contains(options_.name)) planned_.notify();
  if (!plan.ring_node.empty() && before->ring_node.empty())
    options_.logger.warn(
        "targets are placed by the ring, because a node doesn't place them by load",
        {{"peer", plan.ring_node}});
  if (plan.ring_node.empty() && (before->id == 0 || !before->ring_node.empty()))
    options_.logger.info("targets are placed by load");
  for (size_t reason = 0; reason < plan.moved.size(); ++reason)
    state_.moved[reason] += plan.moved[reason];
  for (const cluster::Plan::Move& move : plan.moves)
    note({options_.clock.wall(), std::string(name_of(move.reason)), move.from, move.to, move.load});
}

void LoadSharing::note_participants(const std::vector<std::string>& participants) {
  const cluster::Plan& plan = *schedule_.current;
  if (plan.id == 0) return;
  const WallTime now = options_.clock.wall();
  for (const std::string& name : participants)
    if (!std::ranges::binary_search(participants_, name)) note({now, "join", "", name});
  for (const std::string& name : participants_) {
    if (std::ranges::binary_search(participants, name)) continue;
    const auto member = plan.members.find(name);
    note({now, "leave", name, "", member == plan.members.end() ? 0 : member->second.load});
  }
}

void LoadSharing::note(ClusterLoadState::Change change) {
  state_.changes.push_front(std::move(change));
  if (state_.changes.size() > changes_kept_max) state_.changes.pop_back();
}

Cluster::Subscription LoadSharing::add_measure(Measure measure) {
  const MutexLock lock(measures_mutex_);
  const auto at = measures_.insert(measures_.end(), std::move(measure));
  return Cluster::Subscription([this, at] {
    const MutexLock relock(measures_mutex_);
    measures_.erase(at);
  });
}

ClusterLoadState LoadSharing::state() const {
  const MutexLock lock(mutex_);
  return state_;
}

}  // namespace alloy
