// prometheus.exporter.mssql exposes what a Microsoft SQL Server says of itself, or what one asks
// it.

#include "base/error_context.h"
#include "base/executor.h"
#include "base/mutex.h"
#include "components/prometheus/exporter/mssql/collector.h"
#include "components/shared/exporter/client_library.h"
#include "components/shared/exporter/exporter.h"
#include "components/shared/exporter/problems.h"
#include "components/shared/mssql/connection.h"

namespace alloy::prometheus::exporter_mssql {
namespace {

struct Arguments {
  Secret connection_string;
  std::string connection_name;
  int64_t max_idle_connections = 3;
  int64_t max_open_connections = 3;
  Duration max_connection_lifetime = 0s;
  Duration timeout = 10s;
  OptionalSecret query_config;

  static constexpr auto schema() {
    using T = Arguments;
    constexpr std::string_view one_connection = "Each scrape opens one connection and closes it.";
    return fields(
        required<&T::connection_string>(
            "connection_string",
            "Address and login of the server: sqlserver://user:password@host."),
        optional<&T::connection_name>("connection_name",
                                      "Name of the server, which becomes the label target of all "
                                      "metrics. It also adds up and scrape_duration_seconds."),
        optional<&T::max_idle_connections>("max_idle_connections",
                                           "Maximum number of idle connections.")
            .ignored(one_connection),
        optional<&T::max_open_connections>("max_open_connections", "Maximum number of connections.")
            .ignored(one_connection),
        optional<&T::max_connection_lifetime>("max_connection_lifetime",
                                              "How long a connection is kept.")
            .ignored(one_connection),
        optional<&T::timeout>("timeout", "Timeout for all queries of a scrape."),
        optional<&T::query_config>("query_config",
                                   "Queries that replace the built-in ones, in the YAML format of "
                                   "sql_exporter's collectors."));
  }
  Result<> validate() const {
    if (max_open_connections < 1) return fail("max_open_connections must be at least 1");
    if (max_idle_connections < 1) return fail("max_idle_connections must be at least 1");
    if (max_connection_lifetime < 0s) return fail("max_connection_lifetime must not be negative");
    if (timeout <= 0s) return fail("timeout must be positive");
    TRY(with_context(collector(), "invalid query_config"));
    return {};
  }
  Result<Collector> collector() const {
    if (query_config.value.empty()) return Collector::standard();
    return Collector::parse(query_config.value);
  }
};

class Mssql final : public MetricsSource {
 public:
  Mssql(Arguments arguments, mssql::DataSource server, Collector collector, Logger logger)
      : arguments_(std::move(arguments)),
        server_(std::move(server)),
        collector_(std::move(collector)),
        problems_(std::move(logger)) {}

  Task<Result<>> collect(Scrape scrape, Metrics* out) override {
    const sql::Limits limits{
        .deadline = std::min(scrape.deadline, real_clock().steady() + arguments_.timeout),
        .stop = scrape.stop};
    co_return co_await run_on_own_thread([this, &limits, out] {
      read(limits, *out);
      return Result<>();
    });
  }

 private:
  void read(const sql::Limits& limits, Metrics& out);
  Result<> ask(const sql::Limits& limits, LabelViews labels, Metrics& out);

  struct Answer {
    SteadyTime at;
    std::vector<sql::Rows> rows;  // The result of each query.
  };

  const Arguments arguments_;
  const mssql::DataSource server_;
  const Collector collector_;
  Problems problems_;
  Mutex mutex_;
  std::optional<Answer> last_ GUARDED_BY(mutex_);
};

void Mssql::read(const sql::Limits& limits, Metrics& out) {
  const SteadyTime start = real_clock().steady();
  std::vector<LabelView> labels;
  if (!arguments_.connection_name.empty())
    labels.emplace_back("target", arguments_.connection_name);
  const auto done = ask(limits, labels, out);
  problems_.note("the server", done);
  if (labels.empty()) return;
  out.add(MetricKind::gauge, "up", "1 if the target is reachable, or 0 if the scrape failed",
          labels, done ? 1 : 0);
  out.add(MetricKind::gauge, "scrape_duration_seconds",
          "How long it took to scrape the target in seconds", labels,
          std::chrono::duration<double>(real_clock().steady() - start).count());
}

Result<> Mssql::ask(const sql::Limits& limits, LabelViews labels, Metrics& out) {
  std::optional<Answer> answer;
  if (collector_.min_interval > 0s) {
    const MutexLock lock(mutex_);
    if (last_ && real_clock().steady() - last_->at < collector_.min_interval) answer = last_;
  }
  if (!answer) {
    TRY(const auto connection, mssql::connect(server_, limits));
    answer.emplace(real_clock().steady());
    for (const MetricQuery& query : collector_.queries) {
      auto rows = connection->query(query.text);
      problems_.note("the query " + query.name, rows ? Result<>() : fail(rows.error().message()));
      answer->rows.push_back(rows ? *std::move(rows) : sql::Rows());
    }
    const MutexLock lock(mutex_);
    last_ = answer;
  }
  for (size_t i = 0; i < collector_.queries.size(); ++i) {
    const MetricQuery& query = collector_.queries[i];
    if (answer->rows[i].empty()) continue;
    problems_.note("the metrics of " + query.name,
                   add_metrics(query, answer->rows[i], labels, out));
  }
  return {};
}

Result<Exporter> make(Arguments arguments, const Options& options) {
  report_client_library(mssql::check_library(), options);
  TRY(auto server, with_context(mssql::DataSource::parse(arguments.connection_string.value),
                                "failed to validate config"));
  mssql::warn_if_unverified(server, options.logger);
  TRY(Collector collector, arguments.collector());
  const std::string instance = server.address;
  return Exporter{.instance = instance,
                  .source = std::make_shared<Mssql>(std::move(arguments), std::move(server),
                                                    std::move(collector), options.logger),
                  .program = "mssql"};
}

}  // namespace
}  // namespace alloy::prometheus::exporter_mssql

namespace alloy {

extern constexpr ComponentType prometheus_exporter_mssql =
    exporter_type<prometheus::exporter_mssql::Arguments, prometheus::exporter_mssql::make>(
        "prometheus.exporter.mssql", "Exports the statistics of a Microsoft SQL Server.");

}  // namespace alloy
