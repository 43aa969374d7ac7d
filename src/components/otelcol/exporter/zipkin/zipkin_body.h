// Writes the body of a request to Zipkin's /api/v2/spans (github.com/openzipkin/zipkin-api).
#pragma once

#include <array>
#include <string>
#include <string_view>

#include "components/otelcol/shared/exporting/output_budget.h"
#include "schema/fields.h"

namespace alloy::otelcol::exporter_zipkin {

enum class Format : unsigned char { json, proto };
constexpr auto enum_names(Format) {
  return std::array{EnumName{Format::json, "json"}, EnumName{Format::proto, "proto"}};
}

struct ZipkinBody {
  std::string bytes;
  std::string content_type;
  size_t without_id = 0;  // These spans are left out.
};

ZipkinBody to_zipkin_body(std::string_view encoded, Format format, std::string_view default_service,
                          OutputBudget& budget);

}  // namespace alloy::otelcol::exporter_zipkin
