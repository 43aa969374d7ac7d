#include "components/prometheus/exporter/gcp/time_series.h"

#include <cctype>
#include <cmath>

#include <fmt/format.h>

#include "base/time/time_layout.h"
#include "text/go_strings.h"
#include "text/number_text.h"

namespace alloy::prometheus::exporter_gcp {
namespace {

constexpr Duration sum_lifetime = 30min;

int64_t milliseconds_of(std::string_view time) {
  static const TimeLayout layout("2006-01-02T15:04:05Z07:00");
  const auto read = layout.parse(time);
  return read ? read->seconds * 1000 + read->nanoseconds / 1'000'000 : 0;
}

// Parses a duration such as "60s".
Duration duration_of(std::string_view text) {
  return parse_duration(text).value_or(Duration::zero());
}

// Integers come as texts, since JSON's numbers are too small for them.
double number_of(JsonNode node) { return parse_double(node.scalar_text()).value_or(0); }

// Cloud Monitoring allows 200 buckets. A larger count would cost memory that the answer doesn't.
int finite_buckets_of(JsonNode options) {
  constexpr double buckets_max = 1000;
  const double count = number_of(options["numFiniteBuckets"]);
  return count > 0 ? static_cast<int>(std::min(count, buckets_max)) : 0;
}

// The upper bounds of a distribution's buckets; the last one has none.
std::vector<double> bounds_of(JsonNode options) {
  std::vector<double> bounds;
  if (const JsonNode linear = options["linearBuckets"]) {
    const auto count = finite_buckets_of(linear);
    for (int i = 0; i <= count; ++i)
      bounds.push_back(number_of(linear["offset"]) + number_of(linear["width"]) * i);
  } else if (const JsonNode exponential = options["exponentialBuckets"]) {
    const auto count = finite_buckets_of(exponential);
    for (int i = 0; i <= count; ++i)
      bounds.push_back(number_of(exponential["scale"]) *
                       std::pow(number_of(exponential["growthFactor"]), i));
  } else {
    for (const JsonNode& bound : options["explicitBuckets"]["bounds"].elements())
      bounds.push_back(number_of(bound));
  }
  return bounds;
}

Metrics::HistogramValues histogram_of(JsonNode distribution) {
  Metrics::HistogramValues values{
      .count = static_cast<uint64_t>(std::max(number_of(distribution["count"]), 0.0))};
  values.sum = number_of(distribution["mean"]) * static_cast<double>(values.count);
  const std::vector<double> bounds = bounds_of(distribution["bucketOptions"]);
  const std::vector<JsonNode> counts = distribution["bucketCounts"].elements();
  uint64_t below = 0;
  for (size_t i = 0; i < bounds.size(); ++i) {  // Empty buckets at the end are left out.
    if (i < counts.size()) below += static_cast<uint64_t>(std::max(number_of(counts[i]), 0.0));
    values.buckets[bounds[i]] = below;
  }
  return values;
}

enum class Letter : unsigned char { none, small, capital, digit };

// Classifies the character at `place`. A position beyond the end counts as no letter.
Letter letter_at(std::string_view text, size_t place) {
  const auto byte = static_cast<unsigned char>(place < text.size() ? text[place] : '.');
  if (std::islower(byte) != 0) return Letter::small;
  if (std::isupper(byte) != 0) return Letter::capital;
  return std::isdigit(byte) != 0 ? Letter::digit : Letter::none;
}

}  // namespace

Descriptor Descriptor::read(JsonNode node) {
  return {.type = std::string(node["type"].text()),
          .description = std::string(node["description"].text()),
          .unit = std::string(node["unit"].text()),
          .ingest_delay = duration_of(node["metadata"]["ingestDelay"].text())};
}

std::string metric_name(std::string_view resource, std::string_view metric) {
  std::string name = "stackdriver";
  for (const std::string_view text : {resource, metric}) {
    Letter last = Letter::none;
    for (size_t i = 0; i < text.size(); ++i) {
      const Letter letter = letter_at(text, i);
      const bool goes_on = letter == last || (last == Letter::capital && letter == Letter::small);
      // In a run of capitals, the last one begins the next word if lower-case letters follow.
      const bool ends_capitals = last == Letter::capital && letter == Letter::capital &&
                                 letter_at(text, i + 1) == Letter::small;
      last = letter;
      if (letter == Letter::none) continue;
      if (!goes_on || ends_capitals) name += '_';
      name += text[i];
    }
  }
  return to_lower(name);
}

double DeltaSums::add(const std::string& series, int64_t end, double value, SteadyTime now) {
  const MutexLock lock(mutex_);
  Entry& entry = entries_[series];
  entry.seen = now;
  if (end > entry.sum.last_end) {
    entry.sum.last_end = end;
    entry.sum.value += value;
  }
  return entry.sum.value;
}

Metrics::HistogramValues DeltaSums::add(const std::string& series, int64_t end,
                                        const Metrics::HistogramValues& values, SteadyTime now) {
  const MutexLock lock(mutex_);
  Entry& entry = entries_[series];
  entry.seen = now;
  if (end > entry.sum.last_end) {
    entry.sum.last_end = end;
    Metrics::HistogramValues& sum = entry.sum.histogram;
    for (const auto& [bound, below] : values.buckets) sum.buckets[bound] += below;
    sum.sum += values.sum;
    sum.count += values.count;
  }
  return entry.sum.histogram;
}

void DeltaSums::sweep(SteadyTime now) {
  const MutexLock lock(mutex_);
  std::erase_if(entries_, [now](const auto& one) { return now - one.second.seen > sum_lifetime; });
}

void add_series(JsonNode series, const Descriptor& descriptor, DeltaSums& sums, SteadyTime now,
                Metrics& out) {
  const std::vector<JsonNode> points = series["points"].elements();
  if (points.empty()) return;
  std::map<std::string, std::string> labels = {{"unit", descriptor.unit}};
  for (const JsonNode& owner : {series["resource"]["labels"], series["metric"]["labels"]})
    for (const auto& [name, value] : owner.members())
      labels.insert_or_assign(std::string(name), std::string(value.text()));
  const std::vector<LabelView> views(labels.begin(), labels.end());
  const std::string name =
      metric_name(series["resource"]["type"].text(), series["metric"]["type"].text());

  // Google sends the newest first.
  const JsonNode value = points.front()["value"];
  const int64_t end = milliseconds_of(points.front()["interval"]["endTime"].text());
  const std::string_view kind = series["metricKind"].text();
  const std::string_view type = series["valueType"].text();
  std::string key = name;
  for (const auto& [label, text] : labels) key += fmt::format("\n{}\n{}", label, text);
  if (type == "DISTRIBUTION") {
    Metrics::HistogramValues histogram = histogram_of(value["distributionValue"]);
    if (kind == "DELTA") histogram = sums.add(key, end, histogram, now);
    out.histogram(name, descriptor.description, views, histogram);
    return;
  }
  double number = 0;
  if (type == "BOOL") {
    number = value["boolValue"].boolean() ? 1 : 0;
  } else if (type == "INT64") {
    number = number_of(value["int64Value"]);
  } else if (type == "DOUBLE") {
    number = number_of(value["doubleValue"]);
  } else {
    return;  // String values can't be exported as metrics.
  }
  if (kind == "DELTA") number = sums.add(key, end, number, now);
  out.add_at(end, kind == "GAUGE" ? MetricKind::gauge : MetricKind::counter, name,
             descriptor.description, views, number);
}

}  // namespace alloy::prometheus::exporter_gcp
