// A span of Zipkin's version 2, whatever its encoding, and what it means in OpenTelemetry's terms.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "components/otelcol/receiver/zipkin/formats.h"
#include "components/otelcol/shared/receiving/span_ids.h"
#include "components/otelcol/shared/telemetry_builder.h"

namespace alloy::otelcol::receiver_zipkin {

struct Endpoint {
  std::string_view service;
  std::string_view ipv4;
  std::string_view ipv6;
  int64_t port = 0;
};

struct Annotation {
  uint64_t time_ns = 0;
  std::string_view value;
};

struct Tag {
  std::string_view key;
  std::string_view value;
};

struct V2Span {
  TraceId trace;
  uint64_t id = 0;
  uint64_t parent = 0;
  std::string_view name;
  std::string_view kind;  // A span kind such as "CLIENT".
  uint64_t start_ns = 0;  // 0 if the span has no start time.
  uint64_t duration_ns = 0;
  Endpoint local;
  Endpoint remote;
  otlp::List<Annotation> annotations;
  otlp::List<Tag> tags;
};

class V2Writer {
 public:
  explicit V2Writer(TagTypes tags) : tag_types_(tags) {}

  // Memory for texts that have to live until build().
  Scratch& scratch() { return builder_.scratch(); }
  // Fails where OpenTelemetry's own additions to tags and annotations are damaged.
  Result<> add(V2Span span);
  otlp::Part build() const { return builder_.build(); }

 private:
  using Builder = TelemetryBuilder<otlp::Span>;
  // Returns the span's resource and scope, and removes the tags that describe those.
  Builder::ScopeItems& scope_of(std::string_view service, otlp::List<Tag>& tags);

  const TagTypes tag_types_;
  Builder builder_;
  // Resources and scopes are keyed by their attributes.
  std::map<std::string, Builder::ResourceItems*, std::less<>> resources_;
  std::map<std::string, Builder::ScopeItems*, std::less<>> scopes_;
  std::string key_;
};

// The value of a tag: a number, a boolean or the text as it is.
otlp::AnyValue typed_value(std::string_view text, TagTypes types);

}  // namespace alloy::otelcol::receiver_zipkin
