#include "wire/exposition_formats.h"

#include <cmath>
#include <optional>
#include <unordered_map>
#include <vector>

#include "base/formats/exposition_text.h"
#include "base/protobuf.h"
#include "wire/exposition.h"
#include "wire/float_text.h"

namespace alloy::wire {
namespace {

// The families of a text one after another, as our writers group them.
class FamilyReader {
 public:
  explicit FamilyReader(std::string text) : text_(std::move(text)), parser_(text_, format) {}

  struct Family {
    std::string_view name;
    std::string_view help;  // The help text, still escaped.
    bool has_help = false;
    FamilyType type = FamilyType::unknown;
  };

  // Calls `begin(family)` before the first series of each, and `add(family, parser)` for each.
  template <class Begin, class Add>
  Result<> read(Begin begin, Add add) {
    Family family;
    bool is_new = false;
    while (true) {
      const auto entry = parser_.next();
      using enum ExpositionParser::Entry;
      if (entry == failed) return std::unexpected(parser_.error());
      if (entry == end) return {};
      if (entry == help || entry == type) {
        if (parser_.family() != family.name || !is_new) family = {.name = parser_.family()};
        is_new = true;
        if (entry == type) family.type = parser_.type();
        if (entry == help) family.help = parser_.text();
        if (entry == help) family.has_help = true;
      }
      if (entry != series) continue;
      if (!belongs(parser_.metric_name(), family)) {
        family = {.name = parser_.metric_name()};
        is_new = true;
      }
      if (std::exchange(is_new, false)) begin(family);
      add(family, parser_);
    }
  }

 private:
  static constexpr TextFormat format = TextFormat::prometheus;

  static bool belongs(std::string_view name, const Family& family) {
    if (!name.starts_with(family.name)) return false;
    const std::string_view suffix = name.substr(family.name.size());
    const bool has_parts =
        family.type == FamilyType::histogram || family.type == FamilyType::summary;
    return suffix.empty() ||
           (has_parts && (suffix == "_bucket" || suffix == "_sum" || suffix == "_count"));
  }

