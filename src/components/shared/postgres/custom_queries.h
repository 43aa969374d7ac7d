// The user's own queries from the file at custom_queries_config_path, which maps names to a query
// and the descriptions of its columns.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/duration.h"
#include "components/shared/exporter/metrics.h"
#include "components/shared/sql/connection.h"

namespace alloy::postgres {

enum class ColumnUsage : unsigned char {
  discard,
  label,
  counter,
  gauge,
  mapped,     // Words in the column are mapped to numbers.
  duration,   // The column has a duration such as "1h30m".
  histogram,  // The column has the bounds; <name>_bucket, _sum and _count are further columns.
};

struct CustomColumn {
  ColumnUsage usage = ColumnUsage::discard;
  std::string description;
  std::map<std::string, double> mapping;
};

struct CustomQuery {
  std::string name;  // The name is the prefix of the query's metrics.
  std::string query;
  bool is_of_server = false;  // If true, the query isn't run in discovered databases.
  Duration cached_for{};
  // The server versions to run on, such as ">=12.0.0 <15.0.0". Empty means all.
  std::string versions;
  std::map<std::string, CustomColumn, std::less<>> columns;
};

Result<std::vector<CustomQuery>> read_custom_queries(std::string_view yaml);

// Tells whether a range such as ">=12.0.0 <15.0.0 || 16.x" contains a version in the format of
// server_version_num.
Result<bool> has_version(std::string_view range, int version);

// Adds the metrics in the rows of a custom query.
void add_custom(const CustomQuery& query, const sql::Rows& rows, LabelViews constant, Metrics& out);

}  // namespace alloy::postgres
