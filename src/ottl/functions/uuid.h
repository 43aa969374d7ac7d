// UUIDs (RFC 9562).
#pragma once

#include <string>

#include "base/clock.h"

namespace alloy::ottl {

// Version 4: nothing but random.
std::string random_uuid();
// Version 7: later ones sort behind earlier ones.
std::string timed_uuid(WallTime time);

}  // namespace alloy::ottl
