// Samples of metrics as test files write them, which is how targets expose them, and as they flow.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "app/testing/item.h"
#include "base/clock.h"
#include "schema/fields.h"
#include "signals/metrics/metric_batch.h"

namespace alloy::app::testing {

struct MetricSamples {
  std::string at;
  std::string samples;

  static constexpr auto schema() {
    using T = MetricSamples;
    return fields(required<&T::at>("at", "Id of the component: \"prometheus.relabel.all\"."),
                  required<&T::samples>(
                      "samples",
                      "One sample per line, as in a scrape: http_requests_total{code=\"200\"} 5. "
                      "The value `stale` marks the end of a series. The value `histogram` expects "
                      "a native histogram; tests can't send any."));
  }
  Result<> validate() const;
};

struct SampleLine {
  LabelSet labels;  // With the metric's name.
  double value = 0;
  std::optional<int64_t> timestamp_ms;
  bool is_histogram = false;  // A native one, of which only the series is compared.

  Item to_item() const;
};

Result<std::vector<SampleLine>> parse_samples(std::string_view text);

// Samples as a batch, whose series live as long as this.
class SampleBatch {
 public:
  SampleBatch(const std::vector<SampleLine>& lines, WallTime now, SeriesStore& store);

  MetricBatch batch() const { return {.samples = samples_}; }

 private:
  std::vector<SeriesRef> series_;
  std::vector<Sample> samples_;
};

void append_items(const MetricBatch& batch, const SeriesStore& store, std::vector<Item>& out);

}  // namespace alloy::app::testing
