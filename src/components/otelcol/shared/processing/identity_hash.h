// Hashes that identify a resource or the stream of a metric's data points. They are the same as in
// Grafana Alloy's pdatautil and identity packages.
#pragma once

#include <string>

#include "signals/otlp/messages.h"

namespace alloy::otelcol {

// Returns a hash of 16 bytes that doesn't depend on the order of the attributes.
std::string hash_of(const otlp::Attributes& attributes);
// Returns the resource's identity in the form "resource/1f2e…".
std::string resource_identity(const otlp::Resource& resource);

// Identifies a stream level by level, so that a resource isn't read again for each of its points.
class StreamIdentity {
 public:
  explicit StreamIdentity(const otlp::Resource& resource);
  StreamIdentity in(const otlp::Scope& scope) const;
  StreamIdentity in(const otlp::Metric& metric) const;
  // Returns the identity of the point's stream in the form "stream/1f2e…".
  std::string of_point(const otlp::Attributes& point) const;

 private:
  explicit StreamIdentity(uint64_t hash) : hash_(hash) {}

  uint64_t hash_;
};

}  // namespace alloy::otelcol
