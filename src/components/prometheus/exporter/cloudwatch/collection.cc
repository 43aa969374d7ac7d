#include "components/prometheus/exporter/cloudwatch/collection.h"

#include <algorithm>
#include <span>

#include <fmt/format.h>

#include "components/shared/exporter/side_by_side.h"

namespace alloy::prometheus::exporter_cloudwatch {
namespace {

constexpr size_t jobs_at_once_max = 5;
constexpr size_t queries_max = 500;  // CloudWatch's limit for a request.

int64_t seconds_of(Duration duration) {
  return std::chrono::duration_cast<std::chrono::seconds>(duration).count();
}

struct Window {
  int64_t period;
  int64_t start;
  int64_t end;
};

// Returns the time range to request, aligned to whole CloudWatch periods.
Window window_of(const MetricArguments& metric, const JobArguments& job) {
  const int64_t period = std::max<int64_t>(seconds_of(metric.period.value_or(job.period)), 1);
  const int64_t length = seconds_of(metric.length.value_or(job.length.value_or(0s)));
  const int64_t now = to_unix_milliseconds(real_clock().wall()) / 1000 - seconds_of(job.delay);
  const int64_t end = now / period * period;
  return {.period = period, .start = end - std::max(length, period), .end = end};
}

bool has_just(const Dimensions& dimensions, const std::vector<std::string>& names) {
  return names.empty() || (dimensions.size() == names.size() &&
                           std::ranges::all_of(names, [&](const std::string& name) {
                             return dimensions.contains(name);
                           }));
}

}  // namespace

Api& Collection::api(const std::string& region, const Role& role) {
  auto& found = apis_[{region, role}];
  if (!found)
    found = std::make_unique<Api>(region, role, !arguments_.fips_disabled, executor_, counts_);
  return *found;
}

Task<Result<>> Collection::get_values(const MetricArguments* metric, Place place,
                                      std::vector<Wanted> wanted, SeriesWriter* out,
                                      StopToken stop) {
  const Window window = window_of(*metric, *place.job);
  const bool fills = metric->nil_to_zero.value_or(place.job->nil_to_zero.value_or(true));
  const bool adds_time = metric->add_cloudwatch_timestamp.value_or(place.adds_time.value_or(false));
  for (size_t start = 0; start < wanted.size(); start += queries_max) {
    const std::span batch =
        std::span(wanted).subspan(start, std::min(queries_max, wanted.size() - start));
    std::vector<Query> queries;
    for (Wanted& one : batch) {
      one.query.period = window.period;
      queries.push_back(one.query);
    }
    CO_TRY(const auto points,
           co_await place.api->get_data(std::move(queries), window.start, window.end, stop));
    for (size_t i = 0; i < batch.size(); ++i) {
      const auto& point = points[i];
      // A filled-in 0 would get the scrape's time, so later values with own timestamps would be
      // older.
      if (!point && (!fills || adds_time)) continue;
      out->add(batch[i].metric, batch[i].series, point ? point->value : 0,
               point && adds_time ? point->seconds * 1000 : 0);
    }
  }
  co_return Result<>();
}

Task<Result<>> Collection::discover(const void* job, Place place, SeriesWriter* out,
                                    StopToken stop) {
  const auto& discovery = *static_cast<const DiscoveryArguments*>(job);
  const Service& service = *find_service(discovery.type);
  CO_TRY(const std::vector<Resource> resources,
         co_await place.api->find_resources(&service, discovery.search_tags, stop));
  for (const Resource& resource : resources) out->add_resource(service.metrics, resource);
  const bool has_resources = !service.resources.empty();
  if (has_resources && resources.empty()) co_return Result<>();
  const Association association(service, resources);
  std::vector<std::string> exported;
  for (const std::string_view name : {service.metrics, service.alias})
    if (const auto tags = arguments_.discovery_exported_tags.find(std::string(name));
        tags != arguments_.discovery_exported_tags.end())
      exported = tags->second;
  for (const MetricArguments& metric : discovery.job.metric) {
    CO_TRY(const auto found,
           co_await place.api->list_metrics(std::string(service.metrics), metric.name,
                                            discovery.recently_active_only, stop));
    std::vector<Wanted> wanted;
    for (const Metric& one : found) {
      if (!has_just(one.dimensions, discovery.dimension_name_requirements)) continue;
      const Resource* resource = association.find(one.dimensions);
      if (resource == nullptr && association.is_about_resources(one.dimensions)) continue;
      Series series{.name = resource == nullptr ? "global" : resource->arn,
                    .region = place.api->region(),
                    .account = place.account,
                    .dimensions = one.dimensions,
                    .custom_tags = discovery.job.custom_tags};
      for (const std::string& tag : exported) {
        const auto value = resource == nullptr
                               ? std::map<std::string, std::string>::const_iterator()
                               : resource->tags.find(tag);
        const bool is_there = resource != nullptr && value != resource->tags.end();
        series.tags.emplace(tag, is_there ? value->second : "");
      }
      for (const std::string& statistic : metric.statistics)
        wanted.push_back({.query = {.metric = one, .statistic = statistic},
                          .metric = metric_name(service.metrics, metric.name, statistic),
                          .series = series});
    }
    CO_TRY(co_await get_values(&metric, place, std::move(wanted), out, stop));
  }
  co_return Result<>();
}

Task<Result<>> Collection::read_static(const void* job, Place place, SeriesWriter* out,
                                       StopToken stop) {
  const auto& fixed = *static_cast<const StaticArguments*>(job);
  const Series series{.name = fixed.label,
                      .region = place.api->region(),
                      .account = place.account,
                      .dimensions = {fixed.dimensions.begin(), fixed.dimensions.end()},
                      .custom_tags = fixed.job.custom_tags};
  for (const MetricArguments& metric : fixed.job.metric) {
    const Window window = window_of(metric, fixed.job);
    Query query{.metric = {.service = fixed.name_space,
                           .name = metric.name,
                           .dimensions = series.dimensions},
                .period = window.period};
    CO_TRY(const auto points,
           co_await place.api->get_statistics(std::move(query), metric.statistics, window.start,
                                              window.end, stop));
    for (const std::string& statistic : metric.statistics) {
      const auto point = points.find(statistic);
      if (point == points.end()) continue;  // Grafana Alloy skips it too, despite nil_to_zero.
      out->add(metric_name(fixed.name_space, metric.name, statistic), series, point->second.value,
               metric.add_cloudwatch_timestamp.value_or(false) ? point->second.seconds * 1000 : 0);
    }
  }
  co_return Result<>();
}

Task<Result<>> Collection::read_custom(const void* job, Place place, SeriesWriter* out,
                                       StopToken stop) {
  const auto& custom = *static_cast<const CustomArguments*>(job);
  for (const MetricArguments& metric : custom.job.metric) {
    CO_TRY(const auto found, co_await place.api->list_metrics(custom.name_space, metric.name,
                                                              custom.recently_active_only, stop));
    std::vector<Wanted> wanted;
    for (const Metric& one : found) {
      if (!has_just(one.dimensions, custom.dimension_name_requirements)) continue;
      for (const std::string& statistic : metric.statistics)
        wanted.push_back({.query = {.metric = one, .statistic = statistic},
                          .metric = metric_name(custom.name_space, metric.name, statistic),
                          .series = {.name = custom.label,
                                     .region = place.api->region(),
                                     .account = place.account,
                                     .dimensions = one.dimensions,
                                     .custom_tags = custom.job.custom_tags}});
    }
    CO_TRY(co_await get_values(&metric, place, std::move(wanted), out, stop));
  }
  co_return Result<>();
}

Task<> Collection::run_job(const JobArguments* job, Place place, const void* what, Work work,
                           SeriesWriter* out, StopToken stop) {
  place.job = job;
  const std::vector<Role> own = {{}};
  for (const std::string& region : job->regions) {
    for (const Role& role : job->role.empty() ? own : job->role) {
      place.api = &api(region, role);
      auto account = co_await api(arguments_.sts_region, role).account(stop);
      problems_.note("the account", account ? Result<>() : std::unexpected(account.error()));
      place.account = account ? *account : Account();
      const auto done = co_await (this->*work)(what, place, out, stop);
      problems_.note(fmt::format("{} in {}", place.name, region), done);
    }
  }
}

Task<> Collection::run(StopToken stop, Metrics* out) {
  struct Job {
    const JobArguments* job;
    const void* what;
    Work work;
    std::string name;
    std::optional<bool> adds_time;
  };
  std::vector<Job> jobs;
  for (const auto& job : arguments_.discovery)
    jobs.push_back({&job.job, &job, &Collection::discover, job.type, job.add_cloudwatch_timestamp});
  for (const auto& job : arguments_.static_jobs)
    jobs.push_back({&job.job, &job, &Collection::read_static, job.label, std::nullopt});
  for (const auto& job : arguments_.custom_namespace)
    jobs.push_back(
        {&job.job, &job, &Collection::read_custom, job.label, job.add_cloudwatch_timestamp});
  SeriesWriter writer(arguments_.labels_snake_case, *out);
  co_await run_side_by_side(jobs.size(), jobs_at_once_max, [&](size_t i) -> Task<> {
    const Job& job = jobs[i];
    co_await run_job(job.job, {.adds_time = job.adds_time, .name = job.name}, job.what, job.work,
                     &writer, stop);
  });
  duplicates_ += writer.duplicates();
  add_own(duplicates_, *out);
}

void Collection::add_own(uint64_t duplicates, Metrics& out) const {
  const auto count = [&](std::string_view name, std::string_view help, uint64_t value) {
    out.counter(fmt::format("yace_cloudwatch_{}", name), help, {}, static_cast<double>(value));
  };
  constexpr std::string_view requests = "Requests to that interface of AWS.";
  count("apigatewayapi_requests_total", requests, 0);
  count("autoscalingapi_requests_total", requests, counts_.auto_scaling);
  count("dmsapi_requests_total", requests, 0);
  count("ec2api_requests_total", requests, 0);
  count("storagegatewayapi_requests_total", requests, 0);
  count("targetgroupapi_requests_total", requests, 0);
  count("resourcegrouptaggingapi_requests_total", requests, counts_.get_resources);
  count("getmetricdata_requests_total", requests, counts_.get_metric_data);
  count("getmetricstatistics_requests_total", requests, counts_.get_metric_statistics);
  count("getmetricdata_metrics_requested_total",
        "Metrics that were asked for, which is what AWS charges for.", counts_.metrics_requested);
  count("duplicate_metrics_filtered", "Series that came more than once.", duplicates);
  for (const auto& [name, value] :
       {std::pair<std::string_view, uint64_t>("GetMetricData", counts_.get_metric_data),
        {"GetMetricStatistics", counts_.get_metric_statistics},
        {"ListMetrics", counts_.list_metrics}})
    if (value > 0)
      out.counter("yace_cloudwatch_requests_total", "Requests to CloudWatch.", {{"api_name", name}},
                  static_cast<double>(value));
}

}  // namespace alloy::prometheus::exporter_cloudwatch
