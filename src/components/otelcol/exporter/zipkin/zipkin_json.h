// Writes spans in the JSON of Zipkin's API, version 2.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"

namespace alloy::otelcol::exporter_zipkin {

struct ZipkinSpans {
  std::string json;
  size_t without_id = 0;  // These spans are left out, since Zipkin would refuse all for them.
};

// Fails if the resources, which each span repeats, make the result too large.
Result<ZipkinSpans> to_zipkin_json(std::string_view encoded, std::string_view default_service);

}  // namespace alloy::otelcol::exporter_zipkin
