// Scrapes one target, again and again.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "base/clock.h"
#include "base/log.h"
#include "base/mutex.h"
#include "components/prometheus/scrape/failure_log.h"
#include "components/prometheus/scrape/ingest.h"
#include "components/prometheus/scrape/scrape_buffers.h"
#include "components/prometheus/scrape/scrape_metrics.h"
#include "components/prometheus/scrape/scrape_target.h"
#include "components/shared/scraping/shed_scrapes.h"
#include "net/http/client/http_client.h"
#include "services/scrape_gate.h"
#include "services/scraped_targets.h"
#include "services/tracer.h"
#include "signals/metrics_receiver.h"

namespace alloy::prometheus::scrape {

// The settings for scraping all targets of a component. They are replaced as a whole.
struct LoopSettings {
  std::shared_ptr<net::HttpClient> client;
  IngestSettings ingest;
  std::string job;
  std::string scheme;                         // The scheme of targets whose labels name none.
  std::shared_ptr<const std::string> accept;  // The Accept header, which most components share.
  std::string fallback_protocol;
  bool enable_compression = true;
  bool extra_metrics = false;
  bool is_shared = false;  // The nodes of a cluster share the targets.
  size_t body_size_limit = 0;
  wire::NativeHistograms native_histograms = wire::NativeHistograms::ignored;
  std::string forced_error;  // If set, every scrape fails with this error, without a request.
  std::shared_ptr<FailureLog> failure_log;

  void set_histograms(bool native, bool classic_too, bool convert_classic);
  // Returns a copy of the settings with the histogram choices of a target's labels applied.
  LoopSettings with(const HistogramChoice& choice) const;
};

// State that the loops of a component share. It outlives them.
struct LoopEnvironment {
  SeriesStore& store;
  MetricsFanout& receivers;
  ScrapeMetrics& metrics;
  ScrapeBuffers& buffers;
  Clock& clock;
  const Logger& logger;
  ShedScrapes& shed;
  StopToken stop;  // Ends all loops at once, without marking their series as stale.
  // The next two members are null if nothing is limited.
  MemoryBudget* memory = nullptr;
  ScrapeGate* gate = nullptr;
  Tracer* tracer = nullptr;  // It is null if tracing is off.
};

struct TargetStatus {
  std::string url;
  LabelSet labels;
  Target discovered;
  std::string_view health = "unknown";
  std::string last_error;
  WallTime last_scrape{};
  Duration last_duration{};
  size_t series = 0;  // The number of the target's known series.
  Duration interval{};
  size_t samples = 0;       // This and the following counts are those of the last scrape.
  size_t samples_kept = 0;  // The samples left after relabelling.
  size_t series_added = 0;  // Series that the previous scrape didn't have.
};

// A waiting loop has no coroutine, because there may be tens of thousands. Its owner asks when the
// next scrape is due, and starts it then.
class TargetLoop {
 public:
  TargetLoop(LoopEnvironment& environment, ScrapeTarget target,
             std::shared_ptr<const LoopSettings> settings);
  ~TargetLoop();
  TargetLoop(const TargetLoop&) = delete;
  TargetLoop& operator=(const TargetLoop&) = delete;

  // Returns when take_turn() is next due, if ever. Don't call it while take_turn() runs.
  std::optional<SteadyTime> next_turn();
  // Scrapes, or marks the series of a removed target as stale. It runs on a strand of its own.
  Task<> take_turn();

  // Switches to other settings, or to another way to reach a target with the same public labels.
  // This and all following methods are thread-safe.
  void update(ScrapeTarget target, std::shared_ptr<const LoopSettings> settings);
  enum class Ending : unsigned char {
    handed_over,   // Another node continues the series, so they get no staleness markers.
    with_markers,  // The target is gone, and its series go stale after two more intervals.
    silent,        // Nothing more is passed on, not even a scrape that is under way.
  };
  void end(Ending ending);
  bool is_handed_over() const;
  bool is_silent() const;
  // The series that the target has had so far end without markers.
  void note_new_tenant() { has_new_tenant_ = true; }
  // Cancels a scrape that is still waiting to begin.
  void interrupt();
  TargetStatus status() const;
  void add_to(TargetCounts& counts) const;
  // Returns a function that fetches the target's current response. It doesn't need the loop any
  // more.
  FetchTarget fetch_for_show() const;
  // Returns the target's public labels, which never change.
  const LabelSet& labels() const { return labels_; }

