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
  bool keep_classic_histograms = false;  // Whether classic histograms stay after conversion.
  bool zero_samples = false;             // Whether start times become samples of zero.
  int64_t oldest_start_ms = 0;           // Earlier start times get no zero sample.
  int64_t oldest_sample_ms = INT64_MIN;  // Older samples aren't passed on.
  LabelNameRules names = LabelNameRules::legacy;
  // In the following limits, zero means unlimited.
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
  size_t series_added = 0;   // Series that are new since the last scrape.
  size_t duplicates = 0;     // Skipped repeats of a series, where neither line has a timestamp.
  size_t out_of_bounds = 0;  // Samples skipped for being too far in the future.
  size_t inconvertible = 0;  // Classic histograms skipped for being inconsistent.
  size_t surplus_lines = 0;  // Lines of metadata, and those that repeat a series.
  bool bucket_limit_exceeded = false;
  bool label_limit_exceeded = false;
  bool sample_limit_exceeded = false;
  bool lacks_memory = false;      // Set if the scrape was aborted and the target's state dropped.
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

  std::deque<NativeHistogram> converted;  // Native histograms made from classic ones.
  std::vector<CreatedTimestamp> zeros;    // Samples of zero that are still to be added.
  std::vector<CreatedTimestamp> histogram_zeros;
  std::vector<std::pair<const Series*, size_t>> described;  // Series with their family's index.
  // The range in exemplar_labels for each exemplar.
  std::vector<std::pair<size_t, size_t>> exemplar_ranges;
  std::vector<Label> exemplar_labels;
  std::vector<Label> labels;
  LabelBuilder builder;
  LabelBuilder text;                      // Owns the unescaped texts.
  std::string rewritten;                  // The text form of a protobuf body.
  std::vector<wire::NativeLine> natives;  // The native histograms in the body, in order.
  size_t natives_taken = 0;
  std::optional<Error> body_error;    // An error in the body that its text form doesn't show.
  int64_t news_begin_ms = INT64_MIN;  // Only set if a sample is older; see MetricBatch.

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

// BufferPool measures its buffers with these two functions.
size_t used_bytes(const IngestScratch& scratch);
size_t held_bytes(const IngestScratch& scratch);

// The state of one target that is kept between scrapes.
class Ingest {
 public:
  Ingest(SeriesStore& store, LabelSet target_labels);

  // The settings take effect with the next read(). Cached data that they invalidate is dropped.
  void configure(const IngestSettings& settings);

  // Reads a body into `scratch`, and adds staleness markers for the series that ended. `scratch`
  // supplies the native histograms of the lines. After an error, it holds only markers, for all
  // series. Its series stay valid until release(). See ExpositionParser about the body's last
  // newline.
  Result<> read(std::string_view body, wire::TextFormat format, int64_t time_ms,
                IngestScratch& scratch, IngestCounts& counts);
  // Handles a scrape without a body: all series end.
  void read_nothing(int64_t time_ms, IngestScratch& scratch);
  // Call this once the batch has been passed on.
  void release();

  // New series are refused while this budget is exceeded. Null means no limit.
  void set_memory(MemoryBudget* memory) { memory_ = memory; }
  // The receivers decide whether counts of native histograms must add up. With null, they must.
  void set_receivers(const MetricsFanout* receivers) { receivers_ = receivers; }
  // Frees all state, as if the target had never been scraped. No staleness markers are sent.
  void forget_all();

  // Returns a series that reports on the target itself, such as `up`.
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

  // check_labels() is defined in ingest_limits.cc, and the following in ingest_families.cc.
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
  uint32_t unchecked_ = 0;  // The number of new series since the last memory check.
  SeriesRef dropped_;       // A placeholder for all series that the rules drop, made on first use.
  SeriesNumber dropped_number_ = no_series;
  // A placeholder for all new lines beyond the sample limit, whose samples aren't taken.
  SeriesCache::Entry uncached_{.series = std::numeric_limits<SeriesNumber>::max()};
  LabelSet target_labels_;
  IngestSettings settings_;
  const MetricsFanout* receivers_ = nullptr;
  SeriesCache cache_;
  FamilyCache families_;
  std::optional<size_t> family_place_;     // The index in families_ of the metadata read last.
  bool tells_family_ = false;              // Whether known series get the family's metadata too.
  bool has_told_ = false;                  // Whether the batch carries the metadata that is due.
  FamilyType type_ = FamilyType::unknown;  // The type in the last TYPE line.
  std::string_view unit_;
  std::string_view family_;
  std::string_view body_;  // The current body.
  wire::TextFormat format_ = wire::TextFormat::prometheus;
  // Set once a histogram of an OpenMetrics body has been converted. From then on, start times are
  // skipped, both its own and those of the following families.
  bool skips_created_ = false;
  ClassicHistogram classic_;  // The histogram whose lines are being read.
  std::optional<ClassicHistogram> finished_classic_;
  StartTimes starts_;
};

}  // namespace alloy::prometheus::scrape
