// prometheus.exporter.oracledb exposes what Oracle databases say of themselves.
#include <atomic>

#include "base/contains.h"
#include "base/executor.h"
#include "base/file.h"
#include "base/formats/stray_password.h"
#include "components/prometheus/exporter/oracledb/client.h"
#include "components/prometheus/exporter/oracledb/queries.h"
#include "components/shared/exporter/client_library.h"
#include "components/shared/exporter/exporter.h"
#include "components/shared/exporter/problems.h"
#include "components/shared/exporter/side_by_side.h"
#include "net/url.h"

namespace alloy::prometheus::exporter_oracledb {
namespace {

constexpr size_t databases_at_once_max = 16;

struct DatabaseArguments {
  std::string name;
  Secret connection_string;
  std::string username;
  Secret password;
  std::map<std::string, std::string> labels;

  static constexpr auto schema() {
    using T = DatabaseArguments;
    return fields(required<&T::name>("name", "Value of the label database."),
                  required<&T::connection_string>("connection_string", "Address of the database."),
                  optional<&T::username>("username", "Name of the user."),
                  optional<&T::password>("password", "Password of the user."),
                  optional<&T::labels>("labels", "Additional labels for the metrics."));
  }
};

struct Arguments {
  Secret connection_string;
  int64_t max_idle_conns = 0;
  int64_t max_open_conns = 10;
  int64_t query_timeout = 5;
  std::string default_metrics;
  std::vector<std::string> custom_metrics;
  std::string username;
  Secret password;
  std::vector<DatabaseArguments> database;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::connection_string>(
            "connection_string",
            "Address of the database: oracle://user:password@host:1521/service, host:1521/service "
            "or a name in tnsnames.ora."),
        optional<&T::max_idle_conns>("max_idle_conns", "Maximum number of idle connections.")
            .ignored("A scrape uses one connection."),
        optional<&T::max_open_conns>("max_open_conns", "Maximum number of connections.")
            .ignored("A scrape uses one connection."),
        optional<&T::query_timeout>("query_timeout", "Timeout for a query, in seconds."),
        optional<&T::default_metrics>(
            "default_metrics", "Path of a TOML file with queries that replace the built-in ones."),
        optional<&T::custom_metrics>("custom_metrics",
                                     "Paths of TOML files with additional queries."),
        optional<&T::username>("username", "Name of the user."),
        optional<&T::password>("password", "Password of the user."),
        blocks<&T::database>("database", "Settings of one of several databases."));
  }
  Result<> validate() const {
    if (connection_string.empty() && database.empty())
      return fail("no connection string was provided");
    if (!connection_string.empty() && !database.empty())
      return fail(
          "cannot set connection_string together with database blocks; use one or the other");
    return {};
  }
};

struct Place {
  std::string name;
  Database database;
  std::string instance;
  std::map<std::string, std::string> labels;
};

Result<Place> find_place(const DatabaseArguments& arguments) {
  Place place{.name = arguments.name,
              .database = {.user = arguments.username,
                           .password = arguments.password.value,
                           .address = arguments.connection_string.value},
              .instance = arguments.connection_string.value,
              .labels = arguments.labels};
  if (place.database.address.starts_with("oracle://")) {
    const auto url = net::parse_url(without_stray_host(place.database.address));
    if (!url)  // The parser's own error would reveal the password.
      return fail("unable to parse connection string: it is no URL", ErrorKind::invalid);
    if (url->host_name().empty()) return fail("no hostname in connection string");
    if (url->has_user) place.database.user = url->user;
    if (url->password) place.database.password = *url->password;
    place.database.address = url->host + url->path;
  }
  place.database.address = without_stray_password(place.database.address);
  // The instance label is the address without the service name, or a whole descriptor, which has no
  // password. Text before an "@" is dropped: it is a login, perhaps without its scheme.
  const std::string server = place.database.address.substr(place.database.address.rfind('@') + 1);
  place.instance = server.substr(0, server.find('/'));
  return place;
}

class Oracle final : public MetricsSource {
 public:
  Oracle(Arguments arguments, std::vector<Place> places, Logger logger)
      : arguments_(std::move(arguments)),
        places_(std::move(places)),
        problems_(std::move(logger)) {}

  Task<Result<>> collect(Scrape scrape, Metrics* out) override;

 private:
  Result<std::vector<Query>> load_queries();
  Result<> read(const Place& place, const std::vector<Query>& queries, const sql::Limits& limits,
                Metrics& out);
  void add_own(double seconds, bool all_worked, Metrics& out);

  const Arguments arguments_;
  const std::vector<Place> places_;
  Problems problems_;
  std::atomic<uint64_t> scrapes_ = 0;
};

double seconds_since(SteadyTime start) {
  return std::chrono::duration<double>(real_clock().steady() - start).count();
}

