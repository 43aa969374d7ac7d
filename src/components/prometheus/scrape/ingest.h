// Converts the body of a scrape to a batch: it finds the series for each line, adds the labels of
// the target, and checks the limits.
#pragma once

#include <cstdint>
#include <deque>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/memory/memory_budget.h"
#include "components/prometheus/scrape/classic_histogram.h"
#include "components/prometheus/scrape/family_cache.h"
#include "components/prometheus/scrape/series_cache.h"
#include "components/prometheus/scrape/start_times.h"
#include "signals/metrics/declared_types.h"
#include "signals/metrics/metric_batch.h"
#include "signals/metrics_receiver.h"
#include "signals/relabel.h"
#include "wire/exposition.h"
#include "wire/protobuf_exposition.h"

namespace alloy::prometheus::scrape {

// Samples from up to an hour before the program's start are accepted. Servers refuse much older
// ones together with the whole request, and targets repeat them with each scrape.
inline constexpr int64_t sample_late_max_ms = 60 * 60 * 1000;

struct IngestSettings {
  bool honor_labels = false;
  bool honor_timestamps = true;
  bool track_timestamps_staleness = false;
  bool honor_metadata = false;
  bool finds_scattered_families = false;  // Other families may stand between a TYPE and its series.
  bool type_and_unit_labels = false;
  bool convert_classic_histograms = false;
  bool keep_classic_histograms = false;  // Besides the converted ones.
  bool zero_samples = false;             // From start times.
  int64_t oldest_start_ms = 0;           // Earlier starts are not news.
  int64_t oldest_sample_ms = INT64_MIN;  // Older samples aren't passed on.
  LabelNameRules names = LabelNameRules::legacy;
  // Zero: no limit.
  size_t sample_limit = 0;
  size_t label_limit = 0;
  size_t label_name_length_limit = 0;
  size_t label_value_length_limit = 0;
  size_t bucket_limit = 0;
  int32_t schema_max = NativeHistogram::schema_max;
  RelabelRulesPointer relabel_rules;  // The rules for the series; null means none.

  // Tells whether both settings lead to the same labels for a series.
  bool resolves_like(const IngestSettings& other) const;
};

struct IngestCounts {
  size_t samples = 0;  // Lines with a sample.
  size_t after_relabeling = 0;
  size_t series_added = 0;   // New since the last scrape.
  size_t duplicates = 0;     // Left out: the series stood further up, both without a timestamp.
  size_t out_of_bounds = 0;  // Left out: too far in the future.
  size_t inconvertible = 0;  // Left out: classic histograms that contradict themselves.
  size_t surplus_lines = 0;  // Lines of metadata, and those that repeat a series.
  bool bucket_limit_exceeded = false;
  bool label_limit_exceeded = false;
  bool sample_limit_exceeded = false;
  bool lacks_memory = false;      // It was given up, and everything about the target forgotten.
  std::string histogram_problem;  // The error in a native histogram, or empty.
};

// Buffers for building a batch. They are reused by the next scrape.
struct IngestScratch {
  std::vector<Sample> samples;
  std::vector<HistogramSample> histograms;
  std::vector<Exemplar> exemplars;
  std::vector<CreatedTimestamp> created;
  std::vector<SeriesMetadata> metadata;
  std::vector<const Series*> ended;
  std::vector<const Series*> added;
  DeclaredTypes types;

  std::deque<NativeHistogram> converted;  // Made from classic ones.
  std::vector<CreatedTimestamp> zeros;    // Samples of zero that are still to be added.
  std::vector<CreatedTimestamp> histogram_zeros;
  std::vector<std::pair<const Series*, size_t>> described;  // Places of their families.
  // The range in exemplar_labels for each exemplar.
  std::vector<std::pair<size_t, size_t>> exemplar_ranges;
  std::vector<Label> exemplar_labels;
  std::vector<Label> labels;
  LabelBuilder builder;
  LabelBuilder text;                      // Keeps what had to be unescaped.
  std::string rewritten;                  // The text of a body that was none.
  std::vector<wire::NativeLine> natives;  // The native histograms in the body, in order.
  size_t natives_taken = 0;
  std::optional<Error> body_error;    // The error in the body that its text doesn't show.
  int64_t news_begin_ms = INT64_MIN;  // As in MetricBatch; set where something is older.

  void clear();
  MetricBatch batch() const {
    return {.samples = samples,
            .histograms = histograms,
            .exemplars = exemplars,
            .created = created,
            .metadata = metadata,
            .news_begin_ms = news_begin_ms};
  }
};

// For BufferPool.
size_t used_bytes(const IngestScratch& scratch);
size_t held_bytes(const IngestScratch& scratch);

// The state of one target that is kept between scrapes.
class Ingest {
 public:
  Ingest(SeriesStore& store, LabelSet target_labels);

  // Takes effect with the next read(); forgets what no longer holds.
  void configure(const IngestSettings& settings);

  // Reads a body (see ExpositionParser about its last newline), with the native histograms that
  // `scratch` has for its lines, into `scratch`, the staleness
  // markers of series that ended included. After an error, `scratch` holds only those of all
  // series. Series in it stay valid until release().
  Result<> read(std::string_view body, wire::TextFormat format, int64_t time_ms,
                IngestScratch& scratch, IngestCounts& counts);
  // Handles a scrape without a body: all series end.
  void read_nothing(int64_t time_ms, IngestScratch& scratch);
  // The batch has been passed on.
  void release();

