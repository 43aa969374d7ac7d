// --cluster.discover-peers: where to ask for the nodes of the cluster, as "provider=x key=value
// ...".
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "app/peers/providers.h"
#include "base/error.h"
#include "base/executor.h"

namespace alloy::app {

// Keys and values with blanks, quotes, backslashes or equal signs are quoted. Errors name the key.
Result<PeerDiscoveryArguments> parse_peer_discovery(std::string_view text);

// Refuses the providers that exist but that we don't have; what is simply wrong is reported when
// nodes are looked for.
Result<> check_peer_discovery(std::string_view text);

// Gives "ip", "ip:port" or "host:port" of each node.
std::function<Task<Result<PeerAddresses>>(StopToken)> peer_discovery(Executor& executor,
                                                                     std::string text);

// Returns the addresses of the running, ready pods in the API server's JSON list. An address has a
// port if an annotation names one.
Result<PeerAddresses> pod_addresses(std::string_view pods, bool host_network);

}  // namespace alloy::app
