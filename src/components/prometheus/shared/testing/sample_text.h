// Samples as text for tests: "requests_total,job=shop,pod=a" names a series.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/formats/float_text.h"
#include "base/mutex.h"
#include "base/text.h"
#include "component/testing/component_harness.h"
#include "signals/metrics_receiver.h"

namespace alloy::prometheus::sample_text {

using Values = std::vector<std::pair<std::string, double>>;
// The last value of each series, or "stale".
using Texts = std::map<std::string, std::string>;

inline SeriesRef series_named(SeriesStore& store, std::string_view name) {
  LabelBuilder labels;
  for (const std::string_view part : split(name, ',')) {
    const size_t equals = part.find('=');
    const bool is_name = equals == std::string_view::npos;
    labels.set(is_name ? metric_name_label : part.substr(0, equals),
               is_name ? part : part.substr(equals + 1));
  }
  return store.intern(labels.labels());
}

inline std::string name_of(const SeriesStore& store, const Series& series) {
  std::string name(store.label(series, metric_name_label));
  for (const Label& label : store.labels_of(series)) {
    if (label.name != metric_name_label)
      name += "," + std::string(label.name) + "=" + std::string(label.value);
  }
  return name;
}

// Sends the values as one batch.
inline Result<> send(MetricsReceiver& receiver, SeriesStore& store, int64_t time_ms,
                     const Values& values) {
  std::vector<SeriesRef> series;
  std::vector<Sample> samples;
  for (const auto& [name, value] : values)
    samples.push_back({series.emplace_back(series_named(store, name)).get(), time_ms, value});
  return receiver.receive({.samples = samples});
}

inline MetricsReceiverPointer receiver_of(const ComponentHarness& harness) {
  const Value exports = harness.exports_value();
  const Value* receiver = exports.as_object()->find("receiver");
  return dynamic_cast<const Handle<MetricsReceiver>&>(*receiver->as_capsule()).target();
}

class Recorder final : public MetricsReceiver {
 public:
  explicit Recorder(const SeriesStore& store) : store_(store) {}

  Result<> receive(const MetricBatch& batch) override {
    const MutexLock lock(mutex_);
    for (const auto& [series, time_ms, value] : batch.samples)
      texts_[name_of(store_, *series)] = is_stale_marker(value) ? "stale" : format_float(value);
    for (const HistogramSample& sample : batch.histograms) histograms_.push_back(*sample.histogram);
    return {};
  }
  // These return what has arrived since the last call.
  Texts take() {
    const MutexLock lock(mutex_);
    return std::exchange(texts_, {});
  }
  std::vector<NativeHistogram> take_histograms() {
    const MutexLock lock(mutex_);
    return std::exchange(histograms_, {});
  }

 private:
  const SeriesStore& store_;
  Mutex mutex_;
  Texts texts_ GUARDED_BY(mutex_);
  std::vector<NativeHistogram> histograms_ GUARDED_BY(mutex_);
};

}  // namespace alloy::prometheus::sample_text
