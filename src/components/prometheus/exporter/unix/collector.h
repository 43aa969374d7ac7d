// One source of metrics of the machine. A collector is made for each set of arguments and asked at
// every scrape, one scrape at a time, on a thread that may block.
#pragma once

#include <memory>

#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "components/prometheus/exporter/unix/arguments.h"
#include "components/prometheus/exporter/unix/metrics.h"
#include "components/prometheus/exporter/unix/sources.h"

namespace alloy::prometheus::exporter_unix {

class Collector {
 public:
  virtual ~Collector() = default;
  // Adds the collector's metrics, which are kept even if it then fails. Returns no_data() if the
  // machine has nothing of the kind.
  virtual Result<> collect(Metrics& out) = 0;
};

// Everything that a collector gets when it is created.
struct CollectorOptions {
  Paths paths;
  Arguments arguments;
  Logger logger;
  Clock& clock = real_clock();
  bool has_cpufreq = false;  // The cpufreq collector runs too.
};

// Fails if the arguments make no sense.
using CreateCollector = Result<std::unique_ptr<Collector>> (*)(const CollectorOptions& options);

// Creates a collector from a single function that only needs the file system paths.
template <Result<> (*function)(const Paths&, Metrics&)>
Result<std::unique_ptr<Collector>> create_plain(const CollectorOptions& options) {
  class Plain final : public Collector {
   public:
    explicit Plain(Paths paths) : paths_(std::move(paths)) {}
    Result<> collect(Metrics& out) override { return function(paths_, out); }

   private:
    Paths paths_;
  };
  return std::make_unique<Plain>(options.paths);
}

// Creates a stateful collector from the options.
template <class T>
Result<std::unique_ptr<Collector>> create_collector(const CollectorOptions& options) {
  TRY(auto collector, T::create(options));
  return std::unique_ptr<Collector>(std::move(collector));
}

}  // namespace alloy::prometheus::exporter_unix
