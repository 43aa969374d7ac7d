// Converts query results directly to metrics. The first columns are labels, and each other column
// is a metric family. The SQL itself must convert units and replace nulls.
#pragma once

#include <limits>
#include <span>
#include <string_view>

#include "components/shared/exporter/metrics.h"
#include "components/shared/sql/connection.h"

namespace alloy::sql {

struct ColumnMetric {
  std::string_view column;
  MetricKind kind;
  std::string_view help;
};

struct Query {
  std::string_view collector;
  std::string_view query;
  size_t labels = 0;  // The number of columns that are labels.
  // The prefix of the families' names. The name of the column follows, unless it is "value".
  std::string_view prefix = {};
  std::span<const ColumnMetric> metrics = {};
  // The minimum version of the server.
  int version_min = 0;
  int version_max = std::numeric_limits<int>::max();
  // Numbers in further columns become untyped families, so that newer servers give more.
  bool takes_other_columns = false;
};

// Adds the rows as metrics, with the `constant` labels on every series. Null values are skipped.
void add_rows(const Rows& rows, const Query& metric_query, LabelViews constant, Metrics& out);

Result<> ask(Connection& connection, const Query& metric_query, LabelViews constant, Metrics& out);

}  // namespace alloy::sql
