// Gets the metrics of all jobs from AWS.
#pragma once

#include <map>
#include <memory>

#include "components/prometheus/exporter/cloudwatch/jobs.h"
#include "components/prometheus/exporter/cloudwatch/series.h"
#include "components/shared/exporter/problems.h"

namespace alloy::prometheus::exporter_cloudwatch {

// All calls must be made on one strand.
class Collection {
 public:
  Collection(Arguments arguments, Executor& executor, Logger logger)
      : arguments_(std::move(arguments)), executor_(executor), problems_(std::move(logger)) {}

  Task<> run(StopToken stop, Metrics* out);

 private:
  // A job together with one region and one role in which it runs.
  struct Place {
    Api* api = nullptr;
    Account account;
    const JobArguments* job = nullptr;
    std::optional<bool> adds_time;  // The job's timestamp setting, if any.
    std::string name;  // The `name` label of its series; for a discovered resource, the resource's.
  };
  // One value to get, and the series that it becomes.
  struct Wanted {
    Query query;
    std::string metric;
    Series series;
  };
  using Work = Task<Result<>> (Collection::*)(const void* job, Place place, SeriesWriter* out,
                                              StopToken stop);

  Api& api(const std::string& region, const Role& role);
  Task<> run_job(const JobArguments* job, Place place, const void* what, Work work,
                 SeriesWriter* out, StopToken stop);
  Task<Result<>> discover(const void* job, Place place, SeriesWriter* out, StopToken stop);
  Task<Result<>> read_static(const void* job, Place place, SeriesWriter* out, StopToken stop);
  Task<Result<>> read_custom(const void* job, Place place, SeriesWriter* out, StopToken stop);
  // The values of one metric in many series.
  Task<Result<>> get_values(const MetricArguments* metric, Place place, std::vector<Wanted> wanted,
                            SeriesWriter* out, StopToken stop);
  void add_own(uint64_t duplicates, Metrics& out) const;

  const Arguments arguments_;
  Executor& executor_;
  Problems problems_;
  Counts counts_;
  std::map<std::pair<std::string, Role>, std::unique_ptr<Api>> apis_;
  uint64_t duplicates_ = 0;
};

}  // namespace alloy::prometheus::exporter_cloudwatch
