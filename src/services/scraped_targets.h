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
  uint64_t key = 0;  // Identifies the target within its scraper.
  std::string url;
  LabelSet labels;  // The labels that the target's series get.
  std::string_view health = "unknown";
  std::string last_error;
  WallTime last_scrape{};
  Duration last_duration{};
  Duration interval{};
  size_t samples = 0;       // The samples of the last scrape.
  size_t samples_kept = 0;  // The samples left after relabelling.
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
  std::string body;            // The beginning of the body, as text.
  size_t series_total = 0;     // The series that would be passed on, without native histograms.
  std::vector<Series> series;  // Only the first few series are listed.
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

// The interface of a component that scrapes. It is called from any thread.
class ScrapeSource {
 public:
  virtual ~ScrapeSource() = default;
  virtual std::vector<ScrapedTarget> scraped_targets() const = 0;
  // Returns the number of targets, which is much cheaper than listing them.
  virtual TargetCounts count_targets() const = 0;
  // Returns an empty function for an unknown target. The function may outlive the source.
  virtual FetchTarget fetch_of(uint64_t key) const = 0;
};

class ScrapedTargets {
 public:
  // Registers the source until the result is destroyed, which waits for calls in progress.
  [[nodiscard]] std::shared_ptr<void> add(std::string component_id, const ScrapeSource& source);

  using Visit = std::function<void(const std::string& component_id, const ScrapeSource&)>;
  // Visits the sources in the order of their ids. A component may have several.
  void each(const Visit& visit) const;

 private:
  mutable SharedMutex mutex_;  // Also held while the sources are called.
  std::multimap<std::string, const ScrapeSource*, std::less<>> sources_ GUARDED_BY(mutex_);
};

}  // namespace alloy
