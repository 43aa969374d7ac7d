// Lists the targets that all components are scraping, for the page of targets and for fetching one
// of them on request. Find it with options().services.find<ScrapedTargets>(); it is null if the
// program runs without it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/error.h"
#include "base/mutex.h"
#include "base/task.h"
#include "signals/labels.h"

namespace alloy {

struct ScrapedTarget {
  uint64_t key = 0;  // Unique within its source.
  std::string url;
  LabelSet labels;  // The labels of its series.
  std::string_view health = "unknown";
  std::string last_error;
  WallTime last_scrape{};
  Duration last_duration{};
  Duration interval{};
  size_t samples = 0;       // Results of the last scrape.
  size_t samples_kept = 0;  // and those that relabelling has left.
};

// The response of a target that was fetched on request.
struct TargetAnswer {
  struct Series {
    LabelSet labels;
    double value = 0;
  };
  std::string status_line;
  std::string content_type;
  Duration duration{};
  size_t body_bytes = 0;
  std::string body;            // Its beginning, as text.
  size_t series_total = 0;     // The series that would be passed on, without native histograms.
  std::vector<Series> series;  // The first of them.
  std::string error;           // The reason why nothing would be passed on, or empty.
};

// Fetches a target as a scrape does, without passing anything on.
using FetchTarget = std::function<Task<Result<TargetAnswer>>(StopToken)>;

struct TargetCounts {
  size_t up = 0;
  size_t down = 0;
  size_t unknown = 0;
  std::string error;  // The error, if the target is down.

  size_t all() const { return up + down + unknown; }
};

// Somebody who scrapes. Called from any thread.
class ScrapeSource {
 public:
  virtual ~ScrapeSource() = default;
  virtual std::vector<ScrapedTarget> scraped_targets() const = 0;
  // Returns the number of targets, which is much cheaper.
  virtual TargetCounts count_targets() const = 0;
  // Nothing if there is no such target. What it returns doesn't need the source any more.
  virtual FetchTarget fetch_of(uint64_t key) const = 0;
};

class ScrapedTargets {
 public:
  // Until what is returned is destroyed; that waits for calls in progress.
  [[nodiscard]] std::shared_ptr<void> add(std::string component_id, const ScrapeSource& source);

  using Visit = std::function<void(const std::string& component_id, const ScrapeSource&)>;
  // In the order of the ids; a component may have several sources.
  void each(const Visit& visit) const;

 private:
  mutable SharedMutex mutex_;  // It is also held while sources are called.
  std::multimap<std::string, const ScrapeSource*, std::less<>> sources_ GUARDED_BY(mutex_);
};

}  // namespace alloy
