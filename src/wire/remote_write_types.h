// Finds the types that a request of remote write declares, in either protocol.
#pragma once

#include "signals/metrics/declared_types.h"
#include "wire/remote_write.h"

namespace alloy::wire {

// `request` was parsed from `message`, to which the names in the result belong.
DeclaredTypes declared_types(const WriteRequest& request, std::string_view message,
                             RemoteWriteProtocol protocol);

}  // namespace alloy::wire
