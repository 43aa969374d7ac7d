// Splits telemetry into one part per backend.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "components/otelcol/exporter/loadbalancing/hash_ring.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol::loadbalancing {

// Selects what to keep together on one backend. `by_signal` is the trace for spans, and otherwise
// the service.
enum class RoutingKey : uint8_t {
  trace_id,
  service,
  resource,
  metric,
  stream_id,
  attributes,
  by_signal
};
// Returns nothing for an unknown name.
std::optional<RoutingKey> routing_key_by_name(std::string_view name);

struct Routing {
  RoutingKey key = RoutingKey::trace_id;
  std::vector<std::string> attributes = {};  // Only RoutingKey::attributes uses these names.

  bool operator==(const Routing&) const = default;
};

struct RoutedPart {
  size_t owner = 0;  // The backend's index on the ring.
  std::string encoded;
  size_t items = 0;
};

// The parts in the order of their owners. The ring must not be empty. The same telemetry is always
// cut the same way.
std::vector<RoutedPart> route(Routing routing, const HashRing& ring, otlp::Signal signal,
                              std::string_view encoded);

}  // namespace alloy::otelcol::loadbalancing
