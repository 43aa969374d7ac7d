// The common part of all discovery components. A discoverer searches for targets until it is asked
// to stop, and reports them in groups. The component exports all groups as one list, one second
// after the first change. After any failure, the last targets stay.
//
// To write one, define its arguments and
//
//   Result<std::unique_ptr<Discoverer>> make(Arguments arguments, const DiscoveryContext& context);
//
// and name both in its ComponentType: discovery_type<Arguments, make>("discovery.x", "Finds y.").
// RefreshDiscoverer (refresh.h) is the base class for discoverers that search at an interval.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>

#include "base/mutex.h"
#include "component/component.h"
#include "components/discovery/shared/summary.h"
#include "components/shared/target_groups.h"

namespace alloy::discovery {

struct Exports {
  TargetList targets;

  static constexpr auto schema() {
    return fields(required<&Exports::targets>("targets", "The targets that were discovered."));
  }
};

// Takes what a discoverer finds. From any thread.
class TargetSink {
 public:
  // Groups that are new, have changed or (without targets) gone.
  void update(std::vector<TargetGroup> groups);
  // Replaces all target groups of this discoverer.
  void replace(std::vector<TargetGroup> groups);
  // Reports the result of the last attempt. The targets stay unchanged.
  void report(Result<> result);
  // This discoverer's targets may be short-lived, so a change after a quiet time doesn't wait.
  void publish_promptly() { is_prompt_ = true; }

  // The remaining functions are for the component. begin() announces a new discoverer, whose first
  // groups replace those of the previous one.
  void begin();
  Event& changed() { return changed_; }
  bool is_prompt() const { return is_prompt_; }
  // Asks for the first complete list to be published at once, since no change can follow soon.
  void hasten() {
    MutexLock lock(mutex_);
    is_hasty_ = true;
  }
  // Returns whether there has been a first list since the last call.
  bool take_first_list() {
    MutexLock lock(mutex_);
    return std::exchange(has_first_list_, false);
  }
  std::vector<Target> list() const;
  std::set<std::string> sources() const;
  std::optional<Error> problem() const;

 private:
  mutable Mutex mutex_;
  TargetGroups groups_ GUARDED_BY(mutex_);
  bool is_beginning_ GUARDED_BY(mutex_) = true;
  bool is_hasty_ GUARDED_BY(mutex_) = false;
  bool has_first_list_ GUARDED_BY(mutex_) = false;
  std::optional<Error> problem_ GUARDED_BY(mutex_);
  std::atomic<bool> is_prompt_ = false;
  Event changed_;
};

class Discoverer {
 public:
  virtual ~Discoverer() = default;
  // The sink and the discoverer must outlive the call.
  virtual Task<> run(TargetSink& sink, StopToken stop) = 0;
};

// The environment of a discoverer. Everything in it lives as long as the component.
struct DiscoveryContext {
  Executor& executor;
  AnyExecutor strand;  // run() is called on this strand.
  Clock& clock;
  MetricRegistry& metrics;
  const Services& services;
  Logger logger;
  std::string user_agent;  // The User-Agent header, such as "Prometheus/v1.18.0".
  Summaries& summaries;
  std::string data_path;  // The folder may not exist yet.
};

// Runs one discoverer after the other, as arguments change, and publishes what they find.
class DiscoveryRunner {
 public:
  DiscoveryRunner(const Options& options, std::function<void(TargetList)> publish,
                  std::function<void(std::string)> set_health);

  const DiscoveryContext& context() const { return context_; }
  // Replaces the discoverer. Call it on the component's strand.
  void set(std::unique_ptr<Discoverer> discoverer);
  Task<> run(StopToken stop);

 private:
  Task<> publish_changes(StopToken stop);
  void show(const TargetList& targets) const;

  Summaries summaries_;
  DiscoveryContext context_;
  std::string global_id_;
  std::function<void(TargetList)> publish_;
  std::function<void(std::string)> set_health_;
  TargetSink sink_;
  std::unique_ptr<Discoverer> next_;
  Event has_next_;
  StopSource current_stop_;
};

template <class Arguments, auto make>
class DiscoveryComponent final : public ComponentWith<Arguments, Exports> {
 public:
  explicit DiscoveryComponent(Options options)
      : ComponentWith<Arguments, Exports>(std::move(options)),
        runner_(
            this->options(),
            [this](TargetList targets) { this->set_exports({.targets = std::move(targets)}); },
            [this](std::string message) { this->report_healthy(std::move(message)); }) {}

  Result<> update(Arguments arguments) override {
    TRY(auto discoverer, make(std::move(arguments), runner_.context()));
    runner_.set(std::move(discoverer));
    return {};
  }
  Task<> run(StopToken stop) override { return runner_.run(std::move(stop)); }

 private:
  DiscoveryRunner runner_;
};

template <class Arguments, auto make>
constexpr ComponentType discovery_type(std::string_view name, std::string_view doc) {
  return {.name = name,
          .doc = doc,
          .supports_live_debugging = true,
          .arguments = &schema_of<Arguments>,
          .exports = &schema_of<Exports>,
          .create = create<DiscoveryComponent<Arguments, make>>};
}

}  // namespace alloy::discovery
