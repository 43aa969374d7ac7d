#include "components/shared/sql/queries.h"

#include <algorithm>

#include <fmt/format.h>

namespace alloy::sql {
namespace {

void add_other_columns(const Rows& rows, size_t row, const Query& query, LabelViews labels,
                       Metrics& out) {
  for (size_t i = query.labels; i < rows.columns().size(); ++i) {
    const std::string& column = rows.columns()[i];
    if (std::ranges::find(query.metrics, column, &ColumnMetric::column) != query.metrics.end())
      continue;
    if (const auto value = rows.number(row, column))
      out.add(MetricKind::untyped, fmt::format("{}{}", query.prefix, column),
              fmt::format("Unknown metric from {}", query.collector), labels, *value);
  }
}

}  // namespace

void add_rows(const Rows& rows, const Query& query, LabelViews constant, Metrics& out) {
  std::vector<LabelView> labels;
  std::string name;
  for (size_t row = 0; row < rows.size(); ++row) {
    labels.assign(constant.begin(), constant.end());
    for (size_t i = 0; i < std::min(query.labels, rows.columns().size()); ++i)
      labels.emplace_back(rows.columns()[i], rows.text(row, i));
    for (const ColumnMetric& metric : query.metrics) {
      const auto value = rows.number(row, metric.column);
      if (!value) continue;
      name = query.prefix;
      if (metric.column != "value") name += metric.column;
      out.add(metric.kind, name, metric.help, labels, *value);
    }
    if (query.takes_other_columns) add_other_columns(rows, row, query, labels, out);
  }
}

Result<> ask(Connection& connection, const Query& query, LabelViews constant, Metrics& out) {
  TRY(const Rows rows, connection.query(std::string(query.query)));
  add_rows(rows, query, constant, out);
  return {};
}

}  // namespace alloy::sql
