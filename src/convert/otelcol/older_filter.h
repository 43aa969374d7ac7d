// Converts the older form of the Collector's `filter` processor, with `include` and `exclude`, to
// conditions of OTTL.
#pragma once

#include "convert/settings.h"

namespace alloy::convert::otelcol {

// An `include` or `exclude` without an equivalent stays as it is, and is refused later.
void reshape_older_filter(Settings settings);

}  // namespace alloy::convert::otelcol
