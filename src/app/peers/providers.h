// --cluster.discover-peers looks for nodes among the machines of a cloud.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/executor.h"
#include "components/shared/clouds/cloud_context.h"

namespace alloy::app {

using PeerDiscoveryArguments = std::map<std::string, std::string, std::less<>>;
using PeerAddresses = std::vector<std::string>;

// Returns the value of an argument, which is empty if it isn't given.
std::string_view find(const PeerDiscoveryArguments& arguments, std::string_view key);

// Returns true if find_listed_peers() knows the provider.
bool is_listed_provider(std::string_view provider);
// Asks the discovery component that knows the provider's machines once.
Task<Result<PeerAddresses>> find_listed_peers(Executor* executor, PeerDiscoveryArguments arguments,
                                              StopToken stop);

// Returns true if find_machines() knows the provider.
bool has_machine_list(std::string_view provider);
// Returns the addresses of the machines with a tag, as the provider's own API lists them.
Task<Result<PeerAddresses>> find_machines(std::shared_ptr<clouds::CloudContext> cloud_context,
                                          PeerDiscoveryArguments arguments, StopToken stop);

// Returns the private addresses of Azure's network interfaces that have a tag or belong to a scale
// set.
Task<Result<PeerAddresses>> find_azure_peers(std::shared_ptr<clouds::CloudContext> cloud_context,
                                             PeerDiscoveryArguments arguments, StopToken stop);

// Returns the private addresses of Google's instances that have a tag or label.
Task<Result<PeerAddresses>> find_google_peers(std::shared_ptr<clouds::CloudContext> cloud_context,
                                              PeerDiscoveryArguments arguments, StopToken stop);

}  // namespace alloy::app
