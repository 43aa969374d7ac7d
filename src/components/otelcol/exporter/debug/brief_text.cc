// Formats telemetry as one line per item.
#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "base/formats/float_text.h"
#include "components/otelcol/exporter/debug/telemetry_text.h"
#include "signals/otlp/points.h"
#include "text/hex.h"

namespace alloy::otelcol::exporter_debug {
namespace {

std::string pairs(const otlp::Attributes& attributes, std::string_view separator) {
  std::string text;
  for (const otlp::KeyValue& pair : attributes) {
    if (!text.empty()) text += separator;
    text += fmt::format("{}={}", pair.key, pair.value.to_text());
  }
  return text;
}

std::string pairs_after_blank(const otlp::Attributes& attributes) {
  return attributes.empty() ? "" : " " + pairs(attributes, " ");
}

std::string scope_details(const otlp::Scope& scope, std::string_view schema_url) {
  std::string text(scope.name);
  if (!scope.version.empty()) text += fmt::format("@{}", scope.version);
  if (!schema_url.empty()) text += fmt::format("{}[{}]", text.empty() ? "" : " ", schema_url);
  return text.empty() ? text : " " + text;
}

template <class Point>
std::string totals(const Point& point) {
  std::string text = fmt::format("count={}", point.count);
  if (point.sum) text += " sum=" + format_float(*point.sum);
  if (point.min) text += " min=" + format_float(*point.min);
  if (point.max) text += " max=" + format_float(*point.max);
  return text;
}

std::string value_text(const otlp::NumberDataPoint& point) {
  if (point.value.kind == otlp::NumberValue::Kind::integer)
    return std::to_string(point.value.integer);
  return point.value.kind == otlp::NumberValue::Kind::real ? format_float(point.value.real) : "";
}

std::string value_text(const otlp::HistogramDataPoint& point) {
  std::string text = totals(point);
  for (uint32_t i = 0; i < point.bucket_counts.size(); ++i) {
    text += ' ';
    if (i < point.explicit_bounds.size()) {
      text += fmt::format("le{}=", format_float(point.explicit_bounds[i]));
    }
    text += std::to_string(point.bucket_counts[i]);
  }
  return text;
}

std::string value_text(const otlp::ExponentialHistogramDataPoint& point) {
  std::string text = totals(point);
  const double factor = std::ldexp(std::log(2.0), -point.scale);
  const auto add = [&text](double bound, uint64_t count) {
    text += fmt::format(" le{}={}", format_float(bound), count);
  };
  const otlp::ExponentialBuckets& negative = point.negative.read();
  for (uint32_t i = negative.bucket_counts.size(); i-- > 0;) {
    add(-std::exp((negative.offset + static_cast<double>(i)) * factor), negative.bucket_counts[i]);
  }
  if (point.zero_count != 0) text += fmt::format(" zero={}", point.zero_count);
  const otlp::ExponentialBuckets& positive = point.positive.read();
  for (uint32_t i = 0; i < positive.bucket_counts.size(); ++i) {
    add(std::exp((positive.offset + static_cast<double>(i) + 1) * factor),
        positive.bucket_counts[i]);
  }
  return text;
}

std::string value_text(const otlp::SummaryDataPoint& point) {
  std::string text = fmt::format("count={} sum={:f}", point.count, point.sum);
  for (const auto& quantile : point.quantile_values) {
    text += fmt::format(" q{}={}", format_float(quantile.read().quantile),
                        format_float(quantile.read().value));
  }
  return text;
}

bool append_item(const otlp::LogRecord& record, OutputText& out) {
  return out.add(fmt::format("{} {}\n", record.body.to_text(), pairs(record.attributes, " ")));
}

bool append_item(const otlp::Span& span, OutputText& out) {
  return out.add(fmt::format("{} {} {}{}\n", span.name, to_hex(span.trace_id), to_hex(span.span_id),
                             pairs_after_blank(span.attributes)));
}

bool append_item(const otlp::Metric& metric, OutputText& out) {
  bool fits = true;
  otlp::visit_data(metric, [&](const auto& data) {
    fits = std::ranges::all_of(data.read().points, [&](const auto& point) {
      return out.add(fmt::format("{}{{{}}} {}\n", metric.name, pairs(point.read().attributes, ","),
                                 value_text(point.read())));
    });
  });
  return fits;
}

// Returns false when the budget is exceeded.
template <class Item>
bool append_all(std::string_view encoded, std::string_view what, OutputText& out) {
  Scratch scratch;
  const otlp::Lazy<otlp::Telemetry<Item>> telemetry(encoded, scratch);
  int resource_number = 0;
  for (const auto& lazy_resource : telemetry.read().resources) {
    const auto& resource = lazy_resource.read();
    std::string line = fmt::format("Resource{} #{}", what, resource_number++);
    if (!resource.schema_url.empty()) line += fmt::format(" [{}]", resource.schema_url);
    if (!out.add(line + pairs_after_blank(resource.resource.read().attributes) + "\n"))
      return false;
    int scope_number = 0;
    for (const auto& lazy_scope : resource.scopes) {
      const auto& scope = lazy_scope.read();
      line = fmt::format("Scope{} #{}{}{}\n", what, scope_number++,
                         scope_details(scope.scope.read(), scope.schema_url),
                         pairs_after_blank(scope.scope.read().attributes));
      if (!out.add(line)) return false;
      for (const auto& item : scope.items)
        if (!append_item(item.read(), out)) return false;
    }
  }
  return true;
}

}  // namespace

std::string brief_text(otlp::Signal signal, std::string_view encoded, OutputBudget& budget) {
  OutputText out(budget);
  const bool is_whole =
      signal == otlp::Signal::traces    ? append_all<otlp::Span>(encoded, "Traces", out)
      : signal == otlp::Signal::metrics ? append_all<otlp::Metric>(encoded, "Metrics", out)
                                        : append_all<otlp::LogRecord>(encoded, "Log", out);
  return out.take().append(is_whole ? "" : rest_too_long);
}

}  // namespace alloy::otelcol::exporter_debug
