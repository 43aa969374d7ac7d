// The common part of the writers for all signals: the running endpoints, each with a sender, and
// the outboxes that endpoints with equal settings share.
//
// A writer defines its kind of endpoint (`Endpoint`, derived from RunningEndpoint) and implements
// the differences (EndpointSetOwner). The set matches endpoints before and after an update,
// assigns queues to readers, and runs everything.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/contains.h"
#include "base/task.h"
#include "component/tentative_host.h"
#include "components/shared/outgoing/outbox_list.h"
#include "components/shared/outgoing/queue_store.h"
#include "components/shared/outgoing/sender.h"

namespace alloy::outgoing {

// An endpoint. Its plan consists of the arguments: an `identity`, a `destination` without an
// observer, and `settings` that decide with which endpoints it can share an outbox.
template <class PlanType, class OutboxType>
struct RunningEndpoint {
  using Plan = PlanType;
  using Outbox = OutboxType;

  Plan plan;
  std::shared_ptr<Sender> sender;
  std::shared_ptr<Outbox> outbox;
  StopSource stop;
  bool is_running = false;
};

// Returns the number of plans that have the same name and URL as this one, which is its `copy`.
template <class Plan>
size_t count_copies(const std::vector<Plan>& plans, const EndpointIdentity& identity) {
  return static_cast<size_t>(std::ranges::count_if(plans, [&](const Plan& plan) {
    return plan.identity.name == identity.name && plan.identity.url == identity.url;
  }));
}

// All of it is called in update() or run() of the set.
template <class Endpoint>
class EndpointSetOwner {
 public:
  using Plan = typename Endpoint::Plan;
  using Outbox = typename Endpoint::Outbox;

  virtual ~EndpointSetOwner() = default;
  // The endpoint, new or with another plan until now, goes on with this one.
  virtual void adopt(Endpoint& endpoint, Plan plan) = 0;
  virtual Logger logger_of(const Plan& plan) const = 0;
  virtual std::shared_ptr<Outbox> make_outbox(const Plan& plan,
                                              std::shared_ptr<queue::Log> log) = 0;
  // These endpoints send what goes into the outbox. No batch is under way.
  virtual void share(Outbox&, const std::vector<Endpoint*>&) {}
  // The endpoint is about to send: its destination gets an observer.
  virtual void observe(Endpoint& endpoint) = 0;
  // Every few seconds.
  virtual void housekeep() {}
  // Counts what waited for an endpoint that is gone.
  virtual void count_abandoned(const queue::Counts& counts) = 0;
};

template <class Endpoint>
class EndpointSet {
 public:
  using Plan = typename Endpoint::Plan;
  using Outbox = typename Endpoint::Outbox;
  using Endpoints = std::vector<std::unique_ptr<Endpoint>>;

  // `outboxes` are those that batches are handed to. The owner outlives the set.
  EndpointSet(EndpointSetOwner<Endpoint>& owner, OutboxList<Outbox>& outboxes,
              const Options& component, AnyExecutor executor)
      : owner_(owner),
        outboxes_(outboxes),
        host_(component.host),
        clock_(component.clock),
        grace_(component.services.find<GracePeriod>()),
        executor_(std::move(executor)),
        outages_(Outages::of(component)) {}

  // Opens the queues the first time; later, only their age changes.
  Result<> open_store(QueueStore::Options options) {
    if (store_) {
      if (options.age_max >= store_->age_max() || !postpones_loss(host_))
        store_->set_age_max(options.age_max);
      return {};
    }
    TRY(store_, QueueStore::open(std::move(options)));
    return {};
  }
  const std::shared_ptr<QueueStore>& store() const { return store_; }

  // These are the endpoints from now on. The store must be open.
  Result<> update(std::vector<Plan> plans) {
    const bool keeps_readers = loses_reader(plans) && postpones_loss(host_);
    if (keeps_readers && !endpoints_.empty()) return prepare_queues(plans);
    Endpoints endpoints = adopt(std::move(plans), keeps_readers ? Others::stay : Others::go);
    const auto assigned = assign_queues(endpoints);
    for (const auto& gone : endpoints_) {
      if (gone) gone->stop.request_stop();
    }
    endpoints_ = std::move(endpoints);
    // Without a queue (the disk failed) an endpoint rests until the next update.
    std::erase_if(endpoints_, [](const auto& endpoint) { return endpoint->outbox == nullptr; });
    for (const auto& endpoint : endpoints_) configure(*endpoint);
    changed_.notify();
    return assigned;
  }
  const Endpoints& endpoints() const { return endpoints_; }

  // Runs senders and outboxes until asked to stop; sends then for at most drain_time what can be
  // sent, and leaves the rest for the next run.
  Task<> run(StopToken stop) {
    TaskGroup tasks(executor_);
    start_new(tasks);
    while (!stop.stop_requested()) {
      if (co_await changed_.wait(stop, tidy_interval) == Wake::elapsed) {
        if (store_) store_->tidy();
        owner_.housekeep();
      }
      start_new(tasks);
    }
    co_await drain();
    for (const auto& endpoint : endpoints_) endpoint->stop.request_stop();
    for (RunningOutbox& running : running_) running.stop.request_stop();
    co_await tasks.join();
    // New data stays for the next run.
    seal_all();
  }
  void set_drain_time(Duration duration) { drain_time_ = duration; }

