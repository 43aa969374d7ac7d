// Looks up hosts with a deadline, for callers that can't wait for the system's resolver.
#pragma once

#include <string>
#include <vector>

#include "base/clock.h"
#include "base/task.h"
#include "net/socket/dns.h"

namespace alloy::net {

// As lookup_host(), but gives up at the deadline, with kind timeout. The resolver can't be stopped:
// it goes on by itself then.
Task<Result<std::vector<std::string>>> lookup_host_until(AnyExecutor blocking, std::string host,
                                                         AddressFamily family, SteadyTime deadline,
                                                         StopToken stop);

// This overload starts a thread for the lookup, for callers without threads for blocking calls.
Task<Result<std::vector<std::string>>> lookup_host_until(std::string host, SteadyTime deadline,
                                                         StopToken stop);

}  // namespace alloy::net
