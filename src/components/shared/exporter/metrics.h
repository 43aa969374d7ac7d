// Collects the metrics of one scrape and formats them. Contradictions (duplicate series, families
// with two types or help texts) are omitted and reported, as in Prometheus' client library.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/metrics.h"

namespace alloy {

class PageMemory;

enum class MetricKind : uint8_t { counter, gauge, untyped, histogram, summary };

// The name and value of a label. The strings only have to live until the call returns.
using LabelView = std::pair<std::string_view, std::string_view>;
using LabelViews = std::span<const LabelView>;

class Metrics {
 public:
  using Pairs = std::initializer_list<LabelView>;

  // No metrics are added after `memory` has refused a reservation. The default constructor only
  // applies the general size limit of a page.
  explicit Metrics(std::shared_ptr<PageMemory> memory) : memory_(std::move(memory)) {}
  Metrics();
  // Returns an empty collection that shares the memory limit of this one.
  Metrics part() const { return Metrics(memory_); }

  void gauge(std::string_view name, std::string_view help, Pairs labels, double value) {
    add(MetricKind::gauge, name, help, {labels.begin(), labels.size()}, value);
  }
  void counter(std::string_view name, std::string_view help, Pairs labels, double value) {
    add(MetricKind::counter, name, help, {labels.begin(), labels.size()}, value);
  }
  void untyped(std::string_view name, std::string_view help, Pairs labels, double value) {
    add(MetricKind::untyped, name, help, {labels.begin(), labels.size()}, value);
  }
  void add(MetricKind kind, std::string_view name, std::string_view help, LabelViews labels,
           double value) {
    add(kind, name, help, name, labels, value);
  }
  // Adds a sample of a histogram or summary, whose name is the family's name with a suffix.
  void add(MetricKind kind, std::string_view family, std::string_view help, std::string_view sample,
           LabelViews labels, double value);
  // Adds a gauge or counter with a timestamp. `time` is in milliseconds since the epoch.
  void add_at(int64_t time, MetricKind kind, std::string_view name, std::string_view help,
              LabelViews labels, double value);

  // A whole histogram: how many values are below each bound, the sum of all, and their number.
  struct HistogramValues {
    std::map<double, uint64_t> buckets;  // The counts are cumulative and exclude the +Inf bucket.
    double sum = 0;
    uint64_t count = 0;
  };
  void histogram(std::string_view name, std::string_view help, LabelViews labels,
                 const HistogramValues& values);
  // Adds a whole summary. `quantiles` maps ranks to values.
  void summary(std::string_view name, std::string_view help, LabelViews labels,
               const std::map<double, double>& quantiles, double sum, uint64_t count);

  // Adds the metrics of a registry.
  void add(const MetricFamilies& families);
  void add(const MetricView& metric);
  // Adds metrics that were collected elsewhere, such as on another thread.
  void add(const Metrics& other);
  // Appends metric families in Prometheus' text format. They must differ from all other families.
  void add_text(std::string_view exposition);

  // Tells whether the page has got too large, so that nothing more is added.
  bool is_refused() const;
  // Returns the reasons for omitted metrics; at most a few of them.
  const std::vector<std::string>& conflicts() const { return conflicts_; }
  size_t conflict_count() const { return conflict_count_; }

  // Returns the metrics as Prometheus text, sorted by family name, and records duplicate series.
  std::string write();
  // next_piece() returns the output of write() in pieces, and an empty string at the end. No
  // metrics may be added between the calls.
  enum class Cut : uint8_t { anywhere, between_families };
  std::string next_piece(Cut cut);
  size_t largest_family_bytes() const;

 private:
  // This index marks the end of a list or a missing family.
  static constexpr uint32_t none = UINT32_MAX;

  // A range within `words_` or `series_`. Sharing these buffers avoids allocations per family.
  struct Part {
    uint32_t start = 0;
    uint32_t size = 0;
  };
  struct Line {
    Part series;  // The text of the metric's name and labels.
    double value = 0;
    int64_t time = 0;      // Zero means that the sample has no timestamp of its own.
    uint32_t next = none;  // The next line of the same family.
  };
  struct Family {
    size_t hash = 0;  // The hash of the name.
    Part name;
    Part help;
    uint32_t first_line = none;
    uint32_t last_line = none;
    MetricKind kind = MetricKind::untyped;
  };

  void conflict(std::string message);
  // Finds or adds a family and returns its index. Returns `none` if the family exists with another
  // type or help text, or if memory was refused.
  uint32_t family(MetricKind kind, std::string_view name, std::string_view help);
  // Returns the family's slot in the hash table `places_`, or the free slot where it belongs.
  size_t place_of(size_t hash, std::string_view name) const;
  Part add_word(std::string_view word);
  void add_line(uint32_t family, Line line);
  Part add_series(std::string_view sample, LabelViews labels);
  void begin_family(const Family& family, std::string& out);
  std::string_view word(Part part) const {
    return std::string_view(words_).substr(part.start, part.size);
  }
  std::string_view series(const Line& line) const {
    return std::string_view(series_).substr(line.series.start, line.series.size);
  }

  // The indices of the families and lines that remain to be written, in reverse order.
  struct Unwritten {
    bool has_begun = false;
    std::vector<uint32_t> families;
    std::vector<uint32_t> lines;
    size_t text_begin = 0;
  };

  std::shared_ptr<PageMemory> memory_;
  Unwritten unwritten_;
  std::string words_;  // This buffer holds the names and help texts of the families.
  std::string series_;
  std::string text_;
  std::vector<Line> lines_;
  std::vector<Family> families_;
  // A hash table of family indices. It is at most half full, and free slots hold `none`.
  std::vector<uint32_t> places_;
  std::vector<std::string> conflicts_;
  size_t conflict_count_ = 0;
};

}  // namespace alloy