 private:
  struct RunningOutbox {
    std::shared_ptr<Outbox> outbox;
    StopSource stop;
  };

  // Says what becomes of the readers that no plan takes over.
  enum class Others : unsigned char { stay, go };

  // Tells whether an endpoint with a queue is removed, or gets another name or URL.
  bool loses_reader(const std::vector<Plan>& plans) const {
    std::vector<std::string> readers = store_->reader_keys();
    for (const Plan& plan : plans) std::erase(readers, plan.identity.key());
    return !readers.empty();
  }

  // Does the part of an update that can fail, and leaves the endpoints as they are.
  Result<> prepare_queues(const std::vector<Plan>& plans) {
    for (const Plan& plan : plans) TRY(store_->prepare(plan.settings.hash()));
    return {};
  }

  // Finds for each plan the endpoint it was before, so that it goes on where it is.
  Endpoints adopt(std::vector<Plan> plans, Others others) {
    std::vector<EndpointIdentity> identities;
    std::vector<std::string> keys;
    for (const Plan& plan : plans) {
      identities.push_back(plan.identity);
      keys.push_back(plan.identity.key());
    }
    const std::vector<std::string> readers = store_->reader_keys();
    std::vector<std::string> old_keys = match_identities(identities, readers);
    for (const std::string& reader : readers) {
      if (others == Others::go || contains(old_keys, reader)) continue;
      old_keys.push_back(reader);
      keys.push_back(reader);
    }
    seal_all();
    const queue::Counts abandoned = store_->rename_readers(old_keys, keys);
    if (abandoned != queue::Counts{}) owner_.count_abandoned(abandoned);
    Endpoints endpoints;
    for (size_t i = 0; i < plans.size(); ++i) {
      const auto found = std::ranges::find_if(endpoints_, [&](const auto& endpoint) {
        return endpoint && endpoint->plan.identity.key() == old_keys[i];
      });
      auto endpoint = found != endpoints_.end() ? std::move(*found) : std::make_unique<Endpoint>();
      owner_.adopt(*endpoint, std::move(plans[i]));
      if (!endpoint->sender) {
        endpoint->sender =
            std::make_shared<Sender>(Sender::Options{.clock = clock_,
                                                     .logger = owner_.logger_of(endpoint->plan),
                                                     .executor = executor_,
                                                     .outages = outages_,
                                                     .grace = grace_},
                                     keys[i]);
      }
      endpoint->sender->set_key(keys[i]);
      endpoints.push_back(std::move(endpoint));
    }
    return endpoints;
  }

  // Endpoints of equal settings share an outbox; the batches stop for the time it takes.
  Result<> assign_queues(const Endpoints& endpoints) {
    Result<> result;
    outboxes_.change([&](const auto& present) {
      for (const auto& outbox : present) outbox->seal();
      typename OutboxList<Outbox>::Outboxes chosen;
      std::vector<std::shared_ptr<queue::Log>> logs;
      std::map<uint64_t, std::vector<Endpoint*>> groups;
      for (const auto& endpoint : endpoints) {
        groups[endpoint->plan.settings.hash()].push_back(endpoint.get());
      }
      for (const auto& [settings, group] : groups) {
        std::vector<std::string> keys;
        for (const Endpoint* endpoint : group) keys.push_back(endpoint->plan.identity.key());
        auto log = store_->assign(settings, keys);
        if (!log) {
          result = std::unexpected(std::move(log).error());
          return present;
        }
        const auto same = std::ranges::find(present, *log, [](const auto& o) { return o->log(); });
        auto outbox = same != present.end() ? *same : owner_.make_outbox(group.front()->plan, *log);
        owner_.share(*outbox, group);
        for (Endpoint* endpoint : group) endpoint->outbox = outbox;
        logs.push_back(*std::move(log));
        chosen.push_back(std::move(outbox));
      }
      store_->set_current(std::move(logs));
      return chosen;
    });
    return result;
  }

  void configure(Endpoint& endpoint) {
    owner_.observe(endpoint);
    endpoint.sender->set_destination(endpoint.plan.destination);
    endpoint.sender->set_store(store_);
    endpoint.sender->set_queues(store_->queues_of(endpoint.plan.identity.key()));
  }

  void start_new(TaskGroup& tasks) {
    const auto present = outboxes_.all();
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
    for (const auto& endpoint : endpoints_) {
      if (std::exchange(endpoint->is_running, true)) continue;
      tasks.spawn(Sender::run(endpoint->sender, endpoint->stop.get_token()));
    }
  }

  void seal_all() {
    for (const auto& outbox : outboxes_.all()) outbox->seal();
  }

  Task<> drain() {
    seal_all();
    TaskGroup draining(executor_);
    for (const auto& endpoint : endpoints_)
      draining.spawn(Sender::drain(endpoint->sender, drain_time_));
    co_await draining.join();
  }

  static constexpr Duration tidy_interval = 5s;

  EndpointSetOwner<Endpoint>& owner_;
  OutboxList<Outbox>& outboxes_;
  ComponentHost& host_;
  Clock& clock_;
  const GracePeriod* grace_;
  AnyExecutor executor_;
  std::shared_ptr<QueueStore> store_;
  std::shared_ptr<Outages> outages_;
  Endpoints endpoints_;
  std::vector<RunningOutbox> running_;
  Duration drain_time_ = Sender::drain_time_default;
  Event changed_;
};

}  // namespace alloy::outgoing
