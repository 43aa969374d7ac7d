// prometheus.exporter.gcp exposes metrics of Google Cloud Monitoring.
#include <atomic>

#include <fmt/chrono.h>
#include <fmt/format.h>

#include "base/text.h"
#include "components/prometheus/exporter/gcp/time_series.h"
#include "components/shared/cloud_tokens/google.h"
#include "components/shared/clouds/page_tokens.h"
#include "components/shared/exporter/exporter.h"
#include "components/shared/exporter/problems.h"
#include "components/shared/exporter/side_by_side.h"
#include "net/http/client/http_client.h"
#include "net/url.h"
#include "text/digest.h"

namespace alloy::prometheus::exporter_gcp {
namespace {

constexpr std::string_view address = "https://monitoring.googleapis.com/v3";
constexpr std::string_view scope = "https://www.googleapis.com/auth/monitoring.read";
constexpr size_t requests_at_once_max = 10;
constexpr int tries_max = 5;

struct Arguments {
  std::vector<std::string> project_ids;
  std::vector<std::string> metrics_prefixes;
  std::vector<std::string> extra_filters;
  Duration request_interval = 5min;
  Duration request_offset = 0s;
  bool ingest_delay = false;
  bool drop_delegated_projects = false;
  Duration gcp_client_timeout = 15s;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::project_ids>("project_ids", "Ids of the projects."),
        required<&T::metrics_prefixes>("metrics_prefixes", "Prefixes of the metrics' types."),
        optional<&T::extra_filters>("extra_filters",
                                    "Filters for some metrics: <prefix of the type>:<filter>."),
        optional<&T::request_interval>("request_interval",
                                       "How far back to look for the newest value."),
        optional<&T::request_offset>("request_offset",
                                     "Distance of this period from the current time."),
        optional<&T::ingest_delay>("ingest_delay",
                                   "Whether to increase the distance by the time that Google needs "
                                   "to provide a metric's values."),
        optional<&T::drop_delegated_projects>(
            "drop_delegated_projects",
            "Whether to drop metrics of other projects that a project monitors."),
        optional<&T::gcp_client_timeout>("gcp_client_timeout", "Timeout for a request."));
  }
  Result<> validate() const {
    if (project_ids.empty()) return fail("no project_ids defined");
    if (metrics_prefixes.empty()) return fail("at least 1 metrics_prefixes is required");
    for (const std::string& filter : extra_filters)
      if (!filter.contains(':'))
        return fail(filter +
                    " is an invalid filter a filter must be of the form "
                    "<metric_type>:<filter_expression>");
    return {};
  }
};

std::string time_text(WallTime time) {
  return fmt::format("{:%Y-%m-%dT%H:%M:%SZ}", std::chrono::floor<std::chrono::seconds>(time));
}

class Gcp final : public MetricsSource {
 public:
  Gcp(Arguments arguments, std::shared_ptr<net::HttpClient> client,
      std::shared_ptr<cloud_tokens::TokenSource> tokens, Logger logger)
      : arguments_(std::move(arguments)),
        client_(std::move(client)),
        tokens_(std::move(tokens)),
        problems_(std::move(logger)) {
    for (const std::string& project : arguments_.project_ids) projects_[project];
  }

  Task<Result<>> collect(Scrape scrape, Metrics* out) override;

 private:
  struct Counts {
    std::atomic<uint64_t> requests = 0;
    std::atomic<uint64_t> scrapes = 0;
    std::atomic<uint64_t> errors = 0;
  };

  Task<Result<JsonDocument>> ask(Scrape scrape, std::string url, Counts* counts);
  Task<Result<>> read_project(Scrape scrape, std::string project, Counts* counts, Metrics* out);
  Task<Result<>> read_metric(Scrape scrape, std::string project, Descriptor descriptor,
                             Counts* counts, Metrics* out);
  std::string filter_of(const std::string& project, const Descriptor& descriptor) const;
  static void add_own(std::string_view project, const Counts& counts, bool worked, double seconds,
                      Metrics& out);

  const Arguments arguments_;
  const std::shared_ptr<net::HttpClient> client_;
  const std::shared_ptr<cloud_tokens::TokenSource> tokens_;
  Problems problems_;
  std::map<std::string, Counts> projects_;  // Never gets new keys after construction.
  DeltaSums sums_;
};

Task<Result<JsonDocument>> Gcp::ask(Scrape scrape, std::string url, Counts* counts) {
  for (int tried = 1;; ++tried) {
    CO_TRY(const auto token, co_await cloud_tokens::TokenSource::get(tokens_, scrape.stop));
    net::Request request;
    request.url = url;
    request.timeout = std::min(arguments_.gcp_client_timeout, scrape.time_left());
    request.headers.set("Authorization", token.authorization);
    ++counts->requests;
    CO_TRY(const auto response, co_await client_->fetch(std::move(request), scrape.stop));
    if (response.is_success()) co_return JsonDocument::parse(response.body);
    if (response.status != 503 || tried >= tries_max) {
      const auto document = JsonDocument::parse(response.body);
      const std::string_view why = document ? document->root()["error"]["message"].text() : "";
      co_return fail(fmt::format("{}: {}", response.status_line, why));
    }
    co_await sleep_for(std::min<Duration>(std::chrono::seconds(tried), scrape.time_left()),
                       scrape.stop);
  }
}

std::string Gcp::filter_of(const std::string& project, const Descriptor& descriptor) const {
  std::string filter = fmt::format("metric.type={}", quote(descriptor.type));
  if (arguments_.drop_delegated_projects)
    filter = fmt::format("project={} AND {}", quote(project), filter);
  for (const std::string& extra : arguments_.extra_filters) {
    const size_t colon = extra.find(':');
    if (descriptor.type.starts_with(extra.substr(0, colon)))
      filter += fmt::format(" AND ({})", extra.substr(colon + 1));
  }
  return filter;
}

