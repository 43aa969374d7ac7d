#include "app/testing/metric_notation.h"

#include "base/text.h"
#include "wire/exposition.h"
#include "wire/float_text.h"

namespace alloy::app::testing {
namespace {

// A line has one of these words in place of a value if its series has ended, or if it stands for a
// native histogram. No exposition format has them.
constexpr std::string_view stale = "stale";
constexpr std::string_view histogram = "histogram";

std::string value_text(const SampleLine& line) {
  if (is_stale_marker(line.value)) return std::string(stale);
  return line.is_histogram ? std::string(histogram) : wire::format_float(line.value);
}

// http_requests_total{code="200",method="GET"}
std::string series_text(const LabelSet& labels) {
  std::string text(labels.get(metric_name_label));
  std::string_view before = "{";
  for (const Label& label : labels.labels()) {
    if (label.name == metric_name_label) continue;
    text += before;
    text += label.name;
    text += '=';
    append_quoted(text, label.value);
    before = ",";
  }
  return before == "{" ? text : text + '}';
}

Result<SampleLine> parse_sample(std::string_view line) {
  const bool is_stale = line.ends_with(stale);
  const bool is_histogram = line.ends_with(histogram);
  std::string body(line);
  if (is_stale || is_histogram) {
    body.resize(line.size() - (is_stale ? stale : histogram).size());
    body += "NaN";
  }
  wire::ExpositionParser::with_last_newline(body);
  wire::ExpositionParser parser(body, wire::TextFormat::prometheus);
  const auto entry = parser.next();
  if (entry == wire::ExpositionParser::Entry::failed)
    return fail(fmt::format("{}: {}", quote(line), parser.error().message()), ErrorKind::invalid);
  if (entry != wire::ExpositionParser::Entry::series)
    return fail(quote(line) + " is no sample", ErrorKind::invalid);
  LabelBuilder builder;
  builder.set(metric_name_label, parser.metric_name());
  for (const wire::RawLabel& label : parser.raw_labels())
    builder.set(label.name, wire::unescape(label.value, builder));
  return SampleLine{.labels = builder.build(),
                    .value = is_stale ? stale_marker() : parser.value(),
                    .timestamp_ms = parser.timestamp_ms(),
                    .is_histogram = is_histogram};
}

}  // namespace

Result<> MetricSamples::validate() const {
  TRY(parse_samples(samples));
  return {};
}

Item SampleLine::to_item() const {
  std::vector<Object::Member> members;
  members.push_back({"sample", Value::string(series_text(labels) + " " + value_text(*this))});
  if (timestamp_ms) members.push_back({"timestamp", Value::string(std::to_string(*timestamp_ms))});
  return {"", Object::ordered(std::move(members))};
}

Result<std::vector<SampleLine>> parse_samples(std::string_view text) {
  std::vector<SampleLine> lines;
  for (const std::string_view padded : split(text, '\n')) {
    const std::string_view line = trim(padded);
    if (line.empty() || line.starts_with('#')) continue;
    TRY(SampleLine sample, parse_sample(line));
    lines.push_back(std::move(sample));
  }
  return lines;
}

SampleBatch::SampleBatch(const std::vector<SampleLine>& lines, WallTime now, SeriesStore& store) {
  for (const SampleLine& line : lines) {
    series_.push_back(store.intern(line.labels.labels()));
    samples_.push_back({.series = series_.back().get(),
                        .timestamp_ms = line.timestamp_ms.value_or(to_unix_milliseconds(now)),
                        .value = line.value});
  }
}

void append_items(const MetricBatch& batch, const SeriesStore& store, std::vector<Item>& out) {
  for (const Sample& sample : batch.samples) {
    out.push_back(SampleLine{.labels = LabelSet::from_sorted(store.labels_of(*sample.series)),
                             .value = sample.value,
                             .timestamp_ms = sample.timestamp_ms}
                      .to_item());
  }
  for (const HistogramSample& sample : batch.histograms) {
    out.push_back(SampleLine{.labels = LabelSet::from_sorted(store.labels_of(*sample.series)),
                             .value = sample.histogram->sum,
                             .timestamp_ms = sample.timestamp_ms,
                             .is_histogram = true}
                      .to_item());
  }
}

}  // namespace alloy::app::testing
