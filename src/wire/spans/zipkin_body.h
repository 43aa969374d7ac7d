// Writes the body of a request to Zipkin's /api/v2/spans (github.com/openzipkin/zipkin-api).
#pragma once

#include <functional>
#include <string_view>

namespace alloy::wire {

enum class ZipkinForm : unsigned char { json, proto };

// Gives the list of all spans in a TracesData to `add`, piece by piece, until that returns false.
// Returns the number of spans that are left out for lack of an id.
size_t write_zipkin_body(std::string_view encoded, ZipkinForm form,
                         const std::function<bool(std::string_view)>& add,
                         std::string_view default_service = "OTLPResourceNoServiceName");

}  // namespace alloy::wire
