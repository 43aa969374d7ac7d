// Compares the destinations in the names of readers (see destination.h).
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "components/shared/outgoing/storage/destination.h"

namespace alloy::outgoing {

// Tells whether the other readers together have every destination of this one.
bool is_served_by(std::string_view key, std::span<const std::string> others);
// Returns the first destination of a reader. Writers and exporters have only one per reader.
DestinationIdentity destination_of_reader(std::string_view key);

}  // namespace alloy::outgoing
