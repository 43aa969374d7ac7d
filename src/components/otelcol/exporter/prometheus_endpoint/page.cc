#include "components/otelcol/exporter/prometheus_endpoint/page.h"

namespace alloy::otelcol::exporter_prometheus_endpoint {

std::string Page::next_piece() {
  constexpr size_t piece_bytes = 256 << 10;
  const auto append_head = style_.is_protobuf ? append_head_message : append_head_text;
  const auto append_point = style_.is_protobuf ? append_point_message : append_point_text;
  std::string piece;
  while (!is_done() && piece.size() < piece_bytes) {
    const ServedFamily& family = *family_;
    if (point_ == 0) append_head(family, style_, piece);
    append_point(family, *family.points[point_], style_, piece);
    if (++point_ < family.points.size()) continue;
    point_ = 0;
    family_ = series_.family_after(family.name);
  }
  if (is_done() && style_.is_open_metrics) piece += "# EOF\n";
  return piece;
}

}  // namespace alloy::otelcol::exporter_prometheus_endpoint
