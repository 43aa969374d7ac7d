// A collector periodically gathers one kind of information about a database.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "components/database_observability/shared/entry.h"
#include "components/shared/exporter/metrics.h"
#include "components/shared/sql/connection.h"

namespace alloy::database_observability {

// The identity of a server.
struct Server {
  std::string id;       // Identifies the server, not its address.
  std::string version;  // For example "15.18".
};

// One round of queries to a database, which runs on its own thread.
struct Round {
  sql::Connection& connection;
  const Server& server;
  // Connects to another database of the server, for engines where a connection only sees one.
  std::function<Result<std::unique_ptr<sql::Connection>>(const std::string& database)> connect;
  std::vector<Entry>& out;
  size_t dropped_entries = 0;  // Counts entries that collectors dropped for lack of space.

  // Reports the result of one check of the server's setup.
  void tell_health(std::string_view check, bool is_good, std::string_view value);
};

// The time limit for a collector's deferrable work, since all collectors share one collection
// round. The remaining work is done in later rounds.
constexpr Duration telling_time_max = std::chrono::seconds(10);

class Collector {
 public:
  virtual ~Collector() = default;
  virtual Result<> collect(Round& round) = 0;
  // Adds the collector's counters. Never called during collect().
  virtual void add_metrics(Metrics&) const {}
};

struct PlannedCollector {
  std::string name;
  Duration interval{};
  std::unique_ptr<Collector> collector;
  SteadyTime next{};  // The first run is due at once.
};

// Selects the collectors to run: the default ones, and those that are named.
struct Choice {
  std::vector<std::string> enabled;
  std::vector<std::string> disabled;

  bool has(std::string_view name, bool is_usual) const;
};

// Suppresses repeated entries: each key passes once per lifetime.
class RepeatFilter {
 public:
  explicit RepeatFilter(Duration lifetime) : lifetime_(lifetime) {}
  // True at most once per lifetime for each key.
  bool admits(const std::string& key);

 private:
  const Duration lifetime_;
  std::map<std::string, SteadyTime> until_;
};

}  // namespace alloy::database_observability
