// Scrapes one target, again and again.
#pragma once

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
  std::string scheme;                         // Of targets whose labels have none.
  std::shared_ptr<const std::string> accept;  // Nearly all components have the same.
  std::string fallback_protocol;
  bool enable_compression = true;
  bool extra_metrics = false;
  bool is_shared = false;  // The nodes of a cluster share the targets.
  size_t body_size_limit = 0;
  wire::NativeHistograms native_histograms = wire::NativeHistograms::ignored;
  std::string forced_error;  // Fails every scrape without a request; empty: none.
  std::shared_ptr<FailureLog> failure_log;

  void set_histograms(bool native, bool classic_too, bool convert_classic);
  // These settings, but for what the labels of a target ask for.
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
  StopToken stop;  // Ends all of them at once; their series go on later.
  // Null where nothing is limited.
  MemoryBudget* memory = nullptr;
  ScrapeGate* gate = nullptr;
  Tracer* tracer = nullptr;  // Null: without traces.
};

struct TargetStatus {
  std::string url;
  LabelSet labels;
  Target discovered;
  std::string_view health = "unknown";
  std::string last_error;
  WallTime last_scrape{};
  Duration last_duration{};
  size_t series = 0;  // The number of its known series.
  Duration interval{};
  size_t samples = 0;       // Values of the last scrape, like the following members.
  size_t samples_kept = 0;  // After relabelling.
  size_t series_added = 0;  // New since the one before.
};

// Not a coroutine while it waits, as there may be tens of thousands: its owner asks when the next
// turn is due, and lets it be taken then.
class TargetLoop {
 public:
  TargetLoop(LoopEnvironment& environment, ScrapeTarget target,
             std::shared_ptr<const LoopSettings> settings);
  ~TargetLoop();
  TargetLoop(const TargetLoop&) = delete;
  TargetLoop& operator=(const TargetLoop&) = delete;

  // Returns the time of the next thing to do, or nothing if there is none. Not during a turn.
  std::optional<SteadyTime> next_turn();
  // Scrapes, or says that the series of a target that is gone have ended. On a strand of its own.
  Task<> take_turn();

  // From any thread, as everything below. Goes on with other settings, or with another way to reach
  // what has the same public labels.
  void update(ScrapeTarget target, std::shared_ptr<const LoopSettings> settings);
  enum class Ending : unsigned char {
    handed_over,   // The series go on elsewhere when the term is over: no markers.
    with_markers,  // The target is gone: marks its series after two more intervals.
    silent,        // It passes nothing on any more, not even a scrape that is under way.
  };
  void end(Ending ending);
  bool is_handed_over() const;
  bool is_silent() const;
  // A turn that waits to begin is over.
  void interrupt();
  TargetStatus status() const;
  void add_to(TargetCounts& counts) const;
  // Returns a function that fetches the target's current response. It doesn't need the loop any
  // more.
  FetchTarget fetch_for_show() const;
  // The public labels; they never change.
  const LabelSet& labels() const { return labels_; }

 private:
  // The response of the target.
  struct Fetched {
    Result<> result;
    bool lacks_memory = false;
    bool is_protobuf = false;
    wire::TextFormat format = wire::TextFormat::prometheus;
    double body_size = 0;  // As scrape_body_size_bytes says it: -1 for one over the limit.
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
  std::vector<SeriesRef> report_series_;  // Those that have been needed.
  std::optional<SteadyTime> last_start_;
  SteadyTime next_{};                    // When the next scrape is due.
  std::optional<SteadyTime> new_place_;  // The scrape after it is due then, by a longer interval.
  Duration interval_{};
  Histogram* intervals_ = nullptr;  // That of this interval, once it has been needed.
  uint64_t updates_seen_ = 0;
  bool is_past_term_ = false;  // Waits until it is ours again.
  ScrapeGate::Turn turn_;
  std::optional<WallTime> aligned_;  // When the scrape was due whose time was used last.
  SteadyTime metadata_due_{};        // When all metadata is passed on once more.
  int64_t succeeded_ms_ = 0;         // The time of the last scrape, or 0 if it failed.
  size_t known_body_bytes_ = 0;      // The size of the page that its known series came from.
  bool has_succeeded_ = false;
  bool is_gone_ = false;    // The next turn marks the end of the series,
  bool is_marked_ = false;  // and that has been done.

  mutable Mutex mutex_;
  std::shared_ptr<const Current> current_ GUARDED_BY(mutex_);
  uint64_t updates_ GUARDED_BY(mutex_) = 0;
  std::optional<Ending> ending_ GUARDED_BY(mutex_);
  StopSource wait_stop_ GUARDED_BY(mutex_){
      std::nostopstate};                    // Interrupts the current wait at the gate.
  TargetStatus status_ GUARDED_BY(mutex_);  // But for its URL and labels.
};

}  // namespace alloy::prometheus::scrape
