// A metric of type summary: the 0.5, 0.9 and 0.99 quantiles of what was observed in the last ten
// minutes, as the metrics about service discovery have them.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/metrics.h"
#include "base/mutex.h"

namespace alloy::discovery {

class Summary {
 public:
  // The summary's series appear in `registry` for as long as the registry lives.
  Summary(MetricRegistry& registry, Clock& clock, std::string name, std::string help);

  // Makes the series with these labels appear before the first observation.
  void add(const MetricLabels& labels);
  // Any thread may call this.
  void observe(Duration duration, const MetricLabels& labels = {});

 private:
  struct Series {
    std::deque<std::pair<SteadyTime, double>> recent;
    double sum = 0;
    double count = 0;
  };
  struct State {
    std::string name;
    std::string help;
    Mutex mutex;
    std::map<MetricLabels, Series> series GUARDED_BY(mutex);
  };
  static void collect(State& state, SteadyTime now, MetricFamilies& out);

  Clock& clock_;
  std::shared_ptr<State> state_;
};

// The summaries of one component by name: they outlive the discoverers that feed them.
class Summaries {
 public:
  Summaries(MetricRegistry& registry, Clock& clock) : registry_(registry), clock_(clock) {}
  Summary& get(const std::string& name, std::string_view help);

 private:
  MetricRegistry& registry_;
  Clock& clock_;
  std::map<std::string, Summary> summaries_;
};

}  // namespace alloy::discovery
