// The metrics of PostgreSQL servers, one connection for each database.
#pragma once

#include <atomic>
#include <map>

#include "base/mutex.h"
#include "components/shared/exporter/exporter.h"
#include "components/shared/exporter/idle.h"
#include "components/shared/exporter/problems.h"
#include "components/shared/postgres/collectors.h"
#include "components/shared/postgres/custom_queries.h"
#include "components/shared/postgres/data_source.h"

namespace alloy::postgres {

class Source final : public MetricsSource {
 public:
  static Result<std::shared_ptr<Source>> create(ExporterArguments arguments, Logger logger);

  Task<Result<>> collect(Scrape scrape, Metrics* out) override;

  const std::vector<DataSource>& data_sources() const { return data_sources_; }

 private:
  Source(ExporterArguments arguments, std::vector<DataSource> data_sources,
         std::vector<std::string_view> collectors, Logger logger);

  struct Reached {
    std::unique_ptr<sql::Connection> connection;
    Server server;
  };

  // The following functions run on the scrape's threads, one thread per server.
  Result<> read_server(size_t index, const sql::Limits& limits, Metrics& out, bool* is_reached);
  // Reuses the connection of the last scrape, or opens a new one if it is lost.
  Result<Reached> reach(size_t index, const sql::Limits& limits);
  void run_collectors(sql::Connection& connection, const Server& server, Metrics& out);
  Result<> read_older(sql::Connection& connection, const Server& server, LabelViews labels,
                      Metrics& out);
  Result<> read_other_databases(const DataSource& source, const sql::Limits& limits,
                                sql::Connection& connection, Metrics& out);
  // Decides where to run a query. The user's queries about the server only run in the named
  // database.
  enum class Database : unsigned char { named, discovered };
  Result<> run_custom(const DataSource& source, sql::Connection& connection, const Server& server,
                      Database database, Metrics& out);
  // Returns the rows of a custom query, from the cache if they haven't expired.
  Result<sql::Rows> ask_custom(const std::string& key, const CustomQuery& query,
                               sql::Connection& connection);
  void load_custom_queries(Metrics& out);
  std::shared_ptr<const std::vector<CustomQuery>> custom_queries();

  struct Cached {
    SteadyTime until;
    sql::Rows rows;
  };

  const ExporterArguments arguments_;
  const std::vector<DataSource> data_sources_;
  const std::vector<std::string_view> collectors_;
  Problems problems_;
  std::atomic<uint64_t> scrapes_ = 0;
  std::vector<Idle<sql::Connection>> idle_;  // Each data source keeps one idle connection.

  Mutex mutex_;
  std::string custom_text_ GUARDED_BY(mutex_);
  std::shared_ptr<const std::vector<CustomQuery>> custom_queries_ GUARDED_BY(mutex_) =
      std::make_shared<const std::vector<CustomQuery>>();
  // Cached results, keyed by database and query.
  std::map<std::string, Cached> cache_ GUARDED_BY(mutex_);
};

}  // namespace alloy::postgres
