// What the nodes of a cluster tell each other in order to share the work by load. Each node reports
// its load to the coordinator (coordinator.h), which answers with plans. From a plan and the list
// of participants, every node computes the same owners (placement.h).
//
// Neither message lists all targets. They speak of pieces: a piece is one large target, or one of
// a fixed number of groups of the small targets that the ring gives to a node.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace alloy::cluster {

// Load is counted in samples per minute.
using Load = uint64_t;

inline constexpr uint32_t weight_min = 10;
inline constexpr uint32_t weight_default = 100;
inline constexpr uint32_t weight_max = 1000;
inline constexpr size_t report_pieces_max = 512;
// The number of large targets and of moves that a plan describes for people.
inline constexpr size_t described_max = 20;

struct NodeProfile {
  std::string zone = {};
  uint32_t weight = weight_default;

  bool operator==(const NodeProfile&) const = default;
};

struct Piece {
  uint64_t id = 0;  // The key of the target, or the id of the group.
  Load load = 0;
  std::string zone = {};    // Empty if there is no zone, or the zone has no node.
  std::string target = {};  // The name of the target; empty for a group.

  bool operator==(const Piece&) const = default;
};

struct LoadReport {
  NodeProfile profile;
  uint64_t plan = 0;          // The id of the plan in force; zero: none.
  uint64_t latest_plan = 0;   // The id of the last plan that the node has received.
  uint64_t participants = 0;  // A hash of the participants that the node knows.
  bool is_settled = false;    // Nearly all of the node's targets have been measured.
  Load load = 0;              // The total load, including pieces that didn't fit in the report.
  std::vector<Piece> pieces = {};

  bool operator==(const LoadReport&) const = default;
};

enum class MoveReason : uint8_t { overload, zone };
inline constexpr std::array move_reasons = {MoveReason::overload, MoveReason::zone};
constexpr std::string_view name_of(MoveReason reason) {
  return reason == MoveReason::overload ? "overload" : "zone";
}

struct Plan {
  struct Member {
    NodeProfile profile;
    Load load = 0;
    bool operator==(const Member&) const = default;
  };
  // Assigns a piece to a node, whatever the ring says.
  struct Pin {
    std::string node;
    Load load = 0;
    std::string zone = {};
    bool operator==(const Pin&) const = default;
  };
  struct LargeTarget {
    std::string name;
    std::string node;
    Load load = 0;
    bool operator==(const LargeTarget&) const = default;
  };
  struct Move {
    std::string from;
    std::string to;
    Load load = 0;
    MoveReason reason = MoveReason::overload;
    bool operator==(const Move&) const = default;
  };

  uint64_t id = 0;  // A random id, or 0 for the empty plan that nodes begin with.
  // A node that doesn't share by load. While there is one, the plain ring decides.
  std::string ring_node = {};
  std::string zone_label = {};
  std::map<std::string, Member, std::less<>> members = {};
  std::map<uint64_t, Pin> pins = {};  // The key is the id of a piece of work.

  // The following members are only for display.
  std::vector<LargeTarget> largest = {};
  std::vector<Move> moves = {};                      // The largest moves since the previous plan.
  std::array<Load, move_reasons.size()> moved = {};  // The total moved load, by reason.

  bool operator==(const Plan&) const = default;
};

}  // namespace alloy::cluster
