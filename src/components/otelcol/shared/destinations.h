// Finds the backends that an output leads to. A backlog belongs to them, whichever processors stand
// in between, and whatever these are called.
#pragma once

#include "components/shared/outgoing/storage/destination.h"
#include "signals/otlp/consumer.h"

namespace alloy::otelcol {

// Exporters and processors implement this interface. Other consumers are known only by name.
class LeadsToDestinations {
 public:
  virtual ~LeadsToDestinations() = default;
  // Returns the backends that a signal ends up at, which may be none. Thread-safe.
  virtual outgoing::OutputIdentity destinations(otlp::Signal signal) const = 0;
};

inline outgoing::OutputIdentity destinations_of(const Receiver<otlp::Batch>& consumer,
                                                otlp::Signal signal) {
  const auto* const leading = dynamic_cast<const LeadsToDestinations*>(&consumer);
  outgoing::OutputIdentity found;
  if (leading != nullptr) found = leading->destinations(signal);
  if (found.empty()) found.push_back({.name = consumer.capsule_display()});
  return found;
}

}  // namespace alloy::otelcol
