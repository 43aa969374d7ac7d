// Writes the text format 0.0.4 and OpenMetrics.
#include <fmt/format.h>

#include "components/otelcol/exporter/prometheus_endpoint/page.h"
#include "components/otelcol/exporter/prometheus_endpoint/served_names.h"
#include "wire/float_text.h"

namespace alloy::otelcol::exporter_prometheus_endpoint {
namespace {

class FamilyText {
 public:
  FamilyText(std::string_view name, PageStyle style, std::string& out)
      : name_(name), style_(style), out_(out) {}

  void add_head(const ServedFamily& family) {
    using enum exposition::Dialect;
    exposition::append_head(out_, {name_, family.help, exposition::type_name(family.type)},
                            style_.is_open_metrics ? open_metrics : prometheus, odd_names());
  }

  void add_point(MetricType type, const PackedLabels& packed, const ServedPoint& point) {
    const std::string labels = labels_text(packed + point.description);
    set_time(point.time_ns);
    if (type == MetricType::counter || type == MetricType::gauge)
      return add_line("", labels, number(point.value), point.exemplar.get());
    const bool is_histogram = type == MetricType::histogram;
    for (const ServedStep& step : point.steps) {
      std::string with_bound = labels;
      exposition::add_label(with_bound, is_histogram ? "le" : "quantile", number(step.bound));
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
  exposition::OddNames odd_names() const {
    return style_.escapes_names ? exposition::OddNames::escaped : exposition::OddNames::quoted;
  }
  std::string labels_text(std::string_view packed) const {
    std::string text;
    for_each_label(packed, [&](std::string_view name, std::string_view value) {
      exposition::add_label(text, written_name(name, NameOf::label, odd_names()), value);
    });
    return text;
  }

  void add_line(std::string_view suffix, const std::string& labels, const std::string& value,
                const ServedExemplar* exemplar) {
    const std::string name = written_name(name_ + std::string(suffix), NameOf::metric, odd_names());
    exposition::append_series(out_, name, labels);
    out_.append(" ").append(value).append(time_);
    if (style_.is_open_metrics && exemplar != nullptr && !exemplar->labels.empty()) {
      out_ += fmt::format(" # {{{}}} {}", labels_text(exemplar->labels), number(exemplar->value));
      if (exemplar->time_ns > 0) out_ += " " + number(static_cast<double>(exemplar->time_ns) / 1e9);
    }
    out_ += '\n';
  }

  const std::string name_;
  const PageStyle style_;
  std::string& out_;
  std::string time_;  // The timestamp that follows each value of the current point.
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
