// The common part of the writers for all signals: their endpoints, and the outboxes that endpoints
// with equal settings share. The endpoints are the outputs of a DurableQueue.
//
// A writer defines its kind of endpoint (derived from RunningEndpoint) and implements the
// differences (EndpointSetOwner).
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "component/dry_run.h"
#include "components/shared/cache_sweeps.h"
#include "components/shared/outgoing/endpoint_identity.h"
#include "components/shared/outgoing/http_destination.h"
#include "components/shared/outgoing/writer_input.h"

namespace alloy {
struct LogBatch;
}

namespace alloy::outgoing {

// A running endpoint. Its `Plan` holds its arguments: an `identity`, a `destination` without an
// observer, and `settings` that decide which endpoints can share its outbox of open requests.
template <class PlanType, class Batch, class OutboxType>
struct RunningEndpoint {
  using Plan = PlanType;
  using Outbox = OutboxType;
  using Input = WriterInput<Batch, Outbox>;

  static constexpr bool takes_lines = std::same_as<Batch, LogBatch>;

  Plan plan;
  std::string key;  // The name of the endpoint's readers in the queue's logs.
  std::shared_ptr<Sender> sender;
  std::shared_ptr<Outbox> outbox;
};

// Returns the number of plans with the name and URL of `identity`, for its field `copy`.
template <class Plan>
size_t count_copies(const std::vector<Plan>& plans, const EndpointIdentity& identity) {
  return static_cast<size_t>(std::ranges::count_if(plans, [&](const Plan& plan) {
    return plan.identity.destination.name == identity.destination.name &&
           plan.identity.url == identity.url;
  }));
}

// The EndpointSet calls these functions from its update() or run().
template <class Endpoint>
class EndpointSetOwner {
 public:
  using Plan = typename Endpoint::Plan;
  using Outbox = typename Endpoint::Outbox;

  virtual ~EndpointSetOwner() = default;
  virtual Logger logger_of(const Plan& plan) const = 0;
  virtual std::shared_ptr<Outbox> make_outbox(const Plan& plan,
                                              std::shared_ptr<queue::Log> log) = 0;
  // Creates the metrics and the observer of an endpoint that has got a new plan and its outbox.
  virtual void observe(Endpoint& endpoint) = 0;
  // Announces which endpoints send the data of the outbox. No batch is written during the call.
  virtual void share(Outbox&, const std::vector<Endpoint*>&) {}
  // The set calls this every few seconds.
  virtual void housekeep() {}
  // Counts the backlog of a removed endpoint. Only this function may be called on any thread.
  virtual void count_abandoned(const queue::Counts& counts) = 0;
};

template <class Endpoint>
class EndpointSet {
 public:
  using Plan = typename Endpoint::Plan;
  using Outbox = typename Endpoint::Outbox;
  using Endpoints = std::vector<std::unique_ptr<Endpoint>>;

  // The owner, the input and the options outlive the set, which closes the input when it ends.
  EndpointSet(EndpointSetOwner<Endpoint>& owner, typename Endpoint::Input& input,
              const Options& component, AnyExecutor executor, queue::FinishBatch finish)
      : owner_(owner),
        component_(component),
        input_(input),
        place_{.component = component.data_path, .inner = "queue"},
        executor_(std::move(executor)),
        queue_({.context = QueueContext::of(component, executor_),
                .finish = std::move(finish),
                .flush =
                    Endpoint::takes_lines ? std::function<void()>([this] { seal_all(); }) : nullptr,
                .count_removed = [this](const auto& counts) { owner_.count_abandoned(counts); },
                .settle = [this](Settling step) { settle(step); }}) {
    input_.set_queue(queue_, [this] {
      wants_separation_ = true;
      changed_.notify();
    });
  }
  ~EndpointSet() { input_.close(); }
  EndpointSet(const EndpointSet&) = delete;
  EndpointSet& operator=(const EndpointSet&) = delete;

  const std::shared_ptr<QueueStore>& store() const { return queue_.store(); }

  // Replaces the endpoints with those that the plans describe.
  enum class Sharing : unsigned char { by_settings, none };
  Result<> update(std::vector<Plan> plans, Sharing sharing = Sharing::by_settings) {
    TRY(DryRun::check_folder_of_original(component_, place_.inner));
    SerialLock lock(changing_);
    const bool is_first = store() == nullptr;
    TRY(queue_.open(place_));
    std::vector<DurableQueue::Output> outputs;
    for (const Plan& plan : plans) {
      outputs.push_back({.identity = {plan.identity.destination},
                         .released_keys = {plan.identity.released_key()},
                         .encoding = plan.settings.hash(),
                         .logger = owner_.logger_of(plan),
                         .may_part = !plan.identity.has_outside_credentials});
      if (sharing == Sharing::none) outputs.back().encoding ^= number_of(plan.identity.destination);
      // A reload fails if the new log can't be created on disk. The first load falls back to
      // memory.
      if (!is_first) TRY(store()->prepare(outputs.back().encoding));
    }
    lock.unlock();
    queue_.announce_outputs(outputs);
    lock.lock();
    input_.change_outboxes([&](const auto& present) { return replace(present, outputs, plans); });
    for (const auto& endpoint : endpoints_)
      endpoint->sender->set_destination(endpoint->plan.destination);
    queue_.start_senders();
    changed_.notify();
    return {};
  }
  const Endpoints& endpoints() const { return endpoints_; }