Result<std::vector<Query>> Oracle::load_queries() {
  std::vector<Query> queries;
  std::vector<std::string> files = arguments_.custom_metrics;
  if (arguments_.default_metrics.empty()) {
    queries = standard_queries();
  } else {
    files.insert(files.begin(), arguments_.default_metrics);
  }
  Result<> result;
  for (const std::string& file : files) {
    const auto text = read_file(file);
    auto more = text ? read_queries(*text) : std::unexpected(text.error());
    problems_.note(file, more ? Result<>() : std::unexpected(more.error()));
    if (more) std::ranges::move(*more, std::back_inserter(queries));
  }
  return queries;
}

Result<> Oracle::read(const Place& place, const std::vector<Query>& queries,
                      const sql::Limits& limits, Metrics& out) {
  std::vector<LabelView> labels(place.labels.begin(), place.labels.end());
  labels.emplace_back("database", place.name);
  const SteadyTime start = real_clock().steady();
  const auto connection = connect(place.database, limits);
  out.add(MetricKind::gauge, "oracledb_up", "Whether the Oracle database server is up.", labels,
          connection ? 1 : 0);
  Result<> result;
  if (connection) {
    for (const Query& query : queries) {
      if (!query.databases.empty() && !contains(query.databases, place.name)) continue;
      (*connection)
          ->set_timeout(query.timeout > 0s ? query.timeout
                                           : std::chrono::seconds(arguments_.query_timeout));
      const auto rows = (*connection)->query(query.request);
      if (rows && (!rows->empty() || query.ignores_nothing)) {
        add_metrics(query, *rows, labels, out);
      } else {
        result = fail(query.context + ": " +
                      std::string(rows ? "no metrics found" : rows.error().message()));
      }
    }
  } else {
    result = std::unexpected(connection.error());
  }
  out.add(MetricKind::gauge, "oracledb_exporter_last_database_scrape_duration_seconds",
          "Duration of the last scrape of a database.", labels, seconds_since(start));
  return result;
}

Task<Result<>> Oracle::collect(Scrape scrape, Metrics* out) {
  const SteadyTime start = real_clock().steady();
  const sql::Limits limits{.deadline = scrape.deadline, .stop = scrape.stop};
  CO_TRY(const std::vector<Query> queries,
         co_await run_on_own_thread([this] { return load_queries(); }));
  struct Answer {
    Metrics metrics;
    Result<> result;
  };
  std::vector<Answer> answers(places_.size(), Answer{out->part(), {}});
  co_await run_side_by_side(answers.size(), databases_at_once_max, [&](size_t i) -> Task<> {
    answers[i].result = co_await run_on_own_thread(
        [&, i] { return read(places_[i], queries, limits, answers[i].metrics); });
  });
  bool all_worked = true;
  for (size_t i = 0; i < answers.size(); ++i) {
    problems_.note(places_[i].name, answers[i].result);
    all_worked &= answers[i].result.has_value();
    out->add(answers[i].metrics);
  }
  add_own(seconds_since(start), all_worked, *out);
  co_return Result<>();
}

void Oracle::add_own(double seconds, bool all_worked, Metrics& out) {
  out.counter("oracledb_exporter_scrapes_total", "How often the databases were scraped.", {},
              static_cast<double>(++scrapes_));
  out.gauge("oracledb_exporter_last_scrape_error",
            "Whether anything went wrong at the last scrape.", {}, all_worked ? 0 : 1);
  out.gauge("oracledb_exporter_last_scrape_duration_seconds", "Duration of the last scrape.", {},
            seconds);
}

Result<Exporter> make(Arguments arguments, const Options& options) {
  std::vector<DatabaseArguments> databases = arguments.database;
  if (databases.empty())
    databases.push_back({.name = "default",
                         .connection_string = arguments.connection_string,
                         .username = arguments.username,
                         .password = arguments.password});
  std::vector<Place> places;
  for (const DatabaseArguments& database : databases) {
    TRY(Place place, find_place(database));
    places.push_back(std::move(place));
  }
  report_client_library(check_library(), options);
  const std::string instance = places.size() == 1 ? places.front().instance : options.global_id();
  return Exporter{
      .instance = instance,
      .source = std::make_shared<Oracle>(std::move(arguments), std::move(places), options.logger),
      .program = "oracledb"};
}

}  // namespace
}  // namespace alloy::prometheus::exporter_oracledb

namespace alloy {

extern constexpr ComponentType prometheus_exporter_oracledb =
    exporter_type<prometheus::exporter_oracledb::Arguments, prometheus::exporter_oracledb::make>(
        "prometheus.exporter.oracledb", "Exports the statistics of Oracle databases.");

}  // namespace alloy
