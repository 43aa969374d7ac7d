// Some arguments have two names, because Grafana Alloy 1.18 has its own where later versions have
// those of Beyla's configuration. Both are accepted.
#pragma once

#include "base/error.h"
#include "components/beyla/ebpf/arguments.h"

namespace alloy::beyla::ebpf {

// Moves values from alias arguments to those with Beyla's own names. Fails if an argument is given
// under both names.
Result<Arguments> with_beylas_names(Arguments arguments);

}  // namespace alloy::beyla::ebpf
