// The common part of every exporter: it exports a target that leads to itself, and answers scrapes.
// An exporter consists of its arguments and one function that creates a MetricsSource from them:
//
//   Result<Exporter> make(Arguments arguments, const Options& options);
//
//   extern const ComponentType prometheus_exporter_redis;
//   const ComponentType prometheus_exporter_redis = exporter_type<Arguments, make>(
//       "prometheus.exporter.redis", "Exports the statistics of a Redis server.");
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "component/component.h"
#include "components/shared/exporter/metrics.h"
#include "services/http/component_http.h"
#include "signals/targets.h"

namespace alloy {

class MemoryBudget;

struct ExporterExports {
  TargetList targets;

  static constexpr auto schema() {
    return fields(required<&ExporterExports::targets>(
        "targets", "Targets that lead to the exporter's metrics, for `prometheus.scrape`."));
  }
};

// One scrape of an exporter.
struct Scrape {
  // The scrape must stop at this time. It is slightly before the client's timeout, so that the
  // collected metrics still arrive.
  SteadyTime deadline;
  StopToken stop;     // Stopped when the client no longer waits.
  std::string query;  // The escaped query of the URL.

  // Returns the remaining time. It is never zero, which would mean no limit.
  Duration time_left() const;
};

// Handles scrapes for one set of arguments. Scrapes can run in parallel and outlive the component.
class MetricsHandler {
 public:
  virtual ~MetricsHandler() = default;
  virtual Task<net::ServerResponse> answer(net::ServerRequest request) = 0;
};

class MetricsSource : public MetricsHandler {
 public:
  // Adds the metrics of one scrape. Return an error only if there are no metrics to serve: the
  // scrape then fails with status 500, or 400 if the error is of kind invalid.
  virtual Task<Result<>> collect(Scrape scrape, Metrics* out) = 0;

  Task<net::ServerResponse> answer(net::ServerRequest request) final;

 private:
  friend class ExporterServer;

  // ExporterServer sets these members before the first scrape.
  Logger logger_;
  MetricFamilies build_info_;
  MemoryBudget* memory_ = nullptr;
};

// A source that blocks, for example to read files. read() runs on a thread for blocking work.
class BlockingMetricsSource : public MetricsSource {
 public:
  explicit BlockingMetricsSource(AnyExecutor blocking) : blocking_(std::move(blocking)) {}
  virtual Result<> read(Metrics& out) = 0;

  Task<Result<>> collect(Scrape scrape, Metrics* out) final;

 private:
  const AnyExecutor blocking_;
};

// The result of make().
struct Exporter {
  std::string instance;
  std::shared_ptr<MetricsHandler> source;
  // The prefix of the metric "<program>_build_info", by which dashboards find exporters. If it is
  // empty, the metric is omitted.
  std::string program = {};
  // True if the metrics describe this host, so cluster nodes can't share it.
  bool is_of_host = false;
  // The strand on which scrapes run. Exporters that query a server use scraping_strand(). If it is
  // null, scrapes run on the request's executor.
  AnyExecutor strand = {};
  // An optional function that derives the exported targets from the exporter's own target.
  std::function<std::vector<Target>(const Target& own)> targets = {};
};

// Answers the scrapes of a component for as long as it lives.
class ExporterServer {
 public:
  // Serves `exporter` in place of the previous one. Fails if the program has no HTTP server.
  Result<TargetList> serve(const Options& options, Exporter exporter);

 private:
  std::shared_ptr<struct ServedExporter> served_;
  ComponentHttp::Registration handler_;
};

template <class Arguments, Result<Exporter> (*make)(Arguments, const Options&)>
class ExporterComponent final : public ComponentWith<Arguments, ExporterExports> {
 public:
  using ComponentWith<Arguments, ExporterExports>::ComponentWith;

  Result<> update(Arguments arguments) override {
    TRY(Exporter exporter, make(std::move(arguments), this->options()));
    TRY(auto targets, server_.serve(this->options(), std::move(exporter)));
    this->set_exports({.targets = std::move(targets)});
    return {};
  }

 private:
  ExporterServer server_;
};

template <class Arguments, Result<Exporter> (*make)(Arguments, const Options&),
          auto check = nullptr>
constexpr ComponentType exporter_type(std::string_view name, std::string_view doc,
                                      Stability stability = Stability::generally_available) {
  ComponentType type{.name = name,
                     .doc = doc,
                     .stability = stability,
                     .arguments = &schema_of<Arguments>,
                     .exports = &schema_of<ExporterExports>,
                     .create = create<ExporterComponent<Arguments, make>>};
  if constexpr (check != nullptr) type.check_start = start_check<Arguments, check>;
  return type;
}

// The machine's name, which many exporters use as their instance.
std::string host_name();

}  // namespace alloy
