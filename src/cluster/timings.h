// The timings of the protocol as functions of the cluster's size.
#pragma once

#include <cstddef>

#include "base/duration.h"

namespace alloy::cluster {

inline constexpr Duration probe_interval = 5s;
inline constexpr Duration probe_timeout = 2s;  // Applies to direct and relayed pings.
inline constexpr size_t indirect_checks = 3;
inline constexpr Duration gossip_interval = 200ms;
inline constexpr size_t gossip_nodes = 3;
inline constexpr Duration gossip_to_the_dead = 30s;
inline constexpr Duration stream_timeout = 2s;
inline constexpr Duration leave_timeout = 5s;
inline constexpr int health_score_max = 7;

// A member that refuses connections is pinged at this interval, and is dead after the timeout. A
// program that is restarted under the same name has that time to come back unnoticed.
inline constexpr Duration refusal_interval = 500ms;
inline constexpr Duration refusal_timeout = 3s;

// Returns how many packets carry a broadcast. `nodes` is the size of the table, including this node
// and dead ones.
int retransmit_limit(size_t nodes);
// The time between two push/pull exchanges, which grows with the cluster.
Duration push_pull_interval(size_t nodes);

// The time that a suspect has to object. It decreases from max to min as others confirm the
// suspicion.
struct SuspicionTimes {
  Duration min;
  Duration max;
  int confirmations_wanted;

  Duration after(int confirmations) const;
};
SuspicionTimes suspicion_times(size_t nodes);

}  // namespace alloy::cluster
