// Turns spans of OpenTelemetry into those of Zipkin's API, version 2, as a Collector does.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace alloy::wire {

// Its views point into the request. Times are in nanoseconds, and 0 means that they are unknown.
struct ZipkinSpan {
  // The numbers are those of zipkin.proto.
  enum class Kind : unsigned char { none, client, server, producer, consumer };
  struct Endpoint {
    std::string service;
    std::string address;  // An IP address of 4 or 16 bytes, or empty.
    uint16_t port = 0;

    bool empty() const { return service.empty() && address.empty(); }
  };
  struct Annotation {
    uint64_t time = 0;
    std::string value;
  };

  std::string_view trace_id;
  std::string_view parent_id;  // Empty for a root span.
  std::string_view id;
  std::string_view name;
  Kind kind = Kind::none;
  uint64_t start = 0;
  uint64_t duration = 0;
  Endpoint local;
  Endpoint remote;
  std::vector<Annotation> annotations;
  std::map<std::string, std::string> tags;
};

// Calls `take` for each span, until it returns false. Returns the number of spans that are left out
// for lack of an id, since Zipkin would refuse the whole request for them.
size_t for_each_zipkin_span(std::string_view encoded, std::string_view default_service,
                            const std::function<bool(const ZipkinSpan&)>& take);

}  // namespace alloy::wire
