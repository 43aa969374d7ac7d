// Scrapes one profile of one target, again and again.
#pragma once

#include <memory>
#include <string>

#include "base/clock.h"
#include "base/executor.h"
#include "base/log.h"
#include "base/memory/memory_budget.h"
#include "base/mutex.h"
#include "components/pyroscope/scrape/profile_difference.h"
#include "components/pyroscope/scrape/profile_target.h"
#include "components/shared/scraping/shed_scrapes.h"
#include "net/http/client/http_client.h"
#include "services/cluster/cluster_load.h"

namespace alloy::pyroscope::scrape {

struct LoopSettings {
  std::shared_ptr<net::HttpClient> client;
  std::string job;
  Duration interval = 15s;
  Duration timeout = 10s;
};

struct TargetStatus {
  std::string job;
  std::string url;
  LabelSet labels;
  std::string health = "unknown";
  std::string last_error;
  WallTime last_scrape{};
  Duration last_duration{};
  size_t last_bytes = 0;  // The size of the last profile.
};

// Counts scrapes that are left out because memory is short.
void count_skipped_scrapes(MetricRegistry& metrics, ShedScrapes& shed, Duration interval,
                           size_t scrapes);

class TargetLoop {
 public:
  struct Environment {
    ProfilesFanout& receivers;
    Counter& dropped;
    MetricRegistry& metrics;
    ShedScrapes& shed;
    MemoryBudget* memory;  // The budget may be null.
    Clock& clock;
    const Logger& logger;
    AnyExecutor calculating;  // Runs computations that would delay other profiles.
  };

  TargetLoop(Environment environment, ProfileTarget target,
             std::shared_ptr<const LoopSettings> settings);

  // These methods are thread-safe. A changed interval takes effect at once.
  void update(std::shared_ptr<const LoopSettings> settings);
  void end() { stop_.request_stop(); }
  TargetStatus status() const;
  cluster::TargetCost cost(const ClusterView& view) const;

  // Scrapes until end() is called or a stop is requested.
  static Task<> run(std::shared_ptr<TargetLoop> self, StopToken stop);

 private:
  std::shared_ptr<const LoopSettings> settings() const;
  Duration first_pause(Duration interval) const;
  Task<> wait(SteadyTime* next, StopToken ended);
  Task<Result<>> scrape(std::shared_ptr<const LoopSettings> settings, StopToken stop);
  Result<> skip_from(MemoryLevel level);
  Result<> pass_on(std::string_view profile);
  Result<> subtract_and_pass_on(std::string_view profile);
  void note(const Result<>& result, WallTime begun, Duration took);

  const Environment environment_;
  const ProfileTarget target_;
  StopSource stop_;
  Duration interval_ = 0s;  // The time between scrapes.
  ProfileDifference difference_;
  mutable Mutex mutex_;
  std::shared_ptr<const LoopSettings> settings_ GUARDED_BY(mutex_);
  StopSource pause_stop_ GUARDED_BY(mutex_);  // Interrupts the current pause.
  TargetStatus status_ GUARDED_BY(mutex_);
};

}  // namespace alloy::pyroscope::scrape
