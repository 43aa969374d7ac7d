// Writes families in the formats that Prometheus scrapes
// (prometheus.io/docs/instrumenting/exposition_formats).
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/protobuf.h"
#include "components/otelcol/exporter/prometheus_endpoint/served_series.h"

namespace alloy::otelcol::exporter_prometheus_endpoint {

struct PageStyle {
  bool is_protobuf = false;
  bool is_open_metrics = false;
  bool has_timestamps = false;
  bool escapes_names = false;  // Escapes name characters that the scraper doesn't allow.
};

// Renders the metrics page in pieces, because it may be far larger than the stored data points.
class Page {
 public:
  // The series must outlive the page.
  Page(ServedSeries& series, PageStyle style)
      : series_(series), style_(style), family_(series.family_after("")) {}

  std::string next_piece();
  bool is_done() const { return !family_; }

 private:
  ServedSeries& series_;
  PageStyle style_;
  // The family and the point that are written next.
  std::optional<ServedFamily> family_;
  size_t point_ = 0;
};

// Only OpenMetrics has exemplars. Text formats show only a native histogram's count and sum.
void append_head_text(const ServedFamily& family, PageStyle style, std::string& out);
void append_point_text(const ServedFamily& family, const LabelledPoint& point, PageStyle style,
                       std::string& out);
// A family's head and points together form a length-prefixed io.prometheus.client.MetricFamily.
void append_head_message(const ServedFamily& family, PageStyle style, std::string& out);
void append_point_message(const ServedFamily& family, const LabelledPoint& point, PageStyle style,
                          std::string& out);

// Calls `visit(name, value)` for each label.
template <class Visitor>
void for_each_label(std::string_view packed, const Visitor& visit) {
  for (ProtobufReader labels(packed); labels.next();) {
    ProtobufReader pair(labels.bytes());
    const std::string_view name = pair.next() ? pair.bytes() : "";
    visit(name, pair.next() ? pair.bytes() : "");
  }
}

}  // namespace alloy::otelcol::exporter_prometheus_endpoint
