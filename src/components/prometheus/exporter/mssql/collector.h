// Queries and the metrics that their answers become, in the YAML of sql_exporter's collectors.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "components/shared/exporter/metrics.h"
#include "components/shared/sql/connection.h"

namespace alloy::prometheus::exporter_mssql {

struct QueryMetric {
  std::string name;
  std::string help;
  MetricKind kind = MetricKind::gauge;
  std::vector<std::string> key_labels;  // The result columns that become labels.
  std::map<std::string, std::string> static_labels;
  std::string value_label;  // The label that tells value columns apart, if there are several.
  std::vector<std::string> values;  // The columns that hold sample values.
  std::optional<double> static_value;
  std::string timestamp_value;  // The column with the time of the values.
};

struct MetricQuery {
  std::string name;
  std::string text;
  std::vector<QueryMetric> metrics;
};

struct Collector {
  std::string name;
  Duration min_interval{};  // Query results are reused until they are this old.
  std::vector<MetricQuery> queries;

  static Result<Collector> parse(std::string_view yaml);
  // Returns the queries for the server's standard views.
  static Collector standard();
};

// `constant` labels go to every series.
Result<> add_metrics(const MetricQuery& query, const sql::Rows& rows, LabelViews constant,
                     Metrics& out);

}  // namespace alloy::prometheus::exporter_mssql
