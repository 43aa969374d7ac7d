#include "components/prometheus/exporter/mssql/collector.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/time/time_layout.h"
#include "components/shared/yaml_document.h"

namespace alloy::prometheus::exporter_mssql {
namespace {

// A metric, with its query or a reference to one.
struct MetricEntry {
  QueryMetric metric;
  std::string query;
  std::string query_ref;
};

void read_kind(const std::string& text, size_t line, YamlErrors& errors, MetricKind& out) {
  if (text == "counter") {
    out = MetricKind::counter;
  } else if (text == "gauge") {
    out = MetricKind::gauge;
  } else {
    errors.add(line, "unsupported metric type: " + quote(text));
  }
}

MetricEntry read_metric(const YamlNode& node, YamlErrors& errors) {
  MetricEntry entry;
  QueryMetric& metric = entry.metric;
  std::string kind;
  double static_value = 0;
  bool is_plain = false;
  YamlMapping fields(node, "config.MetricConfig", errors);
  fields.read("metric_name", metric.name);
  fields.read("type", kind);
  fields.read("help", metric.help);
  fields.read("key_labels", metric.key_labels);
  fields.read("static_labels", metric.static_labels);
  fields.read("value_label", metric.value_label);
  fields.read("values", metric.values);
  fields.read("query", entry.query);
  fields.read("query_ref", entry.query_ref);
  fields.read("no_prepared_statement", is_plain);  // Ignored, since no statement is ever prepared.
  if (fields.read("static_value", static_value)) metric.static_value = static_value;
  fields.read("timestamp_value", metric.timestamp_value);
  fields.refuse_others();

  read_kind(kind, node.line, errors, metric.kind);
  if (metric.name.empty()) errors.add(node.line, "missing name for metric");
  if (metric.help.empty()) errors.add(node.line, "missing help for metric " + quote(metric.name));
  if (entry.query.empty() == entry.query_ref.empty())
    errors.add(node.line, fmt::format("exactly one of query and query_ref must be specified for "
                                      "metric {}",
                                      quote(metric.name)));
  if (metric.values.empty() && !metric.static_value)
    errors.add(node.line, "no values defined for metric " + quote(metric.name));
  if (metric.values.size() > 1 && metric.value_label.empty())
    errors.add(node.line, fmt::format("value_label must be defined for metric with multiple values "
                                      "{}",
                                      quote(metric.name)));
  return entry;
}

MetricQuery read_query(const YamlNode& node, YamlErrors& errors) {
  MetricQuery query;
  bool is_plain = false;
  YamlMapping fields(node, "config.QueryConfig", errors);
  fields.read("query_name", query.name);
  fields.read("query", query.text);
  fields.read("no_prepared_statement", is_plain);
  fields.refuse_others();
  if (query.name.empty()) errors.add(node.line, "missing name for query");
  if (query.text.empty()) errors.add(node.line, "missing query literal for " + quote(query.name));
  return query;
}

// Attaches a metric to the query that it refers to, or to its own inline query.
void place(MetricEntry entry, size_t line, YamlErrors& errors, std::vector<MetricQuery>& queries) {
  if (!entry.query.empty()) {
    queries.push_back({.name = entry.metric.name, .text = std::move(entry.query), .metrics = {}});
    queries.back().metrics.push_back(std::move(entry.metric));
    return;
  }
  const auto found = std::ranges::find(queries, entry.query_ref, &MetricQuery::name);
  if (found == queries.end()) {
    errors.add(line, fmt::format("unresolved query_ref {} in metric {}", quote(entry.query_ref),
                                 quote(entry.metric.name)));
  } else {
    found->metrics.push_back(std::move(entry.metric));
  }
}

// Milliseconds since the epoch: a number of seconds, or a time as the server writes it.
std::optional<int64_t> read_time(std::string_view text) {
  if (const auto seconds = sql::read_number(text)) return static_cast<int64_t>(*seconds * 1000);
  for (const char* layout : {"2006-01-02 15:04:05 -07:00", "2006-01-02 15:04:05", "2006-01-02"})
    if (const auto time = TimeLayout(layout).parse(text))
      return time->seconds * 1000 + time->nanoseconds / 1'000'000;
  return std::nullopt;
}

}  // namespace

Result<Collector> Collector::parse(std::string_view yaml) {
  TRY(const YamlNode document, parse_yaml(yaml));
  YamlErrors errors;
  Collector collector;
  YamlMapping fields(document, "config.CollectorConfig", errors);
  fields.read("collector_name", collector.name);
  fields.read("min_interval", collector.min_interval);
  const YamlNode* queries = fields.find("queries");
  const YamlNode* metrics = fields.find("metrics");
  fields.refuse_others();
  if (queries != nullptr)
    for (const auto& item : queries->items) collector.queries.push_back(read_query(item, errors));
  if (metrics == nullptr || metrics->items.empty()) {
    errors.add(document.line, "no metrics defined for collector " + quote(collector.name));
  } else {
    for (const auto& item : metrics->items)
      place(read_metric(item, errors), item.line, errors, collector.queries);
  }
  TRY(errors.result());
  std::erase_if(collector.queries, [](const MetricQuery& query) { return query.metrics.empty(); });
  return collector;
}

Result<> add_metrics(const MetricQuery& query, const sql::Rows& rows, LabelViews constant,
                     Metrics& out) {
  for (const QueryMetric& metric : query.metrics) {
    for (const auto* columns : {&metric.key_labels, &metric.values})
      for (const std::string& column : *columns)
        if (!rows.find(column))
          return fail(fmt::format("column {} is missing, which metric {} needs", quote(column),
                                  metric.name));
    for (size_t row = 0; row < rows.size(); ++row) {
      std::vector<LabelView> labels(constant.begin(), constant.end());
      for (const auto& [name, value] : metric.static_labels) labels.emplace_back(name, value);
      for (const std::string& column : metric.key_labels)
        labels.emplace_back(column, rows.text(row, column));
      const int64_t time = read_time(rows.text(row, metric.timestamp_value)).value_or(0);
      const auto add = [&](double value) {
        out.add_at(time, metric.kind, metric.name, metric.help, labels, value);
      };
      if (metric.static_value) add(*metric.static_value);
      for (const std::string& column : metric.values) {
        const auto value = rows.number(row, column);
        if (!value) continue;
        if (!metric.value_label.empty()) labels.emplace_back(metric.value_label, column);
        add(*value);
        if (!metric.value_label.empty()) labels.pop_back();
      }
    }
  }
  return {};
}

}  // namespace alloy::prometheus::exporter_mssql
