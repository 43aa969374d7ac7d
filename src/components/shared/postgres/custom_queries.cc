#include "components/shared/postgres/custom_queries.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>

#include <fmt/format.h>

#include "base/text.h"
#include "base/time/time_layout.h"
#include "components/shared/yaml_document.h"
#include "text/number_text.h"
#include "text/template/value.h"

namespace alloy::postgres {
namespace {

Result<ColumnUsage> read_usage(std::string_view text) {
  static constexpr std::array<std::pair<std::string_view, ColumnUsage>, 7> usages = {
      {{"DISCARD", ColumnUsage::discard},
       {"LABEL", ColumnUsage::label},
       {"COUNTER", ColumnUsage::counter},
       {"GAUGE", ColumnUsage::gauge},
       {"MAPPEDMETRIC", ColumnUsage::mapped},
       {"DURATION", ColumnUsage::duration},
       {"HISTOGRAM", ColumnUsage::histogram}}};
  for (const auto& [name, usage] : usages)
    if (name == text) return usage;
  return fail("wrong ColumnUsage given : " + std::string(text), ErrorKind::invalid);
}

void read_column(const YamlNode& node, YamlErrors& errors, CustomQuery& query) {
  if (!node.is_map()) return errors.add(node.line, "a column is a mapping");
  for (const YamlMember& member : node.members) {
    CustomColumn column;
    std::string usage;
    YamlMapping fields(member.value, "Mapping", errors);
    fields.read("usage", usage);
    fields.read("description", column.description);
    fields.read("metric_mapping", column.mapping);
    const auto read = read_usage(usage);
    if (read) {
      column.usage = *read;
    } else {
      errors.add(member.value.line, read.error().message());
    }
    query.columns.insert_or_assign(member.key, std::move(column));
  }
}

// Parses a number, or a time as whole Unix seconds. NULL becomes NaN, so that dashboards can tell
// an unknown value from a missing series.
std::optional<double> read_value(const sql::Rows::Value& value) {
  if (!value) return std::numeric_limits<double>::quiet_NaN();
  const std::string& text = *value;
  if (const auto number = sql::read_number(text)) return number;
  static const TimeLayout layouts[] = {TimeLayout("2006-01-02 15:04:05Z07"),
                                       TimeLayout("2006-01-02 15:04:05Z07:00"),
                                       TimeLayout("2006-01-02 15:04:05"), TimeLayout("2006-01-02")};
  for (const TimeLayout& layout : layouts) {
    if (const auto time = layout.parse(text)) return static_cast<double>(time->seconds);
  }
  return std::nullopt;
}

// Writes a value as Go's driver and postgres_exporter do: "true", and times as Unix seconds.
std::string label_text(const sql::Rows& rows, size_t row, std::string_view column) {
  const std::optional<size_t> place = rows.find(column);
  if (!place || !rows.at(row, *place)) return {};
  const std::string& text = *rows.at(row, *place);
  const sql::ColumnType type = rows.type(*place);
  if (type == sql::ColumnType::boolean) return text == "t" ? "true" : "false";
  const auto value = type == sql::ColumnType::other ? std::nullopt : read_value(text);
  if (!value) return text;
  if (type == sql::ColumnType::floating) return go_template::float_text(*value);
  return std::isfinite(*value) ? std::to_string(static_cast<int64_t>(*value)) : text;
}

// Parses a PostgreSQL array of numbers, such as "{1,2.5}".
std::vector<double> read_array(std::string_view text) {
  std::vector<double> numbers;
  for (const std::string_view item : split(trim(text, "{} "), ','))
    if (const auto number = parse_double(trim(item))) numbers.push_back(*number);
  return numbers;
}

void add_histogram(const std::string& name, const CustomColumn& column, const sql::Rows& rows,
                   size_t row, std::string_view key, LabelViews labels, Metrics& out) {
  const auto part = [&](std::string_view suffix) {
    return rows.text(row, fmt::format("{}{}", key, suffix));
  };
  Metrics::HistogramValues values;
  const auto bounds = read_array(rows.text(row, key));
  const auto counts = read_array(part("_bucket"));
  for (size_t i = 0; i < std::min(bounds.size(), counts.size()); ++i)
    values.buckets[bounds[i]] = static_cast<uint64_t>(std::max(counts[i], 0.0));
  values.sum = parse_double(part("_sum")).value_or(0);
  values.count = static_cast<uint64_t>(std::max(parse_double(part("_count")).value_or(0), 0.0));
  out.histogram(name, column.description, labels, values);
}

void add_value(const CustomQuery& query, const CustomColumn& column, const sql::Rows& rows,
               size_t row, size_t place, LabelViews labels, Metrics& out) {
  const std::string& key = rows.columns()[place];
  const std::string name = fmt::format("{}_{}", query.name, key);
  const std::string_view text = rows.text(row, place);
  switch (column.usage) {
    case ColumnUsage::discard:
    case ColumnUsage::label:
      return;
    case ColumnUsage::counter:
      if (const auto value = read_value(rows.at(row, place)))
        out.add(MetricKind::counter, name, column.description, labels, *value);
      return;
    case ColumnUsage::gauge:
      if (const auto value = read_value(rows.at(row, place)))
        out.add(MetricKind::gauge, name, column.description, labels, *value);
      return;
    case ColumnUsage::mapped: {
      const auto found = column.mapping.find(std::string(text));
      if (found != column.mapping.end())
        out.add(MetricKind::gauge, name, column.description, labels, found->second);
      return;
    }
    case ColumnUsage::duration: {
      const auto duration = parse_duration(text);
      const double value = duration ? std::chrono::duration<double, std::milli>(*duration).count()
                                    : std::numeric_limits<double>::quiet_NaN();
      if (duration || text == "-1")
        out.add(MetricKind::gauge, name + "_milliseconds", column.description, labels, value);
      return;
    }
    case ColumnUsage::histogram:
      return add_histogram(name, column, rows, row, key, labels, out);
  }
}

// Tells whether a column belongs to a histogram in another column.
bool is_part_of_histogram(const CustomQuery& query, std::string_view key) {
  for (const std::string_view suffix : {"_bucket", "_sum", "_count"}) {
    if (!key.ends_with(suffix)) continue;
    const auto found = query.columns.find(key.substr(0, key.size() - suffix.size()));
    if (found != query.columns.end() && found->second.usage == ColumnUsage::histogram) return true;
  }
  return false;
}

// Converts a version such as 15.2.0 to 150002. An "x" or a missing part has the value `open`.
std::optional<int> read_version(std::string_view text, int open) {
  int numbers[3] = {0, open, open};
  const auto parts = split(text, '.');
  for (size_t i = 0; i < std::min<size_t>(parts.size(), 3); ++i) {
    if (i > 0 && (parts[i] == "x" || parts[i] == "*")) continue;
    const auto number = parse_integer(parts[i]);
    if (!number || *number < 0 || *number > 9999) return std::nullopt;
    numbers[i] = static_cast<int>(*number);
  }
  return numbers[0] * 10000 + std::min(numbers[1], 9999);
}

}  // namespace

Result<std::vector<CustomQuery>> read_custom_queries(std::string_view yaml) {
  TRY(const YamlNode document, parse_yaml(yaml));
  if (document.is_null()) return {};
  if (!document.is_map())
    return fail("the file has to be a mapping of names to queries", ErrorKind::invalid);
  YamlErrors errors;
  std::vector<CustomQuery> queries;
  for (const YamlMember& member : document.members) {
    CustomQuery& query = queries.emplace_back();
    query.name = member.key;
    YamlMapping fields(member.value, "UserQuery", errors);
    int64_t seconds = 0;
    fields.read("query", query.query);
    fields.read("master", query.is_of_server);
    fields.read("cache_seconds", seconds);
    fields.read("runonserver", query.versions);
    query.cached_for = std::chrono::seconds(std::clamp<int64_t>(seconds, 0, 1'000'000'000));
    if (const YamlNode* metrics = fields.find("metrics"))
      for (const auto& column : metrics->items) read_column(column, errors, query);
    if (const auto known = has_version(query.versions, 0); !known)
      errors.add(member.value.line, known.error().message());
  }
  TRY(errors.result());
  return queries;
}

Result<bool> has_version(std::string_view range, int version) {
  if (trim(range).empty()) return true;
  bool any = false;
  bool all = true;
  for (std::string_view word : split(trim(range), ' ')) {
    if (word.empty()) continue;
    if (word == "||") {
      any |= all;
      all = true;
      continue;
    }
    const size_t digits = std::min(word.find_first_of("0123456789"), word.size());
    const std::string_view sign = word.substr(0, digits);
    word.remove_prefix(digits);
    const auto low = read_version(word, 0);
    const auto high = read_version(word, 9999);
    if (!low || !high) return fail("unknown version range " + quote(range), ErrorKind::invalid);
    if (sign == ">") {
      all &= version > *high;
    } else if (sign == ">=") {
      all &= version >= *low;
    } else if (sign == "<") {
      all &= version < *low;
    } else if (sign == "<=") {
      all &= version <= *high;
    } else if (sign.empty() || sign == "=" || sign == "==") {
      all &= version >= *low && version <= *high;
    } else if (sign == "!" || sign == "!=") {
      all &= version < *low || version > *high;
    } else {
      return fail("unknown version range " + quote(range), ErrorKind::invalid);
    }
  }
  return any || all;
}

void add_custom(const CustomQuery& query, const sql::Rows& rows, LabelViews constant,
                Metrics& out) {
  for (size_t row = 0; row < rows.size(); ++row) {
    std::vector<LabelView> labels(constant.begin(), constant.end());
    std::vector<std::string> texts;
    // The labels point into `texts`, so it must not reallocate.
    texts.reserve(query.columns.size());
    for (const auto& [key, column] : query.columns)
      if (column.usage == ColumnUsage::label)
        labels.emplace_back(key, texts.emplace_back(label_text(rows, row, key)));
    for (size_t place = 0; place < rows.columns().size(); ++place) {
      const std::string& key = rows.columns()[place];
      const auto known = query.columns.find(key);
      if (known != query.columns.end()) {
        add_value(query, known->second, rows, row, place, labels, out);
      } else if (!is_part_of_histogram(query, key)) {
        if (const auto value = read_value(rows.at(row, place)))
          out.add(MetricKind::untyped, fmt::format("{}_{}", query.name, key),
                  "Unknown metric from " + query.name, labels, *value);
      }
    }
  }
}

}  // namespace alloy::postgres
