// Lets a node ask another whether data takes the same ways there, apart from one component. If so,
// the backends have got from that node whatever this one would send without the component.
//
// A way is a hash of the ids and arguments of two neighbours in the WayGraph.
#pragma once

#include "services/cluster/cluster_calls.h"
#include "services/way_graph.h"

namespace alloy {

// Returns the data routes into and out of the component, as they would be if it were absent.
std::vector<uint64_t> ways_past(std::string_view component, Directories directories);

struct WaysQuery {
  static constexpr const char* call = "ways/same";
  std::string encode() const;

  std::string component;
  std::vector<uint64_t> ways;
  int64_t since_ms = INT64_MAX;  // The other node must have started before this time.
};

// Succeeds if this node has all the ways of the encoded query.
Result<> confirm_ways(std::string_view query, Directories directories, WallTime started);

}  // namespace alloy
