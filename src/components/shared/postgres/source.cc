#include "components/shared/postgres/source.h"

#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>

#include "base/contains.h"
#include "base/executor.h"
#include "base/file.h"
#include "base/text.h"
#include "components/shared/exporter/side_by_side.h"
#include "components/shared/postgres/connection.h"
#include "components/shared/postgres/queries.h"
#include "text/digest.h"

namespace alloy::postgres {
namespace {

constexpr size_t servers_at_once_max = 16;
// The limit for checking a reused connection, which may have been dropped silently.
constexpr Duration idle_timeout = 1s;
constexpr const char* environment_name = "POSTGRES_EXPORTER_DATA_SOURCE_NAME";

double seconds_since(SteadyTime start) {
  return std::chrono::duration<double>(real_clock().steady() - start).count();
}

Result<std::vector<DataSource>> find_data_sources(const ExporterArguments& arguments) {
  std::vector<std::string> names;
  for (const Secret& name : arguments.data_source_names) names.push_back(name.value);
  if (names.empty()) {
    const char* known = std::getenv(environment_name);
    if (known == nullptr || *known == '\0')
      return fail(
          fmt::format("cannot create postgres_exporter; neither "
                      "postgres_exporter.data_source_name or ${} is set",
                      environment_name));
    for (const std::string_view name : split(known, ',')) names.emplace_back(trim(name));
  }
  std::vector<DataSource> sources;
  for (const std::string& name : names) {
    auto source = DataSource::parse(name);
    if (!source) return std::unexpected(std::move(source).error().with_context("cannot parse DSN"));
    sources.push_back(*std::move(source));
  }
  return sources;
}

bool is_wanted(const AutodiscoveryArguments& arguments, std::string_view database) {
  if (contains(arguments.database_denylist, database)) return false;
  return arguments.database_allowlist.empty() || contains(arguments.database_allowlist, database);
}

// Formats a version number: 150018 becomes "15.18.0".
std::string short_version(int version) {
  if (version < 100000)
    return fmt::format("{}.{}.{}", version / 10000, version / 100 % 100, version % 100);
  return fmt::format("{}.{}.0", version / 10000, version % 10000);
}

}  // namespace

Result<std::shared_ptr<Source>> Source::create(ExporterArguments arguments, Logger logger) {
  TRY(std::vector<DataSource> sources, find_data_sources(arguments));
  std::vector<std::string_view> collectors;
  if (!arguments.disable_default_metrics) {
    auto chosen = choose_collectors(arguments.enabled_collectors);
    if (!chosen)
      return std::unexpected(
          std::move(chosen).error().with_context("failed to create postgres_exporter collector"));
    collectors = *std::move(chosen);
  }
  return std::shared_ptr<Source>(new Source(std::move(arguments), std::move(sources),
                                            std::move(collectors), std::move(logger)));
}

Source::Source(ExporterArguments arguments, std::vector<DataSource> data_sources,
               std::vector<std::string_view> collectors, Logger logger)
    : arguments_(std::move(arguments)),
      data_sources_(std::move(data_sources)),
      collectors_(std::move(collectors)),
      problems_(std::move(logger)),
      idle_(data_sources_.size()) {}

Task<Result<>> Source::collect(Scrape scrape, Metrics* out) {
  const SteadyTime start = real_clock().steady();
  const sql::Limits limits{.deadline = scrape.deadline, .stop = scrape.stop};
  struct Server {
    Metrics metrics;
    Result<> result;
    bool is_reached = false;
  };
  std::vector<Server> servers(data_sources_.size(), Server{out->part(), {}});
  if (!arguments_.custom_queries_config_path.empty()) {
    CO_TRY(co_await run_on_own_thread([this, out] {
      load_custom_queries(*out);
      return Result<>();
    }));
  }
  co_await run_side_by_side(servers.size(), servers_at_once_max, [&](size_t i) -> Task<> {
    servers[i].result = co_await run_on_own_thread(
        [&, i] { return read_server(i, limits, servers[i].metrics, &servers[i].is_reached); });
  });
  bool all_worked = true;
  bool is_any_reached = false;
  for (size_t i = 0; i < servers.size(); ++i) {
    problems_.note(data_sources_[i].instance(), servers[i].result);
    all_worked &= servers[i].result.has_value();
    is_any_reached |= servers[i].is_reached;
    out->add(servers[i].metrics);
  }
  out->gauge("pg_up",
             "Whether the last scrape of metrics from PostgreSQL was able to connect to the server "
             "(1 for yes, 0 for no).",
             {}, is_any_reached ? 1 : 0);
  out->counter("pg_exporter_scrapes_total",
               "Total number of times PostgreSQL was scraped for metrics.", {},
               static_cast<double>(++scrapes_));
  out->gauge("pg_exporter_last_scrape_error",
             "Whether the last scrape of metrics from PostgreSQL resulted in an error (1 for "
             "error, 0 for success).",
             {}, all_worked ? 0 : 1);
  out->gauge("pg_exporter_last_scrape_duration_seconds",
             "Duration of the last scrape of metrics from PostgreSQL.", {}, seconds_since(start));
  co_return Result<>();
}

Result<Source::Reached> Source::reach(size_t index, const sql::Limits& limits) {
  if (auto idle = idle_[index].take()) {
    const SteadyTime soon = real_clock().steady() + idle_timeout;
    idle->set_limits({.deadline = std::min(soon, limits.deadline), .stop = limits.stop});
    auto server = identify(*idle);
    idle->set_limits(limits);
    if (server) return Reached{std::move(idle), *std::move(server)};
  }
  TRY(auto connection, connect(data_sources_[index], limits));
  TRY(Server server, identify(*connection));
  return Reached{std::move(connection), std::move(server)};
}

Result<> Source::read_server(size_t index, const sql::Limits& limits, Metrics& out,
                             bool* is_reached) {
  const DataSource& source = data_sources_[index];
  auto reached = reach(index, limits);
  *is_reached = reached.has_value();
  if (!reached) return std::unexpected(std::move(reached).error());
  auto& [connection, server] = *reached;
  if (index == 0) run_collectors(*connection, server, out);
  const std::string address = source.server();
  const LabelView labels[] = {{"server", address}};
  Result<> result = read_older(*connection, server, labels, out);
  const auto custom = run_custom(source, *connection, server, Database::named, out);
  if (!custom) result = custom;
  if (arguments_.autodiscovery.enabled) {
    const auto done = read_other_databases(source, limits, *connection, out);
    if (!done) result = done;
  }
  idle_[index].keep(std::move(connection));
  return result;
}

void Source::run_collectors(sql::Connection& connection, const Server& server, Metrics& out) {
  for (const std::string_view collector : collectors_) {
    const SteadyTime start = real_clock().steady();
    const auto done = postgres::collect(collector, connection, server, arguments_, out);
    problems_.note(fmt::format("collector {}", collector), done);
    out.gauge("pg_scrape_collector_duration_seconds",
              "postgres_exporter: Duration of a collector scrape.", {{"collector", collector}},
              seconds_since(start));
    out.gauge("pg_scrape_collector_success", "postgres_exporter: Whether a collector succeeded.",
              {{"collector", collector}}, done ? 1 : 0);
  }
}

Result<> Source::read_older(sql::Connection& connection, const Server& server, LabelViews labels,
                            Metrics& out) {
  Result<> result;
  if (!arguments_.disable_settings_metrics) result = collect_settings(connection, labels, out);
  if (arguments_.disable_default_metrics) return result;
  const std::string version = short_version(server.version);
  out.untyped("pg_static", "Version string as reported by postgres",
              {labels[0], {"version", server.version_text}, {"short_version", version}}, 1);
  const auto custom = custom_queries();
  for (const sql::Query& metric_query : older_queries()) {
    // A custom query of the same name replaces the built-in one.
    if (contains(*custom, metric_query.collector, &CustomQuery::name)) continue;
    const auto done = sql::ask(connection, metric_query, labels, out);
    problems_.note(metric_query.collector, done);
    if (!done) result = done;
  }
  return result;
}

Result<> Source::read_other_databases(const DataSource& source, const sql::Limits& limits,
                                      sql::Connection& connection, Metrics& out) {
  if (custom_queries()->empty()) return {};  // Only custom queries run in other databases.
  TRY(const sql::Rows rows,
      connection.query("SELECT datname FROM pg_database WHERE datallowconn AND NOT datistemplate "
                       "AND datname <> current_database()"));
  Result<> result;
  for (size_t row = 0; row < rows.size(); ++row) {
    const std::string name(rows.text(row, "datname"));
    if (!is_wanted(arguments_.autodiscovery, name)) continue;
    const DataSource other = source.with_database(name);
    const auto done = [&]() -> Result<> {
      TRY(const auto opened, connect(other, limits));
      TRY(const Server server, identify(*opened));
      return run_custom(other, *opened, server, Database::discovered, out);
    }();
    problems_.note(other.instance(), done);
    if (!done) result = done;
  }
  return result;
}

Result<sql::Rows> Source::ask_custom(const std::string& key, const CustomQuery& query,
                                     sql::Connection& connection) {
  {
    const MutexLock lock(mutex_);
    const auto cached = cache_.find(key);
    if (cached != cache_.end() && cached->second.until > real_clock().steady())
      return cached->second.rows;
  }
  // The date style is fixed, because read_value() only parses ISO times.
  TRY(sql::Rows rows, connection.query("SET LOCAL datestyle = 'ISO, MDY'; " + query.query));
  if (query.cached_for > Duration::zero()) {
    const MutexLock lock(mutex_);
    cache_.insert_or_assign(key, Cached{real_clock().steady() + query.cached_for, rows});
  }
  return rows;
}

Result<> Source::run_custom(const DataSource& source, sql::Connection& connection,
                            const Server& server, Database database, Metrics& out) {
  const auto queries = custom_queries();
  const std::string address = source.server();
  const LabelView labels[] = {{"server", address}};
  Result<> result;
  for (const CustomQuery& query : *queries) {
    if (query.query.empty()) continue;  // An empty query only disables a built-in one.
    if (query.is_of_server && database == Database::discovered) continue;
    if (!has_version(query.versions, server.version).value_or(true)) continue;
    const auto rows = ask_custom(source.instance() + " " + query.name, query, connection);
    if (rows) {
      add_custom(query, *rows, labels, out);
    } else {
      result = fail(fmt::format("query {}: {}", query.name, rows.error().message()));
    }
  }
  return result;
}

std::shared_ptr<const std::vector<CustomQuery>> Source::custom_queries() {
  const MutexLock lock(mutex_);
  return custom_queries_;
}

void Source::load_custom_queries(Metrics& out) {
  const std::string& path = arguments_.custom_queries_config_path;
  const auto text = read_file(path);
  Result<> result;
  if (text) {
    const MutexLock lock(mutex_);
    if (custom_text_ != *text) {
      auto queries = read_custom_queries(*text);
      if (queries) {
        custom_text_ = *text;
        custom_queries_ = std::make_shared<const std::vector<CustomQuery>>(*std::move(queries));
        cache_.clear();
      } else {
        result = std::unexpected(std::move(queries).error());
      }
    }
  } else {
    result = std::unexpected(text.error());
  }
  problems_.note("the file of custom queries", result);
  out.gauge("pg_exporter_user_queries_load_error",
            "Whether the user queries file was loaded and parsed successfully (1 for error, 0 for "
            "success).",
            {{"filename", path}, {"hashsum", text ? sha256_hex(*text) : ""}}, result ? 0 : 1);
}

}  // namespace alloy::postgres