 private:
  // The response of the target.
  struct Fetched {
    Result<> result;
    bool lacks_memory = false;
    bool is_protobuf = false;
    wire::TextFormat format = wire::TextFormat::prometheus;
    double body_size = 0;  // The value of scrape_body_size_bytes: -1 if the body is over the limit.
  };
  struct Reports;
  struct Current {
    ScrapeTarget target;
    std::shared_ptr<const LoopSettings> settings;
  };

  std::shared_ptr<const Current> current() const;
  bool is_stopped() const { return environment_.stop.stop_requested(); }
  SteadyTime first_scrape_time(const ScrapeTarget& target) const;
  bool is_missed() const;
  WallTime due_time(const ScrapeTarget& target, SteadyTime next) const;
  int64_t next_timestamp(Duration interval);
  enum class Turn : unsigned char { taken, left_out, interrupted };
  Task<Turn> scrape_if_admitted();
  Task<Turn> wait_at_gate();
  StopToken begin_waiting();
  Task<> scrape();
  void shed(ShedReason reason);
  void give_up_series();
  Task<Fetched> fetch(std::shared_ptr<const Current> now, std::string* body);
  Result<> ingest(const LoopSettings& settings, std::string& body, Fetched& fetched,
                  int64_t time_ms, IngestScratch& scratch, IngestCounts& counts);
  void add_reports(const Current& now, int64_t time_ms, const Reports& reports,
                   IngestScratch& scratch);
  bool is_metadata_due(const LoopSettings& settings, SteadyTime start);
  void describe_reports(size_t count, std::vector<SeriesMetadata>& metadata) const;
  void report_failure(const Current& now, const std::string& error);
  void mark_gone();
  void pass_on(IngestScratch& scratch, BatchFacts facts);

  LoopEnvironment& environment_;
  const LabelSet labels_;
  Ingest ingest_;
  std::vector<SeriesRef> report_series_;  // Series such as `up`, created on first use.
  std::optional<SteadyTime> last_start_;
  SteadyTime next_{};  // When the next scrape is due.
  // When the scrape after `next_` is due, if the interval has grown.
  std::optional<SteadyTime> new_place_;
  Duration interval_{};
  Histogram* intervals_ = nullptr;  // The histogram for `interval_`, looked up on first use.
  uint64_t updates_seen_ = 0;
  bool is_past_term_ = false;  // Set while this node no longer owns the target.
  ScrapeGate::Turn turn_;
  std::optional<WallTime> aligned_;  // The scheduled time that timestamps were last aligned to.
  SteadyTime metadata_due_{};        // When all metadata is passed on once more.
  int64_t succeeded_ms_ = 0;         // The time of the last scrape, or 0 if it failed.
  size_t known_body_bytes_ = 0;      // The size of the response that the cached series came from.
  bool has_succeeded_ = false;
  bool is_gone_ = false;    // If set, the series get staleness markers at the next interval.
  bool is_marked_ = false;  // Set once the series have been marked as stale.
  std::atomic<bool> has_new_tenant_ = false;

  mutable Mutex mutex_;
  std::shared_ptr<const Current> current_ GUARDED_BY(mutex_);
  uint64_t updates_ GUARDED_BY(mutex_) = 0;
  std::optional<Ending> ending_ GUARDED_BY(mutex_);
  StopSource wait_stop_ GUARDED_BY(mutex_){
      std::nostopstate};                    // Interrupts the current wait at the gate.
  TargetStatus status_ GUARDED_BY(mutex_);  // The target's status, without URL and labels.
};

}  // namespace alloy::prometheus::scrape
