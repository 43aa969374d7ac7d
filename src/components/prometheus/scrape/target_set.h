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
  // `options` are those of the component, which outlives it as all others do.
  TargetSet(SeriesStore& store, MetricsFanout& receivers, ScrapeMetrics& metrics,
            const Options& options);
  ~TargetSet() override;

  // Begins with new targets, passes the settings to those that stay, and ends the others.
  // The series of those in `moved` go on elsewhere: they end without markers. `terms` says of each
  // target when it is to be scraped; empty: always. On the component's strand.
  void update(const TargetList& targets, std::span<const ClusterTerm> terms,
              const TargetDefaults& defaults, std::shared_ptr<const LoopSettings> settings,
              size_t target_limit, const TargetList& moved);

  // The targets that are gone by now pass nothing on any more. On the component's strand.
  void silence_former_targets();

  // Additional work of the owner whenever the set wakes up. Returns the time of the next call.
  using Look = std::function<SteadyTime()>;
  // Scrapes until asked to stop. On the component's strand.
  Task<> run(StopToken stop, Look look = {});
  // Has the set look around, which calls `look`. From any thread.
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
  // Gives each target one more turn at once, and none after it. `look` calls this until it returns
  // true, and then the run has to stop.
  bool take_last_turns(LastTurns& turns);

  // Its complaint belongs into the component's health.
  ShedScrapes& shed() { return shed_; }

  // Returns the state of all targets, sorted by URL. Thread-safe.
  std::vector<TargetStatus> statuses() const;
  // Appends what each target costs, under the key that the cluster shares it by. Thread-safe.
  void add_costs(const ClusterView& view, uint64_t (*key_of)(const Target&),
                 std::vector<cluster::TargetCost>& costs) const;

 private:
  // The key is the target's key.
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
  // This is what a target takes without the series of its page.
  static constexpr size_t target_bytes = 2500;

  WakeSignal wake_;
  ShedScrapes shed_;
  const std::unique_ptr<ScrapeBuffers> own_buffers_;  // Only used without the service.
  StopSource stop_;
  LoopEnvironment environment_;
  TaskGroup tasks_;
  bool is_running_ = false;
  TargetRoom room_{target_bytes};
  std::unique_ptr<const Unfinished> unfinished_;
  std::multimap<SteadyTime, TargetLoop*> due_;  // All but those whose turn it is.
  std::map<const TargetLoop*, std::unique_ptr<TargetLoop>> ending_;

  Mutex done_mutex_;
  std::vector<TargetLoop*> done_ GUARDED_BY(done_mutex_);  // Whose turn is over.
  // The set takes them back at this time at the latest. It is the maximum while the set is awake.
  SteadyTime wakes_at_ GUARDED_BY(done_mutex_) = SteadyTime::max();

  mutable Mutex mutex_;
  Loops loops_ GUARDED_BY(mutex_);

  const std::shared_ptr<void> shown_;  // On the page of targets. Last: goes before what it calls.
};

}  // namespace alloy::prometheus::scrape
