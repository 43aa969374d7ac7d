#include "components/otelcol/exporter/clickhouse/tables.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text.h"

namespace alloy::otelcol::exporter_clickhouse {
namespace {

// A group of columns of one type, whose names are separated by blanks.
struct Columns {
  std::string_view type;
  std::string_view names;
};
constexpr std::string_view moment = "DateTime64(9)";
constexpr std::string_view word = "LowCardinality(String)";
constexpr std::string_view text_map = "Map(LowCardinality(String), String)";

struct Layout {
  std::vector<Columns> columns;
  std::string_view time;  // This column decides about partitions and expiry.
  std::string_view order;
  std::string_view searched;  // These expressions get bloom filters.
};

Layout metrics_layout(std::initializer_list<Columns> own) {
  Layout layout{
      .columns = {{moment, "TimeUnix StartTimeUnix"},
                  {word, "ServiceName MetricName"},
                  {text_map, "Attributes ResourceAttributes ScopeAttributes"},
                  {"String",
                   "MetricDescription MetricUnit ResourceSchemaUrl ScopeName ScopeVersion "
                   "ScopeSchemaUrl"},
                  {"UInt32", "Flags ScopeDroppedAttrCount"}},
      .time = "TimeUnix",
      .order = "ServiceName, MetricName, toStartOfHour(TimeUnix), cityHash64(Attributes), TimeUnix",
      .searched =
          "mapKeys(Attributes) mapValues(Attributes) mapKeys(ResourceAttributes) "
          "mapValues(ResourceAttributes)"};
  layout.columns.insert(layout.columns.end(), own);
  return layout;
}

Layout logs_layout() {
  return {
      .columns = {{moment, "Timestamp"},
                  {"DateTime DEFAULT toDateTime(Timestamp)", "TimestampTime"},
                  {word, "ServiceName SeverityText ResourceSchemaUrl ScopeSchemaUrl ScopeVersion"},
                  {"UInt8", "SeverityNumber TraceFlags"},
                  {"String", "Body EventName TraceId SpanId ScopeName"},
                  {text_map, "LogAttributes ResourceAttributes ScopeAttributes"}},
      .time = "Timestamp",
      .order = "toStartOfFiveMinutes(Timestamp), ServiceName, Timestamp",
      .searched =
          "TraceId mapKeys(LogAttributes) mapValues(LogAttributes) mapKeys(ResourceAttributes) "
          "mapValues(ResourceAttributes)"};
}

Layout traces_layout() {
  return {
      .columns = {{moment, "Timestamp"},
                  {"UInt64", "Duration"},
                  {word, "ServiceName SpanName SpanKind StatusCode"},
                  {"String",
                   "TraceId SpanId ParentSpanId TraceState StatusMessage ScopeName ScopeVersion"},
                  {text_map, "SpanAttributes ResourceAttributes"},
                  {"Nested(Timestamp DateTime64(9), Name LowCardinality(String), "
                   "Attributes Map(LowCardinality(String), String))",
                   "Events"},
                  {"Nested(TraceId String, SpanId String, TraceState String, "
                   "Attributes Map(LowCardinality(String), String))",
                   "Links"}},
      .time = "Timestamp",
      .order = "ServiceName, SpanName, toDateTime(Timestamp)",
      .searched =
          "TraceId mapKeys(SpanAttributes) mapValues(SpanAttributes) mapKeys(ResourceAttributes) "
          "mapValues(ResourceAttributes)"};
}

Layout layout_of(Table table) {
  constexpr Columns exemplars = {
      "Nested(FilteredAttributes Map(LowCardinality(String), String), TimeUnix DateTime64(9), "
      "Value Float64, SpanId String, TraceId String)",
      "Exemplars"};
  switch (table) {
    case Table::logs:
      return logs_layout();
    case Table::traces:
      return traces_layout();
    case Table::gauge:
      return metrics_layout({{"Float64", "Value"}, exemplars});
    case Table::sum:
      return metrics_layout({{"Float64", "Value"},
                             {"Int32", "AggregationTemporality"},
                             {"Bool", "IsMonotonic"},
                             exemplars});
    case Table::histogram:
      return metrics_layout({{"UInt64", "Count"},
                             {"Float64", "Sum Min Max"},
                             {"Array(UInt64)", "BucketCounts"},
                             {"Array(Float64)", "ExplicitBounds"},
                             {"Int32", "AggregationTemporality"},
                             exemplars});
    case Table::exponential_histogram:
      return metrics_layout(
          {{"UInt64", "Count ZeroCount"},
           {"Float64", "Sum Min Max"},
           {"Array(UInt64)", "PositiveBucketCounts NegativeBucketCounts"},
           {"Int32", "Scale PositiveOffset NegativeOffset AggregationTemporality"},
           exemplars});
    case Table::summary:
      break;
  }
  return metrics_layout({{"UInt64", "Count"},
                         {"Float64", "Sum"},
                         {"Nested(Quantile Float64, Value Float64)", "ValueAtQuantiles"}});
}

// The quote character `mark` is ` for an identifier and ' for a string.
std::string in_marks(std::string_view text, char mark) {
  std::string out(1, mark);
  for (const char c : text) out.append(c == mark || c == '\\' ? "\\" : "").push_back(c);
  return out + mark;
}

std::string table_name(Table table, const Arguments& arguments) {
  const MetricsTablesArguments& given = arguments.metrics_tables;
  const std::array<std::pair<const std::string&, std::string_view>, table_count> names = {
      {{arguments.logs_table_name, ""},
       {arguments.traces_table_name, ""},
       {given.gauge.name, "_gauge"},
       {given.sum.name, "_sum"},
       {given.histogram.name, "_histogram"},
       {given.exponential_histogram.name, "_exponential_histogram"},
       {given.summary.name, "_summary"}}};
  const auto& [name, suffix] = names[static_cast<size_t>(table)];
  return name.empty() && !suffix.empty() ? arguments.metrics_table_name + std::string(suffix)
                                         : name;
}

std::string full_name(const Address& address, std::string_view name) {
  return fmt::format("{}.{}", in_marks(address.database, '`'), in_marks(name, '`'));
}

std::string cluster_clause(const Arguments& arguments) {
  if (arguments.cluster_name.empty()) return {};
  return " ON CLUSTER " + in_marks(arguments.cluster_name, '\'');
}

std::string create_table(const std::string& name, const Layout& layout,
                         const Arguments& arguments) {
  std::vector<std::string> parts;
  for (const auto& [type, names] : layout.columns) {
    for (const std::string_view column : split(names, ' ')) {
      parts.push_back(
          fmt::format("{} {} CODEC({}ZSTD(1))", column, type, type == moment ? "Delta(8), " : ""));
    }
  }
  size_t count = 0;
  for (const std::string_view expression : split(layout.searched, ' ')) {
    if (expression.empty()) continue;
    parts.push_back(fmt::format("INDEX bloom_{} {} TYPE bloom_filter(0.01) GRANULARITY 1", ++count,
                                expression));
  }
  const auto seconds = std::chrono::ceil<std::chrono::seconds>(arguments.ttl).count();
  const std::string expiry =
      seconds > 0 ? fmt::format(" TTL toDateTime({}) + toIntervalSecond({})", layout.time, seconds)
                  : "";
  return fmt::format(
      "CREATE TABLE IF NOT EXISTS {}{} ({}) ENGINE = {}({}) PARTITION BY toDate({}) ORDER BY "
      "({}){} "
      "SETTINGS ttl_only_drop_parts = 1",
      name, cluster_clause(arguments), fmt::join(parts, ", "), arguments.table_engine.name,
      arguments.table_engine.params, layout.time, layout.order, expiry);
}

}  // namespace

std::vector<std::string> create_statements(Table table, const Address& address,
                                           const Arguments& arguments) {
  const std::string name = table_name(table, arguments);
  std::vector<std::string> statements;
  // A user may be allowed to create tables but not databases, so "default" isn't created.
  if (address.database != "default") {
    statements.push_back(fmt::format("CREATE DATABASE IF NOT EXISTS {}{}",
                                     in_marks(address.database, '`'), cluster_clause(arguments)));
  }
  statements.push_back(create_table(full_name(address, name), layout_of(table), arguments));
  if (table != Table::traces) return statements;
  // Grafana and Jaeger look up a trace's time in this table before they read its spans.
  const std::string times = full_name(address, name + "_trace_id_ts");
  statements.push_back(create_table(times,
                                    {.columns = {{"String", "TraceId"}, {"DateTime", "Start End"}},
                                     .time = "Start",
                                     .order = "TraceId, Start"},
                                    arguments));
  statements.push_back(fmt::format(
      "CREATE MATERIALIZED VIEW IF NOT EXISTS {}{} TO {} AS SELECT TraceId, min(Timestamp) AS "
      "Start, max(Timestamp) AS End FROM {} WHERE TraceId != '' GROUP BY TraceId",
      full_name(address, name + "_trace_id_ts_mv"), cluster_clause(arguments), times,
      full_name(address, name)));
  return statements;
}

std::string insert_head(Table table, const Address& address, const Arguments& arguments) {
  std::vector<std::string> settings;
  for (const auto& [name, value] : address.settings)
    settings.push_back(fmt::format("{} = {}", name, in_marks(value, '\'')));
  return fmt::format("INSERT INTO {} SETTINGS {} FORMAT JSONEachRow\n",
                     full_name(address, table_name(table, arguments)), fmt::join(settings, ", "));
}

}  // namespace alloy::otelcol::exporter_clickhouse
