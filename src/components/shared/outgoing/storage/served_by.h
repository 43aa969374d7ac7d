// Compares the destinations in the names of readers (see destination.h).
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace alloy::outgoing {

// Tells whether the other readers together have every destination of this one.
bool is_served_by(std::string_view key, std::span<const std::string> others);

}  // namespace alloy::outgoing