  const std::string text_;
  ExpositionParser parser_;
};

std::string with_last_newline(std::string_view text) {
  std::string whole(text);
  if (!whole.ends_with('\n')) whole += '\n';
  return whole;
}

std::string_view suffix_of(std::string_view name, const FamilyReader::Family& family) {
  return name.substr(family.name.size());
}

// Returns the label that tells a histogram's buckets or a summary's quantiles apart.
std::string_view step_label(FamilyType type) {
  if (type == FamilyType::histogram) return "le";
  if (type == FamilyType::summary) return "quantile";
  return {};
}

// Holds one protobuf message of the type Metric, and the numbers that make up its value.
struct ExposedMetric {
  std::string labels;  // The encoded labels (field 1).
  std::optional<int64_t> timestamp_ms;
  double value = 0;
  double sum = 0;
  double count = 0;
  std::vector<std::pair<double, double>> steps;  // Bucket bounds or quantiles, with values.
};

struct ExposedMetrics {
  std::vector<ExposedMetric> metrics;
  std::unordered_map<std::string, size_t> places;  // Indexes into `metrics`, by labels.
};

uint64_t whole(double value) { return value > 0 ? static_cast<uint64_t>(value) : 0; }

void take_series(ExposedMetrics& list, const FamilyReader::Family& family,
                 const ExpositionParser& parser) {
  ExposedMetric metric{.timestamp_ms = parser.timestamp_ms()};
  std::optional<double> step;
  LabelBuilder keeper;
  for (const RawLabel& label : parser.raw_labels()) {
    if (label.name == metric_name_label) continue;
    if (label.name == step_label(family.type)) {
      step = parse_float(label.value).value_or(NAN);
      continue;
    }
    std::string pair;
    protobuf::append_bytes_field(pair, 1, label.name);
    protobuf::append_bytes_field(pair, 2, unescape(label.value, keeper));
    protobuf::append_bytes_field(metric.labels, 1, pair);
  }
  const auto [place, is_new] = list.places.try_emplace(metric.labels, list.metrics.size());
  if (is_new) list.metrics.push_back(std::move(metric));
  ExposedMetric& known = list.metrics[place->second];
  const std::string_view suffix = suffix_of(parser.metric_name(), family);
  if (step)
    known.steps.emplace_back(*step, parser.value());
  else if (suffix == "_sum")
    known.sum = parser.value();
  else if (suffix == "_count")
    known.count = parser.value();
  else
    known.value = parser.value();
}

std::string encode_value(const ExposedMetric& metric, FamilyType type) {
  std::string value;
  if (step_label(type).empty()) {
    protobuf::append_double_field(value, 1, metric.value);
    return value;
  }
  protobuf::append_varint_field(value, 1, whole(metric.count));
  protobuf::append_double_field(value, 2, metric.sum);
  for (const auto& [bound, number] : metric.steps) {
    if (type == FamilyType::histogram && std::isinf(bound)) continue;  // +Inf equals the count.
    std::string step;
    if (type == FamilyType::histogram) {
      protobuf::append_varint_field(step, 1, whole(number));
      protobuf::append_double_field(step, 2, bound);
    } else {
      protobuf::append_double_field(step, 1, bound);
      protobuf::append_double_field(step, 2, number);
    }
    protobuf::append_bytes_field(value, 3, step);
  }
  return value;
}

struct TypeNumbers {
  uint32_t type;   // A value of the enum MetricType.
  uint32_t field;  // The field in the message Metric that contains the value.
};

TypeNumbers numbers_of(FamilyType type) {
  switch (type) {
    case FamilyType::counter:
      return {.type = 0, .field = 3};
    case FamilyType::gauge:
      return {.type = 1, .field = 2};
    case FamilyType::summary:
      return {.type = 2, .field = 4};
    case FamilyType::histogram:
      return {.type = 4, .field = 7};
    default:
      return {.type = 3, .field = 5};
  }
}

void write_messages(std::string& out, const FamilyReader::Family& family,
                    const ExposedMetrics& list) {
  if (list.metrics.empty()) return;
  std::string message;
  const TypeNumbers numbers = numbers_of(family.type);
  protobuf::append_bytes_field(message, 1, family.name);
  LabelBuilder keeper;
  if (family.has_help) protobuf::append_bytes_field(message, 2, unescape(family.help, keeper));
  protobuf::append_varint_field(message, 3, numbers.type);
  for (const ExposedMetric& metric : list.metrics) {
    std::string body = metric.labels;
    protobuf::append_bytes_field(body, numbers.field, encode_value(metric, family.type));
    if (metric.timestamp_ms)
      protobuf::append_varint_field(body, 6, static_cast<uint64_t>(*metric.timestamp_ms));
    protobuf::append_bytes_field(message, 4, body);
  }
  protobuf::append_varint(out, message.size());
  out += message;
}

void write_head(std::string& out, const FamilyReader::Family& family) {
  LabelBuilder keeper;
  exposition::FamilyHead head{family.name, {}, name_of(family.type)};
  if (family.has_help) head.help = unescape(family.help, keeper);
  exposition::append_head(out, head, exposition::Dialect::open_metrics);
}

void write_line(std::string& out, const FamilyReader::Family& family,
                const ExpositionParser& parser) {
  const std::string_view name = parser.metric_name();
  out += name;
  char separator = '{';
  for (const RawLabel& label : parser.raw_labels()) {
    if (label.name == metric_name_label) continue;
    out += std::exchange(separator, ',');
    out.append(label.name).append("=\"");
    if (const auto step = parse_float(label.value); label.name == step_label(family.type) && step)
      out += format_bucket_bound(*step);
    else
      out += label.value;
    out += '"';
  }
  if (separator == ',') out += '}';
  const std::string_view suffix = suffix_of(name, family);
  const bool is_whole = suffix == "_bucket" || suffix == "_count";
  out += ' ';
  out += is_whole ? std::to_string(whole(parser.value())) : format_bucket_bound(parser.value());
  if (const auto time = parser.timestamp_ms())
    out.append(" ").append(format_bucket_bound(static_cast<double>(*time) / 1000));
  out += '\n';
}

}  // namespace

Result<std::string> text_as_protobuf(std::string_view text) {
  std::string out;
  FamilyReader reader(with_last_newline(text));
  FamilyReader::Family current;
  ExposedMetrics list;
  TRY(reader.read(
      [&](const FamilyReader::Family& family) {
        write_messages(out, current, std::exchange(list, {}));
        current = family;
      },
      [&](const FamilyReader::Family& family, const ExpositionParser& parser) {
        take_series(list, family, parser);
      }));
  write_messages(out, current, list);
  return out;
}

Result<std::string> text_as_open_metrics(std::string_view text) {
  std::string out;
  FamilyReader reader(with_last_newline(text));
  TRY(reader.read([&](const FamilyReader::Family& family) { write_head(out, family); },
                  [&](const FamilyReader::Family& family, const ExpositionParser& parser) {
                    write_line(out, family, parser);
                  }));
  return out + "# EOF\n";
}

}  // namespace alloy::wire
