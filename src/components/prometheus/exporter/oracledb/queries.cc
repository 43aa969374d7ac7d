#include "components/prometheus/exporter/oracledb/queries.h"

#include <algorithm>

#include <fmt/format.h>

#include "text/go_strings.h"
#include "text/number_text.h"
#include "text/toml.h"

namespace alloy::prometheus::exporter_oracledb {
namespace {

std::string text_of(const TomlTable& table, std::string_view key) {
  const auto found = table.find(key);
  const std::string* text = found == table.end() ? nullptr : found->second.text();
  return text == nullptr ? "" : *text;
}

std::vector<std::string> texts_of(const TomlTable& table, std::string_view key) {
  std::vector<std::string> texts;
  const auto found = table.find(key);
  if (found == table.end() || found->second.array() == nullptr) return texts;
  for (const TomlValue& item : *found->second.array())
    if (const std::string* text = item.text()) texts.push_back(*text);
  return texts;
}

// Calls `take` with the members of an inner table.
template <class Take>
void each_member(const TomlTable& table, std::string_view key, Take take) {
  const auto found = table.find(key);
  if (found == table.end() || found->second.table() == nullptr) return;
  for (const auto& [name, value] : *found->second.table()) take(to_lower(name), value);
}

Result<MetricKind> read_kind(std::string_view text) {
  const std::string kind = to_lower(text);
  if (kind == "gauge") return MetricKind::gauge;
  if (kind == "counter") return MetricKind::counter;
  if (kind == "histogram") return MetricKind::histogram;
  return fail("unknown metric type " + quote(text), ErrorKind::invalid);
}

Result<Query> read_query(const TomlTable& table) {
  Query query{.context = text_of(table, "context"),
              .labels = texts_of(table, "labels"),
              .appended = to_lower(text_of(table, "fieldtoappend")),
              .request = text_of(table, "request"),
              .databases = texts_of(table, "databases")};
  for (std::string& label : query.labels) label = to_lower(label);
  each_member(table, "metricsdesc", [&](std::string name, const TomlValue& value) {
    if (const std::string* text = value.text()) query.help.emplace(std::move(name), *text);
  });
  Result<> result;
  each_member(table, "metricstype", [&](const std::string& name, const TomlValue& value) {
    const auto kind = read_kind(value.text() == nullptr ? "" : *value.text());
    if (kind) {
      query.kinds.emplace(name, *kind);
    } else {
      result = std::unexpected(kind.error());
    }
  });
  each_member(table, "metricsbuckets", [&](const std::string& name, const TomlValue& value) {
    if (value.table() == nullptr) return;
    for (const auto& [column, bound] : *value.table())
      if (const std::string* text = bound.text())
        query.buckets[name][to_lower(column)] = parse_double(*text).value_or(0);
  });
  if (const auto found = table.find("ignorezeroresult"); found != table.end())
    query.ignores_nothing = found->second.boolean() != nullptr && *found->second.boolean();
  if (const std::string timeout = text_of(table, "querytimeout"); !timeout.empty()) {
    TRY(query.timeout, parse_duration(timeout));
  }
  if (query.request.empty() || query.help.empty())
    return fail("a metric needs metricsdesc and request", ErrorKind::invalid);
  TRY(result);
  return query;
}

// Converts a database value to a part of a metric's name: "User I/O" to "user_io".
std::string name_part(std::string_view text) {
  std::string result;
  for (const char c : to_lower(text)) {
    if (c == ' ' || c == '-' || c == '.') {
      result += '_';
    } else if ((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_') {
      result += c;
    }
  }
  return result;
}

void add_histogram(const Query& query, const std::string& column, const std::string& name,
                   const std::string& help, const sql::Rows& rows, size_t row, LabelViews labels,
                   Metrics& out) {
  Metrics::HistogramValues values{
      .sum = rows.number(row, column).value_or(0),
      .count = static_cast<uint64_t>(std::max(rows.number(row, "count").value_or(0), 0.0))};
  if (const auto buckets = query.buckets.find(column); buckets != query.buckets.end())
    for (const auto& [counting, bound] : buckets->second)
      values.buckets[bound] =
          static_cast<uint64_t>(std::max(rows.number(row, counting).value_or(0), 0.0));
  out.histogram(name, help, labels, values);
}

}  // namespace

Result<std::vector<Query>> read_queries(std::string_view toml) {
  TRY(const TomlTable document, parse_toml(toml));
  std::vector<Query> queries;
  const auto found = document.find("metric");
  if (found == document.end() || found->second.array() == nullptr) return queries;
  for (const TomlValue& item : *found->second.array()) {
    if (item.table() == nullptr) return fail("a metric is a table", ErrorKind::invalid);
    TRY(Query query, read_query(*item.table()));
    queries.push_back(std::move(query));
  }
  return queries;
}

void add_metrics(const Query& query, const sql::Rows& rows, LabelViews constant, Metrics& out) {
  for (size_t row = 0; row < rows.size(); ++row) {
    std::vector<LabelView> labels(constant.begin(), constant.end());
    for (const std::string& column : query.labels)
      if (column != query.appended) labels.emplace_back(column, rows.text(row, column));
    for (const auto& [column, help] : query.help) {
      const auto value = rows.number(row, column);
      if (!value) continue;
      const std::string name =
          fmt::format("oracledb{}{}_{}", query.context.empty() ? "" : "_", query.context,
                      query.appended.empty() ? column : name_part(rows.text(row, query.appended)));
      const auto found = query.kinds.find(column);
      const MetricKind kind = found == query.kinds.end() ? MetricKind::gauge : found->second;
      if (kind == MetricKind::histogram) {
        add_histogram(query, column, name, help, rows, row, labels, out);
      } else {
        out.add(kind, name, help, labels, *value);
      }
    }
  }
}

}  // namespace alloy::prometheus::exporter_oracledb
