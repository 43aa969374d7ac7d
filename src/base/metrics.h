// The program's own metrics: counters, gauges and histograms on /metrics.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/flow.h"
#include "base/mutex.h"

namespace alloy {

// A label's name and value. The labels that identify a series are sorted by name.
using MetricLabel = std::pair<std::string, std::string>;
using MetricLabels = std::vector<MetricLabel>;

// Adding is one atomic operation, from any thread.
class Counter {
 public:
  void add(double by = 1) { value_.fetch_add(by, std::memory_order_relaxed); }
  double value() const { return value_.load(std::memory_order_relaxed); }

 private:
  std::atomic<double> value_ = 0;
};

class Gauge {
 public:
  void set(double value) { value_.store(value, std::memory_order_relaxed); }
  void add(double by) { value_.fetch_add(by, std::memory_order_relaxed); }
  double value() const { return value_.load(std::memory_order_relaxed); }

 private:
  std::atomic<double> value_ = 0;
};

class Histogram {
 public:
  // Upper bounds in rising order, without +Inf.
  explicit Histogram(const std::vector<double>& bounds);
  ~Histogram();
  Histogram(const Histogram&) = delete;
  Histogram& operator=(const Histogram&) = delete;
  void observe(double value);

 private:
  friend class MetricRegistry;
  using Counts = std::atomic<uint64_t>[];  // There is one count per bound, and one for +Inf.
  const std::atomic<uint64_t>* counts() const { return counts_.load(std::memory_order_acquire); }

  std::shared_ptr<const std::vector<double>> bounds_;  // Histograms with equal bounds share them.
  // Null until the first observation: most components of a large configuration rarely see one.
  std::atomic<std::atomic<uint64_t>*> counts_ = nullptr;
  std::atomic<double> sum_ = 0;
};

// The bucket bounds that Prometheus' client libraries use when none are given (seconds).
std::vector<double> default_buckets();

enum class MetricType : unsigned char { counter, gauge, histogram, summary };

// One line of an exposition; the suffix (_bucket, _sum, _count) is part of the name.
struct MetricSample {
  std::string name;
  MetricLabels labels;
  double value = 0;
};

struct MetricFamily {
  std::string name;
  std::string help;
  MetricType type = MetricType::gauge;
  std::vector<MetricSample> samples;
  FlowMeaning flow = {};
};

// Families by name: what several registries add to one /metrics.
using MetricFamilies = std::map<std::string, MetricFamily, std::less<>>;

// One sample that is passed to a sink. Its views are only valid during the call.
struct MetricView {
  std::string_view name;  // The name of the family.
  std::string_view help;
  MetricType type = MetricType::gauge;
  std::string_view suffix = {};  // The name's suffix: "_bucket", "_sum", "_count" or none.
  std::span<const MetricLabel> constant = {};
  std::span<const MetricLabel> own = {};
  std::string_view bound = {};  // The value of the label "le", for buckets.
  double value = 0;
  FlowMeaning flow = {};
};

// Receives the samples of one /metrics response. Families may come in any order.
class MetricSink {
 public:
  virtual ~MetricSink() = default;
  virtual void add(const MetricView& metric) = 0;
  // Adds all samples of the families, with the `constant` labels in addition to their own.
  void add(const MetricFamilies& families, std::span<const MetricLabel> constant = {});
};

// Collects the samples into MetricFamilies.
class MetricFamiliesSink final : public MetricSink {
 public:
  explicit MetricFamiliesSink(MetricFamilies& families) : families_(families) {}
  using MetricSink::add;
  void add(const MetricView& metric) override;

 private:
  MetricFamilies& families_;
};

// Formats each sample at once, so that a large exposition takes no more memory than its text.
class ExpositionSink final : public MetricSink {
 public:
  using MetricSink::add;
  void add(const MetricView& metric) override;
  // Returns the text as ordered pieces and empties the sink.
  std::vector<std::string> take();

 private:
  struct Family {
    MetricType type;
    std::string help;
    std::vector<std::string> pieces;
  };
  std::map<std::string, Family, std::less<>> families_;
  std::string line_;
  std::vector<const MetricLabel*> labels_;
};

// A set of metrics that share constant labels and vanish together with their owner (a component).
// The first registration of a name fixes its help and type. References stay valid as long as the
// registry, or until remove().
class MetricRegistry {
 public:
  explicit MetricRegistry(MetricLabels constant_labels = {});
  ~MetricRegistry();
  MetricRegistry(const MetricRegistry&) = delete;
  MetricRegistry& operator=(const MetricRegistry&) = delete;

  Counter& counter(std::string_view name, std::string_view help, MetricLabels labels = {});
  Gauge& gauge(std::string_view name, std::string_view help, MetricLabels labels = {});
  Histogram& histogram(std::string_view name, std::string_view help,
                       const std::vector<double>& bounds, MetricLabels labels = {});
  // A value that is computed when it is read. `read` must be fast and thread-safe.
  void function(std::string_view name, std::string_view help, MetricType type,
                std::function<double()> read, MetricLabels labels = {});
  // These overloads register metrics that count data for the flow counters (base/flow.h).
  Counter& counter(std::string_view name, std::string_view help, FlowMeaning flow,
                   MetricLabels labels = {});
  Gauge& gauge(std::string_view name, std::string_view help, FlowMeaning flow,
               MetricLabels labels = {});
  void function(std::string_view name, std::string_view help, MetricType type, FlowMeaning flow,
                std::function<double()> read, MetricLabels labels = {});
  // Registers a callback that adds whole families. The constant labels are added to its samples.
  void collector(std::function<void(MetricFamilies&)> collect);
  // Registers a callback that writes samples without copying them, for when senders decide how many
  // series there are. The callback adds constant_labels() itself.
  void writer(std::function<void(MetricSink&)> write);
  // Forgets the series of this name with these labels. Its references become invalid.
  void remove(std::string_view name, const MetricLabels& labels);
  // Forgets every series that has this label, whatever its name. Their references become invalid.
  void remove_all_with(const MetricLabel& label);

  std::span<const MetricLabel> constant_labels() const { return constant_labels_; }
  void collect(MetricSink& out) const;
  void collect(MetricFamilies& out) const;

 private:
  struct Series;
  template <class Instrument>
  struct SeriesOf;
  using SeriesList = std::vector<std::unique_ptr<Series>>;

  SeriesList::iterator find(std::string_view name, const MetricLabels& labels) REQUIRES(mutex_);
  template <class Instrument, class... Arguments>
  Instrument& find_or_add(std::string_view name, std::string_view help, MetricType type,
                          FlowMeaning flow, MetricLabels labels, Arguments&&... arguments);
  void collect_histogram(const Histogram& histogram, MetricView view, MetricSink& out) const;

  MetricLabels constant_labels_;
  mutable Mutex mutex_;
  SeriesList series_ GUARDED_BY(mutex_);  // The series are sorted by name and labels.
  std::vector<std::function<void(MetricSink&)>> writers_ GUARDED_BY(mutex_);
};

// Prometheus text exposition 0.0.4.
std::string write_exposition(const MetricFamilies& families);

}  // namespace alloy
