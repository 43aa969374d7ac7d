// A span of Zipkin's version 1, whatever its encoding: annotations say what version 2 has fields
// for (zipkin.io/zipkin-api/zipkin-api.yaml; "cs" is "client send").
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "components/otelcol/receiver/zipkin/v2_span.h"
#include "components/otelcol/shared/telemetry_builder.h"

namespace alloy::otelcol::receiver_zipkin {

struct V1Annotation {
  int64_t time_us = 0;
  std::string_view value;
  Endpoint host;
};

struct BinaryAnnotation {
  std::string_view key;
  otlp::AnyValue value;
  std::string_view text;  // The annotation's value as it was received.
  Endpoint host;
};

struct V1Span {
  TraceId trace;
  uint64_t id = 0;
  uint64_t parent = 0;
  std::string_view name;
  int64_t start_us = 0;
  int64_t duration_us = 0;
  otlp::List<V1Annotation> annotations;
  otlp::List<BinaryAnnotation> binary_annotations;
};

class V1Writer {
 public:
  // `now_ns` is for spans that nowhere say when they were; 0: they stay without a time.
  explicit V1Writer(uint64_t now_ns) : now_ns_(now_ns) {}

  Scratch& scratch() { return builder_.scratch(); }
  void add(const V1Span& span);
  otlp::Part build() const { return builder_.build(); }

 private:
  using Builder = TelemetryBuilder<otlp::Span>;
  Builder::ScopeItems& scope_of(const Endpoint& endpoint);

  const uint64_t now_ns_;
  Builder builder_;
  // The scopes by Zipkin endpoint.
  std::map<std::string, Builder::ScopeItems*, std::less<>> scopes_;
};

}  // namespace alloy::otelcol::receiver_zipkin
