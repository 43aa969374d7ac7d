// Metrics of Datadog's agents and API, whatever their encoding.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <unordered_map>

#include "base/clock.h"
#include "base/mutex.h"
#include "components/otelcol/receiver/datadog/tags.h"
#include "components/otelcol/shared/telemetry_builder.h"
#include "signals/otlp/request_budget.h"

namespace alloy::otelcol::receiver_datadog {

// Knows when each series had its last point, because the next one starts there. For any thread.
class SeriesTimes {
 public:
  // Every `interval`, series without a point for `timeout` are forgotten; 0 means never.
  SeriesTimes(Clock& clock, Duration timeout, Duration interval)
      : clock_(clock), timeout_(timeout), interval_(interval) {}

  // Returns the time of the previous point, or 0 if there was none.
  uint64_t exchange(std::string_view series, uint64_t time_ns);

 private:
  struct Last {
    uint64_t time_ns = 0;
    uint64_t start_ns = 0;  // A request that was refused brings the same point again.
    SteadyTime seen;
  };
  // Beyond this many series all are forgotten, which only costs the next points their start times.
  static constexpr size_t series_max = 1'000'000;

  Clock& clock_;
  const Duration timeout_;
  const Duration interval_;
  Mutex mutex_;
  std::unordered_map<uint64_t, Last> last_ GUARDED_BY(mutex_);  // The key is a hash of the series.
  SteadyTime looked_at_ GUARDED_BY(mutex_);
};

enum class SeriesType : uint8_t { gauge, count, rate, sketch };

struct Sketch {
  uint64_t time_ns = 0;
  uint64_t count = 0;
  double min = 0;
  double max = 0;
  double sum = 0;
  otlp::List<int64_t> keys;
  otlp::List<uint64_t> counts;
};

class MetricWriter {
 public:
  using Builder = TelemetryBuilder<otlp::Metric>;

  struct Series {
    otlp::Metric* metric = nullptr;
    SeriesType type = SeriesType::gauge;
    otlp::Attributes attributes;
    int64_t interval = 0;  // A rate's interval in seconds.
    std::string key;
  };

  // `version` is the version of this program.
  MetricWriter(SeriesTimes& times, std::string_view version, size_t request_bytes = 0)
      : times_(times), version_(version), budget_(request_bytes) {}

  Scratch& scratch() { return builder_.scratch(); }
  Series series(std::string_view name, SeriesType type, const TagAttributes& attributes,
                int64_t interval = 0);
  void add(const Series& series, int64_t seconds, double value);
  void add_status(const Series& series, int64_t seconds, int64_t value);
  // Fails without adding a point if the sketch has an impossible bucket.
  Result<> add(const Series& series, const Sketch& sketch);
  // Charges a text that many series may repeat. Returns false if the budget is exceeded.
  bool repeat(size_t bytes) { return budget_.add_repeated(bytes); }
  // Fails if the series' texts, which each of their points repeats, exceed the budget.
  Result<otlp::Part> build() const {
    TRY(budget_.check());
    return builder_.build();
  }

 private:
  otlp::NumberDataPoint& add_point(const Series& series, int64_t seconds);

  SeriesTimes& times_;
  const std::string_view version_;
  Builder builder_;
  std::map<std::string, Builder::ScopeItems*, std::less<>> scopes_;  // The key is the resource.
  std::map<std::string, otlp::Metric*, std::less<>> metrics_;
  otlp::RequestBudget budget_;
};

// These parse the requests to /api/v1/series, /api/v2/series and /api/v1/check_run.
Result<> read_series_v1(std::string_view json, MetricWriter& writer);
Result<> read_series_v2_json(std::string_view json, MetricWriter& writer);
Result<> read_series_v2(std::string_view protobuf, MetricWriter& writer);
Result<> read_check_runs(std::string_view json, MetricWriter& writer);
// Newer agents send columns: /api/intake/metrics/v3/series.
Result<> read_series_v3(std::string_view protobuf, MetricWriter& writer);
// Parses distributions, which agents send as sketches.
Result<> read_sketches(std::string_view protobuf, MetricWriter& writer);

}  // namespace alloy::otelcol::receiver_datadog
