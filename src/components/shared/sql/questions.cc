#include "components/shared/sql/questions.h"

#include <algorithm>

#include <fmt/format.h>

namespace alloy::sql {
namespace {

void add_other_columns(const Rows& rows, size_t row, const Question& question, LabelViews labels,
                       Metrics& out) {
  for (size_t i = question.labels; i < rows.columns().size(); ++i) {
    const std::string& column = rows.columns()[i];
    if (std::ranges::find(question.metrics, column, &ColumnMetric::column) !=
        question.metrics.end())
      continue;
    if (const auto value = rows.number(row, column))
      out.add(MetricKind::untyped, fmt::format("{}{}", question.prefix, column),
              fmt::format("Unknown metric from {}", question.collector), labels, *value);
  }
}

}  // namespace

void add_rows(const Rows& rows, const Question& question, LabelViews constant, Metrics& out) {
  std::vector<LabelView> labels;
  std::string name;
  for (size_t row = 0; row < rows.size(); ++row) {
    labels.assign(constant.begin(), constant.end());
    for (size_t i = 0; i < std::min(question.labels, rows.columns().size()); ++i)
      labels.emplace_back(rows.columns()[i], rows.text(row, i));
    for (const ColumnMetric& metric : question.metrics) {
      const auto value = rows.number(row, metric.column);
      if (!value) continue;
      name = question.prefix;
      if (metric.column != "value") name += metric.column;
      out.add(metric.kind, name, metric.help, labels, *value);
    }
    if (question.takes_other_columns) add_other_columns(rows, row, question, labels, out);
  }
}

Result<> ask(Connection& connection, const Question& question, LabelViews constant, Metrics& out) {
  TRY(const Rows rows, connection.query(std::string(question.query)));
  add_rows(rows, question, constant, out);
  return {};
}

}  // namespace alloy::sql
