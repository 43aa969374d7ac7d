// Tells from the schemas of a component what part it plays in a pipeline. A reload that is
// prepared needs this, and so does `alloy plan`.
#pragma once

#include <string_view>

#include "component/component.h"

namespace alloy::runtime {

// Tells whether the component exports texts or targets, which its users need for their evaluation.
// The others only pass telemetry on, and what they export stays the same after an update.
bool provides_values(const ComponentType& type);

// Tells whether the component exports a receiver of telemetry.
bool takes_telemetry(const ComponentType& type);

// Tells whether the component is a source, and this argument or block of it holds an address.
bool is_listening_argument(const ComponentType& type, std::string_view name);

// Tells whether the component could have a port. Building the others may ask a server.
bool may_listen(const ComponentType& type);

}  // namespace alloy::runtime
