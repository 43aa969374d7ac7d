// Writes the text format 0.0.4 and OpenMetrics.
#include <fmt/format.h>

#include "components/otelcol/exporter/prometheus_endpoint/page.h"
#include "components/otelcol/exporter/prometheus_endpoint/served_names.h"
#include "wire/float_text.h"

namespace alloy::otelcol::exporter_prometheus_endpoint {
namespace {

enum class Quotes : unsigned char { plain, escaped };

std::string escape_text(std::string_view text, Quotes quotes) {
  std::string out;
  for (const char c : text) {
    if (c == '\\' || c == '\n' || (c == '"' && quotes == Quotes::escaped)) out += '\\';
    out += c == '\n' ? 'n' : c;
  }
  return out;
}

std::string in_quotes(std::string_view text) {
  return '"' + escape_text(text, Quotes::escaped) + '"';
}

class FamilyText {
 public:
  FamilyText(std::string_view name, PageStyle style, std::string& out)
      : name_(name), style_(style), out_(out) {}

  void add_head(const ServedFamily& family) {
    constexpr std::array types = {"counter", "gauge", "histogram", "summary"};
    std::string_view type = types[static_cast<size_t>(family.type)];
    std::string_view name = name_;
    // In OpenMetrics, the samples of a counter must end in _total, and its family doesn't.
    if (style_.is_open_metrics && family.type == MetricType::counter) {
      constexpr std::string_view total = "_total";
      const bool has_suffix = name.ends_with(total) && name != total;
      if (has_suffix) name.remove_suffix(total.size());
      if (!has_suffix) type = "unknown";
    }
    out_ += fmt::format(
        "# HELP {0} {1}\n# TYPE {0} {2}\n", written(name, NameOf::metric),
        escape_text(family.help, style_.is_open_metrics ? Quotes::escaped : Quotes::plain), type);
  }

  void add_point(MetricType type, const PackedLabels& packed, const ServedPoint& point) {
    const std::string labels = labels_text(packed + point.description);
    set_time(point.time_ns);
    if (type == MetricType::counter || type == MetricType::gauge)
      return add_line("", labels, number(point.value), point.exemplar.get());
    const bool is_histogram = type == MetricType::histogram;
    for (const ServedStep& step : point.steps) {
      const std::string with_bound =
          fmt::format(R"({}{}{}="{}")", labels, labels.empty() ? "" : ",",
                      is_histogram ? "le" : "quantile", number(step.bound));
      add_line(is_histogram ? "_bucket" : "", with_bound,
               is_histogram ? fmt::format("{:.0f}", step.value) : number(step.value),
               step.exemplar.get());
    }
    add_line("_sum", labels, number(point.value), nullptr);
    add_line("_count", labels, std::to_string(point.count), nullptr);
  }

 private:
  std::string number(double value) const {
    return style_.is_open_metrics ? wire::format_bucket_bound(value) : wire::format_float(value);
  }
  static std::string seconds(uint64_t time_ns) {
    const uint64_t time_ms = time_ns / 1'000'000;
    return fmt::format("{}.{:03}", time_ms / 1000, time_ms % 1000);
  }
  void set_time(uint64_t time_ns) {
    time_.clear();
    if (!style_.has_timestamps || time_ns == 0) return;
    time_ = " " + (style_.is_open_metrics ? seconds(time_ns) : std::to_string(time_ns / 1'000'000));
  }

  // A scraper that allows any characters takes the names that need them in quotes.
  std::string written(std::string_view name, NameOf what) const {
    std::string escaped = escape_name(name, what);
    return style_.escapes_names || escaped == name ? escaped : in_quotes(name);
  }
  std::string labels_text(std::string_view packed) const {
    std::string text;
    for_each_label(packed, [&](std::string_view name, std::string_view value) {
      if (!text.empty()) text += ',';
      text.append(written(name, NameOf::label)).append("=").append(in_quotes(value));
    });
    return text;
  }

  void add_line(std::string_view suffix, const std::string& labels, const std::string& value,
                const ServedExemplar* exemplar) {
    const std::string name = written(name_ + std::string(suffix), NameOf::metric);
    if (name.starts_with('"')) {
      out_ += fmt::format("{{{}{}{}}}", name, labels.empty() ? "" : ",", labels);
    } else {
      out_ += name;
      if (!labels.empty()) out_.append("{").append(labels).append("}");
    }
    out_.append(" ").append(value).append(time_);
    if (style_.is_open_metrics && exemplar != nullptr && !exemplar->labels.empty()) {
      out_ += fmt::format(" # {{{}}} {}", labels_text(exemplar->labels), number(exemplar->value));
      if (exemplar->time_ns > 0) out_ += " " + seconds(exemplar->time_ns);
    }
    out_ += '\n';
  }

  const std::string name_;
  const PageStyle style_;
  std::string& out_;
  std::string time_;  // This follows each value of the current point.
};

}  // namespace

void append_head_text(const ServedFamily& family, PageStyle style, std::string& out) {
  FamilyText(family.name, style, out).add_head(family);
}

void append_point_text(const ServedFamily& family, const LabelledPoint& point, PageStyle style,
                       std::string& out) {
  FamilyText(family.name, style, out).add_point(family.type, point.labels, point.point);
}

}  // namespace alloy::otelcol::exporter_prometheus_endpoint