Task<Result<>> Gcp::read_metric(Scrape scrape, std::string project, Descriptor descriptor,
                                Counts* counts, Metrics* out) {
  WallTime end = real_clock().wall() - arguments_.request_offset;
  if (arguments_.ingest_delay) end -= descriptor.ingest_delay;
  const std::string url = fmt::format(
      "{}/projects/{}/timeSeries?{}", address, project,
      net::encode_query({{"filter", filter_of(project, descriptor)},
                         {"interval.startTime", time_text(end - arguments_.request_interval)},
                         {"interval.endTime", time_text(end)}}));
  std::string token;
  for (PageTokens pages;;) {
    CO_TRY(
        const JsonDocument answer,
        co_await ask(scrape, token.empty() ? url : url + "&pageToken=" + net::escape_query(token),
                     counts));
    for (const JsonNode& series : answer.root()["timeSeries"].elements())
      add_series(series, descriptor, sums_, real_clock().steady(), *out);
    token = answer.root()["nextPageToken"].text();
    if (token.empty()) break;
    CO_TRY(pages.add(token));
  }
  co_return Result<>();
}

Task<Result<>> Gcp::read_project(Scrape scrape, std::string project, Counts* counts, Metrics* out) {
  std::map<std::string, Descriptor> descriptors;  // Deduplicates, since prefixes may overlap.
  for (const std::string& prefix : arguments_.metrics_prefixes) {
    std::string filter = fmt::format("metric.type = starts_with({})", quote(prefix));
    if (arguments_.drop_delegated_projects)
      filter = fmt::format("project = {} AND {}", quote(project), filter);
    const std::string url = fmt::format("{}/projects/{}/metricDescriptors?filter={}", address,
                                        project, net::escape_query(filter));
    std::string token;
    for (PageTokens pages;;) {
      CO_TRY(
          const JsonDocument answer,
          co_await ask(scrape, token.empty() ? url : url + "&pageToken=" + net::escape_query(token),
                       counts));
      for (const JsonNode& node : answer.root()["metricDescriptors"].elements()) {
        Descriptor descriptor = Descriptor::read(node);
        descriptors.insert_or_assign(descriptor.type, descriptor);
      }
      token = answer.root()["nextPageToken"].text();
      if (token.empty()) break;
      CO_TRY(pages.add(token));
    }
  }
  std::vector<Descriptor> all;
  for (auto& [type, descriptor] : descriptors) all.push_back(std::move(descriptor));
  Result<> result;
  co_await run_side_by_side(all.size(), requests_at_once_max, [&](size_t i) -> Task<> {
    auto done = co_await read_metric(scrape, project, all[i], counts, out);
    if (!done) result = std::unexpected(std::move(done).error().with_context(all[i].type));
  });
  co_return result;
}

void Gcp::add_own(std::string_view project, const Counts& counts, bool worked, double seconds,
                  Metrics& out) {
  const auto count = [&](std::string_view name, std::string_view help, uint64_t value) {
    out.counter(fmt::format("stackdriver_monitoring_{}", name), help, {{"project_id", project}},
                static_cast<double>(value));
  };
  count("api_calls_total", "Requests to Google.", counts.requests);
  count("scrapes_total", "Scrapes.", counts.scrapes);
  count("scrape_errors_total", "Scrapes that missed something.", counts.errors);
  const auto gauge = [&](std::string_view name, std::string_view help, double value) {
    out.gauge(fmt::format("stackdriver_monitoring_last_scrape_{}", name), help,
              {{"project_id", project}}, value);
  };
  gauge("error", "Whether the last scrape missed something.", worked ? 0 : 1);
  gauge("timestamp", "When it was, in seconds since the epoch.",
        static_cast<double>(to_unix_milliseconds(real_clock().wall())) / 1000);
  gauge("duration_seconds", "How long it took.", seconds);
}

Task<Result<>> Gcp::collect(Scrape scrape, Metrics* out) {
  const std::vector<std::string>& names = arguments_.project_ids;
  co_await run_side_by_side(names.size(), requests_at_once_max, [&](size_t i) -> Task<> {
    Counts& counts = projects_.at(names[i]);
    const SteadyTime start = real_clock().steady();
    const auto done = co_await read_project(scrape, names[i], &counts, out);
    problems_.note("project " + names[i], done);
    ++counts.scrapes;
    if (!done) ++counts.errors;
    add_own(names[i], counts, done.has_value(),
            std::chrono::duration<double>(real_clock().steady() - start).count(), *out);
  });
  sums_.sweep(real_clock().steady());
  co_return Result<>();
}

Result<Exporter> make(Arguments arguments, const Options& options) {
  TRY(std::shared_ptr<net::HttpClient> client,
      net::HttpClient::create(options.executor.any(), {.proxy = {.from_environment = true}}));
  TRY(auto cloud_context, clouds::make_context(options.executor, options.clock));
  auto tokens = cloud_tokens::google_tokens(std::move(cloud_context), "", std::string(scope));
  return Exporter{// As in Grafana Alloy, `instance` is an opaque hash.
                  .instance = sha256_hex(options.global_id()).substr(0, 32),
                  .source = std::make_shared<Gcp>(std::move(arguments), std::move(client),
                                                  std::move(tokens), options.logger),
                  .program = "gcp"};
}

}  // namespace
}  // namespace alloy::prometheus::exporter_gcp

namespace alloy {

extern constexpr ComponentType prometheus_exporter_gcp =
    exporter_type<prometheus::exporter_gcp::Arguments, prometheus::exporter_gcp::make>(
        "prometheus.exporter.gcp", "Exports metrics from Google Cloud Monitoring.");

}  // namespace alloy
