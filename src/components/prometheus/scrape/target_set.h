// The targets of a component, each scraped when it is due and kept as long as it is there.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <unordered_set>
#include <vector>

#include "base/executor.h"
#include "base/memory/target_room.h"
#include "base/mutex.h"
#include "component/component.h"
#include "components/prometheus/scrape/target_loop.h"
#include "services/cluster/cluster_load.h"
#include "signals/targets.h"

namespace alloy::prometheus::scrape {

class TargetSet final : private ScrapeSource {
 public:
  // `options` are the component's. They and all other arguments must outlive the set.
  TargetSet(SeriesStore& store, MetricsFanout& receivers, ScrapeMetrics& metrics,
            const Options& options);
  ~TargetSet() override;

  // Starts new targets, passes the settings to those that stay, and ends the others. Targets in
  // `moved` continue elsewhere, so they end without staleness markers. `terms` says when each
  // target is scraped; empty means always. Call it on the component's strand.
  void update(const TargetList& targets, std::span<const ClusterTerm> terms,
              const TargetDefaults& defaults, std::shared_ptr<const LoopSettings> settings,
              size_t target_limit, const TargetList& moved);

  // Keeps earlier series from a new tenant: targets that are gone pass nothing on any more, and the
  // others send no markers for their last scrape. Call it on the component's strand.
  void silence_former_series();

  // A callback that runs whenever the target set wakes up. It returns the time of its next call.
  using Look = std::function<SteadyTime()>;
  // Scrapes until it is asked to stop. Call it on the component's strand.
  Task<> run(StopToken stop, Look look = {});
  // Wakes run(), which then calls its `look` callback. Thread-safe.
  void wake() { wake_.notify(); }

  // Tells whether no target is left, including those that are ending. Call it on the component's
  // strand.
  bool is_idle() const {
    const MutexLock lock(mutex_);
    return loops_.empty() && ending_.empty();
  }

  struct LastTurns {
    std::set<const TargetLoop*> begun;
    size_t done = 0;
  };
  // Scrapes each target once more right away, and never again. The `look` callback calls this until
  // it returns true, and then run() has to be stopped.
  bool take_last_turns(LastTurns& turns);

  // Returns the record of skipped scrapes, which the component reports in its health.
  ShedScrapes& shed() { return shed_; }

  // Returns the state of all targets, sorted by URL. Thread-safe.
  std::vector<TargetStatus> statuses() const;
  // Appends what each target costs, under the key that the cluster shares it by. Thread-safe.
  void add_costs(const ClusterView& view, uint64_t (*key_of)(const Target&),
                 std::vector<cluster::TargetCost>& costs) const;

 private:
  // The loops, indexed by ScrapeTarget::key().
  using Loops = std::multimap<uint64_t, std::unique_ptr<TargetLoop>>;

  std::vector<ScrapedTarget> scraped_targets() const override;
  TargetCounts count_targets() const override;
  FetchTarget fetch_of(uint64_t key) const override;

  std::map<uint64_t, ScrapeTarget> resolve(const TargetList& targets,
                                           std::span<const ClusterTerm> terms,
                                           const TargetDefaults& defaults, TargetRoom* room,
                                           size_t& failed);
  std::unordered_set<uint64_t> hashes_of_labels() const;
  size_t size() const;
  SteadyTime look_after_waiting();
  void schedule(TargetLoop& loop);
  void take_back();
  void announce_wake(SteadyTime when);
  SteadyTime start_due();
  Task<> take_turn(TargetLoop* loop);
  Task<> complete_handed_over();
  Task<> finish();

  // The last update, while some of its targets wait for memory.
  struct Unfinished {
    TargetList targets;
    std::vector<ClusterTerm> terms;
    TargetDefaults defaults;
    std::shared_ptr<const LoopSettings> settings;
    size_t target_limit = 0;
  };
  // The memory that a target needs, not counting its series.
  static constexpr size_t target_bytes = 2500;

  WakeSignal wake_;
  ShedScrapes shed_;
  const std::unique_ptr<ScrapeBuffers> own_buffers_;  // Only used without the shared buffers.
  StopSource stop_;
  LoopEnvironment environment_;
  TaskGroup tasks_;
  bool is_running_ = false;
  TargetRoom room_{target_bytes};
  std::unique_ptr<const Unfinished> unfinished_;
  std::multimap<SteadyTime, TargetLoop*> due_;  // The loops, by when their next scrape is due.
  std::map<const TargetLoop*, std::unique_ptr<TargetLoop>> ending_;

  Mutex done_mutex_;
  std::vector<TargetLoop*> done_ GUARDED_BY(done_mutex_);  // The loops that finished a step.
  // The latest time at which the set collects `done_`. It is the maximum while the set is awake.
  SteadyTime wakes_at_ GUARDED_BY(done_mutex_) = SteadyTime::max();

  mutable Mutex mutex_;
  Loops loops_ GUARDED_BY(mutex_);

  // The entry on the targets page; declared last, as it uses the rest.
  const std::shared_ptr<void> shown_;
};

}  // namespace alloy::prometheus::scrape
