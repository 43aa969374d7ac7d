// Notices that labels may have passed from one customer's pipeline to another's, even if all tokens
// changed at the same time. The evidence is what feeds the writers (services/way_graph.h).
//
// The sources may just as well have moved under lasting labels, as when ports are given out by
// position. So the evidence only keeps a backlog from following, and never leads it anywhere.
#pragma once

#include <set>
#include <span>
#include <string>

#include "components/shared/outgoing/storage/destination.h"

namespace alloy::outgoing {

// Returns a destination's address with its account, or else with its token. The content of a token
// file is left out, since it is renewed without a reload.
std::string login_of(const DestinationIdentity& destination);

// Each pair is the digest of a login and the feed of a writer that uses it.
using LoginFeeds = std::set<std::pair<uint64_t, uint64_t>>;

struct FedWriter {
  OutputIdentity former;  // The writer's destinations before the load.
  OutputIdentity present;
  uint64_t feed = 0;  // Zero if it is unknown.
};
LoginFeeds login_feeds_of(std::span<const FedWriter> writers);

// Returns the former logins of the writers whose feed has gone to another, or come from another.
std::set<std::string> find_shifted_logins(const LoginFeeds& before,
                                          std::span<const FedWriter> writers);

}  // namespace alloy::outgoing
