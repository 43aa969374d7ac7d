// The queries for an Oracle database and the resulting metrics, as defined in the TOML files of
// Oracle's exporter.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "components/shared/exporter/metrics.h"
#include "components/shared/sql/connection.h"

namespace alloy::prometheus::exporter_oracledb {

struct Query {
  std::string context;  // The middle of the metrics' names: oracledb_<context>_<column>.
  std::vector<std::string> labels;
  std::map<std::string, std::string> help;  // Help texts by column.
  std::map<std::string, MetricKind> kinds;  // Metric types by column; gauge by default.
  // For each histogram column, maps the columns of its buckets to their upper bounds.
  std::map<std::string, std::map<std::string, double>> buckets;
  std::string appended;  // A column whose value ends the metric names instead of the column name.
  std::string request;
  bool ignores_nothing = false;        // Decides whether an empty result is an error.
  std::vector<std::string> databases;  // The databases to query; all if empty.
  Duration timeout{};                  // Zero means the component's timeout.
};

Result<std::vector<Query>> read_queries(std::string_view toml);
// Returns the built-in queries.
std::vector<Query> standard_queries();

void add_metrics(const Query& query, const sql::Rows& rows, LabelViews constant, Metrics& out);

}  // namespace alloy::prometheus::exporter_oracledb