  // New series are refused while it is over; null: never.
  void set_memory(MemoryBudget* memory) { memory_ = memory; }
  // They say whether the counts of native histograms have to add up; null: they do.
  void set_receivers(const MetricsFanout* receivers) { receivers_ = receivers; }
  // Gives up the memory, as if the target had never been scraped: no markers.
  void forget_all();

  // A series of the target's own, such as `up`.
  SeriesRef report_series(std::string_view name) const;

  const SeriesCache& cache() const { return cache_; }
  FamilyCache& families() { return families_; }

 private:
  using RawExemplar = wire::RawExemplar;

  // A series in the body: its bytes (or another key that identifies it), its name and its labels.
  struct Line {
    std::string_view text;
    std::string_view name;
    std::span<const wire::RawLabel> labels;
  };

  Result<> read_entries(wire::ExpositionParser& parser, int64_t time_ms, IngestScratch& scratch,
                        IngestCounts& counts);
  void read_usual_lines(wire::ExpositionParser& parser, int64_t time_ms, IngestScratch& scratch,
                        IngestCounts& counts);
  Result<SeriesCache::Entry*> read_new(const Line& line, IngestScratch& scratch,
                                       IngestCounts& counts);
  void take_metadata(const wire::ExpositionParser& parser, wire::ExpositionParser::Entry kind);
  bool take_sample(SeriesCache::Entry& entry, const wire::ExpositionParser& parser, int64_t time_ms,
                   IngestScratch& scratch, IngestCounts& counts);
  std::optional<int64_t> admit(SeriesCache::Entry& entry, std::optional<int64_t> own_time,
                               int64_t time_ms, const IngestScratch& scratch, IngestCounts& counts);
  void note_age(int64_t own_time_ms, int64_t time_ms, IngestScratch& scratch) const;
  wire::NativeLine* next_native(const wire::ExpositionParser& parser, IngestScratch& scratch) const;
  bool limit_buckets(NativeHistogram& histogram, IngestCounts& counts) const;
  void count_added(SeriesCache::Entry& entry, IngestScratch& scratch, IngestCounts& counts);
  void take_exemplar(const Series& series, const RawExemplar& raw, int64_t sample_time_ms,
                     IngestScratch& scratch);
  void take_exemplars(const Series& series, std::vector<RawExemplar>& exemplars,
                      IngestScratch& scratch);
  Result<> collect_labels(const Line& line, IngestScratch& scratch);
  bool is_overridden(std::string_view name) const;
  void add_target_labels(IngestScratch& scratch) const;
  bool relabel(LabelBuilder& labels) const;
  const Series& stand_in();
  static Result<> count_surplus_line(IngestCounts& counts);
  static Result<> settle_repeated_names(std::vector<Label>& labels);
  Result<> check_labels(std::span<const Label> labels, IngestCounts& counts) const;
  bool lacks_memory(const IngestScratch& scratch);
  void mark_ended(int64_t time_ms, IngestScratch& scratch);
  void end_all(int64_t time_ms, IngestScratch& scratch);

  // check_labels() is in ingest_limits.cc; the following in ingest_families.cc.
  bool reads_labels() const;
  bool is_convertible() const;
  Result<> read_labelled(const wire::ExpositionParser& parser, int64_t time_ms,
                         IngestScratch& scratch, IngestCounts& counts);
  bool is_native_line(const wire::ExpositionParser& parser, IngestScratch& scratch) const {
    return next_native(parser, scratch) != nullptr;
  }
  bool take_classic(const wire::ExpositionParser& parser, std::string_view suffix, uint64_t group);
  Result<> end_classic(int64_t time_ms, IngestScratch& scratch, IngestCounts& counts);
  Result<> end_family(int64_t time_ms, IngestScratch& scratch, IngestCounts& counts);
  void add_zeros(IngestScratch& scratch);

  SeriesStore& store_;
  MemoryBudget* memory_ = nullptr;
  uint32_t unchecked_ = 0;  // New series since the memory was asked for.
  SeriesRef dropped_;       // Stands for all series that the rules drop; once there is one.
  SeriesNumber dropped_number_ = no_series;
  // Stands for each new line beyond the sample limit, of which no sample is taken.
  SeriesCache::Entry uncached_{.series = std::numeric_limits<SeriesNumber>::max()};
  LabelSet target_labels_;
  IngestSettings settings_;
  const MetricsFanout* receivers_ = nullptr;
  SeriesCache cache_;
  FamilyCache families_;
  std::optional<size_t> family_place_;     // In families_, of the metadata read last.
  bool tells_family_ = false;              // All its series get its metadata, also known ones.
  bool has_told_ = false;                  // Describes the batch.
  FamilyType type_ = FamilyType::unknown;  // The type in the last TYPE line.
  std::string_view unit_;
  std::string_view family_;
  std::string_view body_;  // The current body.
  wire::TextFormat format_ = wire::TextFormat::prometheus;
  // Since the first histogram of an OpenMetrics body was converted: its start time goes with it,
  // and so do those of the families that follow.
  bool skips_created_ = false;
  ClassicHistogram classic_;  // Whose lines are being read.
  std::optional<ClassicHistogram> finished_classic_;
  StartTimes starts_;
};

}  // namespace alloy::prometheus::scrape
