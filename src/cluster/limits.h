// Limits for everything that a node accepts from others. Anyone who reaches the port can send
// anything, so every table and message has a limit, far above what working clusters need.
#pragma once

#include <cstddef>
#include <cstdint>

namespace alloy::cluster {

// The limits for the number of known nodes and for the length of their names.
inline constexpr size_t members_max = 4096;
inline constexpr size_t name_bytes_max = 512;
// The limit for the cluster's name, which the protocol defines.
inline constexpr size_t label_bytes_max = 255;
// The limit for roles received from nodes that aren't members yet; more push out the oldest.
inline constexpr size_t strangers_max = 1024;
// The limit for unanswered pings that this node has sent on behalf of others.
inline constexpr size_t relays_max = 1024;
// Limits the messages waiting to be gossiped; new ones evict those already sent most often.
inline constexpr size_t broadcasts_max = 2 * members_max;

// The size of a plan (plan.h), which lists nodes that have left for a while.
inline constexpr size_t plan_members_max = 2 * members_max;
inline constexpr size_t plan_pins_max = 1 << 17;

// The limits for a packet's or stream's size, also decompressed, and for its number of entries.
inline constexpr size_t message_bytes_max = 10 << 20;
inline constexpr size_t packet_messages_max = 4096;
inline constexpr size_t listed_nodes_max = 1 << 16;

// The maximum difference between a received counter and the known one. Counters increase by one, so
// a larger step can't be honest. It would also leave no numbers for objecting.
inline constexpr uint32_t incarnation_step_max = 1U << 20;
inline constexpr uint64_t lamport_step_max = uint64_t{1} << 32;

}  // namespace alloy::cluster
