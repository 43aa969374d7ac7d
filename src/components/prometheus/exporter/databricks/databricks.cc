// prometheus.exporter.databricks exposes what Databricks' system tables say of costs, jobs,
// pipelines and queries.
#include <fmt/format.h>

#include "components/prometheus/exporter/databricks/queries.h"
#include "components/prometheus/exporter/databricks/warehouse.h"
#include "components/shared/exporter/exporter.h"
#include "components/shared/exporter/problems.h"
#include "components/shared/exporter/side_by_side.h"

namespace alloy::prometheus::exporter_databricks {
namespace {

constexpr size_t queries_at_once_max = 4;

struct Arguments {
  std::string server_hostname;
  std::string warehouse_http_path;
  std::string client_id;
  Secret client_secret;
  Duration query_timeout = 5min;
  Duration billing_lookback = 24h;
  Duration jobs_lookback = 3h;
  Duration pipelines_lookback = 3h;
  Duration queries_lookback = 2h;
  int64_t sla_threshold_seconds = 3600;
  bool collect_task_retries = false;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::server_hostname>("server_hostname", "Host name of the workspace."),
        required<&T::warehouse_http_path>("warehouse_http_path", "Path of the SQL warehouse."),
        required<&T::client_id>("client_id", "Client id of the service principal."),
        required<&T::client_secret>("client_secret", "Client secret of the service principal."),
        optional<&T::query_timeout>("query_timeout", "Timeout for a query."),
        optional<&T::billing_lookback>("billing_lookback", "Period for costs."),
        optional<&T::jobs_lookback>("jobs_lookback", "Period for jobs."),
        optional<&T::pipelines_lookback>("pipelines_lookback", "Period for pipelines."),
        optional<&T::queries_lookback>("queries_lookback", "Period for queries."),
        optional<&T::sla_threshold_seconds>("sla_threshold_seconds",
                                            "Maximum expected duration of a job, in seconds."),
        optional<&T::collect_task_retries>("collect_task_retries",
                                           "Whether to export retried tasks."));
  }
  Result<> check() const {
    if (server_hostname.empty()) return fail("server_hostname must be specified");
    if (warehouse_http_path.empty()) return fail("warehouse_http_path must be specified");
    if (client_id.empty()) return fail("client_id must be specified");
    if (client_secret.empty()) return fail("client_secret must be specified");
    return {};
  }
  Duration lookback(std::string_view subject) const {
    return subject == "billing"     ? billing_lookback
           : subject == "jobs"      ? jobs_lookback
           : subject == "pipelines" ? pipelines_lookback
                                    : queries_lookback;
  }
};

int64_t seconds_of(Duration duration) {
  return std::chrono::duration_cast<std::chrono::seconds>(duration).count();
}

class Databricks final : public MetricsSource {
 public:
  Databricks(Arguments arguments, std::unique_ptr<net::HttpClient> client, Logger logger)
      : arguments_(std::move(arguments)),
        warehouse_("https://" + arguments_.server_hostname, arguments_.warehouse_http_path,
                   std::move(client)),
        problems_(std::move(logger)) {}

  Task<Result<>> collect(Scrape scrape, Metrics* out) override;

 private:
  const Arguments arguments_;
  Warehouse warehouse_;
  Problems problems_;
};

Task<Result<>> Databricks::collect(Scrape scrape, Metrics* out) {
  std::vector<sql::Query> asked(queries().begin(), queries().end());
  if (arguments_.collect_task_retries)
    asked.insert(asked.end(), queries_about_tasks().begin(), queries_about_tasks().end());
  std::map<std::string_view, bool> worked;  // Whether the queries succeeded, by subject.
  std::map<std::string_view, bool> stages = {
      {"billing_cost", true}, {"billing_dbus", true}, {"price_changes", true}};
  bool is_up = false;
  co_await run_side_by_side(asked.size(), queries_at_once_max, [&](size_t i) -> Task<> {
    const sql::Query& query = asked[i];
    const SteadyTime deadline =
        std::min(scrape.deadline, real_clock().steady() + arguments_.query_timeout);
    const auto rows =
        co_await warehouse_.query(statement(query, seconds_of(arguments_.lookback(query.collector)),
                                            arguments_.sla_threshold_seconds),
                                  deadline, scrape.stop);
    problems_.note(query.prefix, rows ? Result<>() : std::unexpected(rows.error()));
    if (rows) sql::add_rows(*rows, query, {}, *out);
    is_up |= rows.has_value();
    const auto subject = worked.emplace(query.collector, true).first;
    subject->second &= rows.has_value();
    if (query.collector != "billing") co_return;
    const std::string_view column = query.metrics.front().column;
    stages[column.starts_with("dbus")   ? "billing_dbus"
           : column.starts_with("cost") ? "billing_cost"
                                        : "price_changes"] = rows.has_value();
  });
  out->gauge("databricks_exporter_up", "Whether Databricks answered.", {}, is_up ? 1 : 0);
  for (const auto& [subject, is_good] : worked)
    out->gauge("databricks_scrape_status", "Whether all about the subject could be asked.",
               {{"query", subject}}, is_good ? 1 : 0);
  for (const auto& [stage, is_good] : stages)
    out->gauge("databricks_billing_scrape_errors", "Whether asking for costs failed.",
               {{"stage", stage}}, is_good ? 0 : 1);
  out->gauge("databricks_exporter_info", "How far back the exporter counts.",
             {{"billing_window", format_duration(arguments_.billing_lookback)},
              {"jobs_window", format_duration(arguments_.jobs_lookback)},
              {"pipelines_window", format_duration(arguments_.pipelines_lookback)},
              {"queries_window", format_duration(arguments_.queries_lookback)},
              {"version", ""}},
             1);
  co_return Result<>();
}

Result<Exporter> make(Arguments arguments, const Options& options) {
  TRY(arguments.check());
  net::HttpClientOptions client;
  client.proxy.from_environment = true;
  client.oauth2 =
      net::OAuth2{.client_id = arguments.client_id,
                  .client_secret = arguments.client_secret.value,
                  .scopes = {"all-apis"},
                  .token_url = fmt::format("https://{}/oidc/v1/token", arguments.server_hostname),
                  .proxy = client.proxy};
  TRY(auto http, net::HttpClient::create(options.executor.any(), std::move(client)));
  const std::string instance = arguments.server_hostname;
  return Exporter{
      .instance = instance,
      .source = std::make_shared<Databricks>(std::move(arguments), std::move(http), options.logger),
      .program = "databricks"};
}

}  // namespace
}  // namespace alloy::prometheus::exporter_databricks

namespace alloy {

extern constexpr ComponentType prometheus_exporter_databricks =
    exporter_type<prometheus::exporter_databricks::Arguments, prometheus::exporter_databricks::make,
                  &prometheus::exporter_databricks::Arguments::check>(
        "prometheus.exporter.databricks",
        "Exports metrics about costs, jobs, pipelines and queries from Databricks.");

}  // namespace alloy
