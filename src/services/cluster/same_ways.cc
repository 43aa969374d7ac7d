#include "services/cluster/same_ways.h"

#include <algorithm>
#include <bit>
#include <map>
#include <set>

#include "base/protobuf.h"
#include "component/components_within.h"
#include "values/capsule.h"

namespace alloy {
namespace {

enum WaysQueryField : uint8_t { passed_component_field = 1, way_field, ways_since_field };

uint64_t hash_of_pair(uint64_t first, uint64_t second) {
  const uint64_t both[] = {first, second};
  return cluster::string_key({reinterpret_cast<const char*>(both), sizeof both});
}

class WayGraph {
 public:
  // The component `passed` is left out: data paths through it connect its neighbours directly.
  WayGraph(Directories directories, std::string_view passed) {
    for (const ComponentDirectory* directory : directories)
      for (ComponentInfo& info : components_within(*directory, ""))
        add(*directory, std::move(info));
    for (auto& [id, stop] : stops_) connect(stop);
    const auto found = stops_.find(passed);
    if (found != stops_.end()) passed_ = &found->second;
  }

  std::set<uint64_t> all_ways() const {
    std::set<uint64_t> ways;
    for (const auto& [id, stop] : stops_)
      for (const Stop* next : stop.next) add_way(stop, *next, ways);
    return ways;
  }

  std::set<uint64_t> ways_past() const {
    std::set<uint64_t> ways;
    for (const auto neighbours : {&Stop::previous, &Stop::next}) {
      std::set<const Stop*> seen;
      for (std::vector<const Stop*> open(passed_ != nullptr ? 1 : 0, passed_); !open.empty();) {
        const Stop* const stop = open.back();
        open.pop_back();
        for (const Stop* other : stop->*neighbours) {
          neighbours == &Stop::next ? add_way(*stop, *other, ways) : add_way(*other, *stop, ways);
          if (seen.insert(other).second) open.push_back(other);
        }
      }
    }
    return ways;
  }

 private:
  struct Stop {
    ComponentInfo info;
    Value arguments;
    bool has_receiver = false;
    uint64_t hash = 0;
    std::vector<const Stop*> previous = {};
    std::vector<const Stop*> next = {};
  };

  void add(const ComponentDirectory& directory, ComponentInfo info) {
    const std::string id = info.global_id();
    const auto values = directory.values_of(id);
    if (!values) return;
    Stop& stop = stops_[id] = {std::move(info), values->arguments};
    if (!values->exports.is_object()) return;
    for (const auto& [name, value] : values->exports.as_object()->members()) {
      if (!value.is_capsule() || (name != "receiver" && name != "input")) continue;
      receivers_.emplace(value.as_capsule()->display(), std::pair(value.as_capsule(), &stop));
      stop.has_receiver = true;
    }
  }

  static void link(Stop& from, Stop& to) {
    from.next.push_back(&to);
    to.previous.push_back(&from);
  }

  // Nodes discover targets at different times, so the discovery component is compared instead.
  void connect(Stop& stop) {
    bool has_discovery = false;
    for (const std::string& local : stop.info.references_to) {
      const std::string& module = stop.info.module_id;
      const auto used = stops_.find(module.empty() ? local : module + "/" + local);
      if (used == stops_.end() || used->second.has_receiver) continue;
      link(used->second, stop);
      has_discovery = true;
    }
    stop.hash = cluster::string_key(stop.info.global_id());
    if (!stop.arguments.is_object()) return;
    for (const auto& [name, value] : stop.arguments.as_object()->members()) {
      if (name == "targets" && (has_discovery || !stop.info.module_id.empty())) continue;
      stop.hash += hash_of_pair(cluster::string_key(name), read(value, stop));
    }
  }

  // Adds a link to each receiver in the value, and returns a hash of the value's other parts.
  uint64_t read(const Value& value, Stop& stop) {
    if (value.is_string()) return cluster::string_key(value.as_string());
    if (value.is_boolean()) return value.as_boolean() ? 2 : 1;
    if (value.is_number())
      return hash_of_pair(0, std::bit_cast<uint64_t>(value.as_number().as_floating()));
    uint64_t hash = 0;
    for (size_t i = 0; value.is_array() && i < value.as_array()->size(); ++i) {
      if (const uint64_t part = read(value.as_array()->at(i), stop))
        hash = hash_of_pair(hash, part);
    }
    if (const ObjectPointer object = value.to_object()) {
      for (const auto& [name, member] : object->members())
        hash += hash_of_pair(cluster::string_key(name), read(member, stop));
    } else if (value.is_capsule()) {
      const auto [first, end] = receivers_.equal_range(value.as_capsule()->display());
      for (const auto& [name, receiver] : std::ranges::subrange(first, end))
        if (receiver.first->equals(*value.as_capsule())) link(stop, *receiver.second);
    }
    return hash;
  }

  void add_way(const Stop& from, const Stop& to, std::set<uint64_t>& ways) const {
    if (&from == passed_) return;
    if (&to != passed_) return static_cast<void>(ways.insert(hash_of_pair(from.hash, to.hash)));
    for (const Stop* behind : to.next) ways.insert(hash_of_pair(from.hash, behind->hash));
  }

  std::map<std::string, Stop, std::less<>> stops_;
  // Receivers are compared as values, so it doesn't matter through which modules they were passed.
  std::multimap<std::string, std::pair<CapsulePointer, Stop*>> receivers_;
  const Stop* passed_ = nullptr;
};

}  // namespace

std::vector<uint64_t> ways_past(std::string_view component, Directories directories) {
  const std::set<uint64_t> ways = WayGraph(directories, component).ways_past();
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
  const std::set<uint64_t> own = WayGraph(directories, asked.component).all_ways();
  if (!std::ranges::all_of(asked.ways, [&](uint64_t way) { return own.contains(way); }))
    return fail("data takes other ways here");
  return {};
}

}  // namespace alloy