  // Runs the senders and outboxes until asked to stop. It then keeps sending for at most
  // drain_time, and leaves the remaining data for the next run.
  Task<> run(StopToken stop) {
    TaskGroup tasks(executor_);
    {
      const SerialLock lock(changing_);
      queue_.begin_run();
    }
    queue_.start_senders();
    run_outboxes(tasks);
    auto sweeps = sweep_when_tight(component_, [&] {
      if constexpr (requires { &Outbox::give_back; })
        for (const auto& outbox : input_.outboxes()) outbox->give_back();
    });
    while (!stop.stop_requested()) {
      if (co_await changed_.wait(stop, tidy_interval) == Wake::elapsed) {
        queue_.tidy();
        owner_.housekeep();
        const SerialLock lock(changing_);
        queue_.finish_moves();
      }
      if (wants_separation_.exchange(false)) separate();
      run_outboxes(tasks);
    }
    sweeps.reset();
    seal_all();
    settle(Settling::take_over_backlogs);
    co_await queue_.end_run(drain_time_);
    {
      const SerialLock lock(changing_);
      queue_.end_partings(DurableQueue::Partings::all);
    }
    for (RunningOutbox& running : std::exchange(running_, {})) running.stop.request_stop();
    co_await tasks.join();
    // The folder may get another owner now, so nothing more is written to it.
    const Outboxes last = input_.outboxes();
    input_.close();
    for (const auto& outbox : last) outbox->seal();
    queue_.release_folder();
  }
  void set_age_max(std::optional<Duration> age_max) { queue_.set_age_max(age_max); }
  void set_drain_time(Duration duration) { drain_time_ = duration; }

 private:
  using Outboxes = typename Endpoint::Input::Outboxes;
  struct RunningOutbox {
    std::shared_ptr<Outbox> outbox;
    StopSource stop;
  };

  // No batch is written during this call, so each batch goes to either the old or the new
  // endpoints.
  Outboxes replace(const Outboxes& present, const std::vector<DurableQueue::Output>& outputs,
                   std::vector<Plan>& plans) {
    for (const auto& outbox : present) outbox->seal();
    const std::vector<DurableQueue::Outlet> outlets = queue_.set_outputs(outputs);
    const std::vector<std::shared_ptr<queue::Log>> logs = queue_.open_logs();
    Endpoints former = std::exchange(endpoints_, {});
    std::map<std::shared_ptr<queue::Log>, std::vector<Endpoint*>> groups;
    for (size_t i = 0; i < plans.size(); ++i) {
      const auto same = std::ranges::find_if(
          former, [&](const auto& each) { return each && each->sender == outlets[i].sender; });
      endpoints_.push_back(same != former.end() ? std::move(*same) : std::make_unique<Endpoint>());
      Endpoint& endpoint = *endpoints_.back();
      endpoint.key = outlets[i].key;
      endpoint.sender = outlets[i].sender;
      endpoint.plan = std::move(plans[i]);
      groups[logs[i]].push_back(&endpoint);
    }
    Outboxes chosen;
    for (const auto& [log, group] : groups) {
      const auto same =
          std::ranges::find(present, log, [](const auto& each) { return each->log(); });
      chosen.push_back(same != present.end() ? *same
                                             : owner_.make_outbox(group.front()->plan, log));
      for (Endpoint* endpoint : group) {
        endpoint->outbox = chosen.back();
        owner_.observe(*endpoint);
      }
      owner_.share(*chosen.back(), group);
    }
    // Upstream components must know of new destinations before the first batch can reach them.
    OutputIdentity destinations;
    for (const DurableQueue::Output& output : outputs) destinations.push_back(output.identity[0]);
    std::vector<const Outbox*> outboxes;
    for (const auto& endpoint : endpoints_) outboxes.push_back(endpoint->outbox.get());
    auto* const stored = component_.services.find<StoredData>();
    if (input_.set_destinations(destinations, std::move(outboxes)) && stored != nullptr)
      stored->note_new_destinations();
    return chosen;
  }

  // Gives each destination its own log until the next update, since a batch is only for some of
  // them.
  void separate() {
    std::vector<Plan> plans;
    for (const auto& endpoint : endpoints_) {
      // The destination is copied, since the sender still uses the old one and its observer.
      plans.emplace_back(endpoint->plan).destination =
          std::make_shared<Destination>(*endpoint->plan.destination);
    }
    if (const auto updated = update(std::move(plans), Sharing::none); !updated)
      component_.logger.warn("can't give each endpoint its own queue", {{"err", updated.error()}});
  }

  void run_outboxes(TaskGroup& tasks) {
    const auto present = input_.outboxes();
    std::erase_if(running_, [&](RunningOutbox& running) {
      if (std::ranges::find(present, running.outbox) != present.end()) return false;
      running.stop.request_stop();
      return true;
    });
    for (const auto& outbox : present) {
      if (std::ranges::find(running_, outbox, &RunningOutbox::outbox) != running_.end()) continue;
      RunningOutbox running{.outbox = outbox};
      tasks.spawn(Outbox::run(outbox, running.stop.get_token()));
      running_.push_back(std::move(running));
    }
  }

  void settle(Settling step) {
    const SerialLock lock(changing_);
    queue_.settle(step);
  }

  void seal_all() {
    for (const auto& outbox : input_.outboxes()) outbox->seal();
  }

  static constexpr Duration tidy_interval = 5s;

  EndpointSetOwner<Endpoint>& owner_;
  const Options& component_;
  typename Endpoint::Input& input_;
  const QueuePlace place_;
  const AnyExecutor executor_;
  Endpoints endpoints_;
  std::vector<RunningOutbox> running_;
  Duration drain_time_ = Sender::drain_time_default;
  Event changed_;
  std::atomic<bool> wants_separation_ = false;
  SerialMutex changing_;  // Held while the outputs of the queue change.
  DurableQueue queue_;    // The queue is destroyed first, because it uses the other members.
};

}  // namespace alloy::outgoing
