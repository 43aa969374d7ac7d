#include "services/cluster/same_ways.h"

#include <algorithm>
#include <set>

#include "base/protobuf.h"

namespace alloy {
namespace {

enum WaysQueryField : uint8_t { passed_component_field = 1, way_field, ways_since_field };

using Stop = WayGraph::Stop;

const Stop* find_stop(const WayGraph& graph, std::string_view id) {
  const auto found = graph.stops().find(id);
  return found != graph.stops().end() ? &found->second : nullptr;
}

uint64_t way_between(const Stop& from, const Stop& to) {
  return hash_of_pair(from.id_hash + from.arguments_hash, to.id_hash + to.arguments_hash);
}

// The component `passed` is left out: data paths through it connect its neighbours directly.
void add_way(const Stop& from, const Stop& to, const Stop* passed, std::set<uint64_t>& ways) {
  if (&from == passed) return;
  if (&to != passed) return static_cast<void>(ways.insert(way_between(from, to)));
  for (const Stop* behind : to.next) ways.insert(way_between(from, *behind));
}

std::set<uint64_t> all_ways(std::string_view component, Directories directories) {
  const WayGraph graph(directories);
  const Stop* const passed = find_stop(graph, component);
  std::set<uint64_t> ways;
  for (const auto& [id, stop] : graph.stops())
    for (const Stop* next : stop.next) add_way(stop, *next, passed, ways);
  return ways;
}

}  // namespace

std::vector<uint64_t> ways_past(std::string_view component, Directories directories) {
  const WayGraph graph(directories);
  const Stop* const passed = find_stop(graph, component);
  std::set<uint64_t> ways;
  for (const auto neighbours : {&Stop::previous, &Stop::next}) {
    std::set<const Stop*> seen;
    for (std::vector<const Stop*> open(passed != nullptr ? 1 : 0, passed); !open.empty();) {
      const Stop* const stop = open.back();
      open.pop_back();
      for (const Stop* other : stop->*neighbours) {
        neighbours == &Stop::next ? add_way(*stop, *other, passed, ways)
                                  : add_way(*other, *stop, passed, ways);
        if (seen.insert(other).second) open.push_back(other);
      }
    }
  }
  return {ways.begin(), ways.end()};
}

std::string WaysQuery::encode() const {
  ProtobufWriter out;
  out.text(passed_component_field, component);
  for (const uint64_t way : ways) out.fixed64(way_field, way);
  out.number(ways_since_field, static_cast<uint64_t>(since_ms));
  return out.bytes();
}

Result<> confirm_ways(std::string_view query, Directories directories, WallTime started) {
  WaysQuery asked;
  ProtobufReader in(query);
  while (in.next()) {
    if (in.field() == passed_component_field) asked.component = in.bytes();
    if (in.field() == way_field) asked.ways.push_back(in.number());
    if (in.field() == ways_since_field) asked.since_ms = static_cast<int64_t>(in.number());
  }
  if (in.is_broken() || asked.ways.empty()) return fail("it names no ways", ErrorKind::invalid);
  if (to_unix_milliseconds(started) >= asked.since_ms) return fail("this node has started later");
  const std::set<uint64_t> own = all_ways(asked.component, directories);
  if (!std::ranges::all_of(asked.ways, [&](uint64_t way) { return own.contains(way); }))
    return fail("data takes other ways here");
  return {};
}

}  // namespace alloy
