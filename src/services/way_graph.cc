#include "services/way_graph.h"

#include <algorithm>
#include <bit>
#include <optional>
#include <ranges>

#include "cluster/ring.h"
#include "component/components_within.h"
#include "values/capsule.h"
#include "values/secret.h"

namespace alloy {
namespace {

using Stop = WayGraph::Stop;

void link(Stop& from, Stop& to) {
  from.next.push_back(&to);
  to.previous.push_back(&from);
}

// Passes each receiver, secret or other capsule in the value to `visit`, and hashes the rest.
uint64_t hash_of_argument(const Value& value, const auto& visit) {
  if (value.is_string()) return cluster::string_key(value.as_string());
  if (value.is_boolean()) return value.as_boolean() ? 2 : 1;
  if (value.is_number())
    return hash_of_pair(0, std::bit_cast<uint64_t>(value.as_number().as_floating()));
  uint64_t hash = 0;
  for (size_t i = 0; value.is_array() && i < value.as_array()->size(); ++i) {
    if (const uint64_t part = hash_of_argument(value.as_array()->at(i), visit))
      hash = hash_of_pair(hash, part);
  }
  if (const ObjectPointer object = value.to_object()) {
    for (const auto& [name, member] : object->members())
      hash += hash_of_pair(cluster::string_key(name), hash_of_argument(member, visit));
  } else if (value.is_capsule()) {
    visit(value.as_capsule());
  }
  return hash;
}

uint64_t hash_of_argument(const Value& value) {
  return hash_of_argument(value, [](const CapsulePointer&) {});
}

// Returns a component's share in the feeds behind it. There is none while it awaits its targets,
// because the sources of all customers look alike then.
std::optional<uint64_t> share_in_feed(const Stop& stop) {
  constexpr size_t targets_max = 100;
  uint64_t hash = hash_of_pair(stop.type_hash, stop.arguments_hash);
  if (!stop.targets.is_array() || stop.has_discovery) return hash;
  const Array& list = *stop.targets.as_array();
  if (list.size() == 0) return std::nullopt;
  for (size_t i = 0; i < std::min(list.size(), targets_max); ++i)
    hash += hash_of_argument(list.at(i));
  return hash;
}

}  // namespace

uint64_t hash_of_pair(uint64_t first, uint64_t second) {
  const uint64_t both[] = {first, second};
  return cluster::string_key({reinterpret_cast<const char*>(both), sizeof both});
}

WayGraph::WayGraph(Directories directories) {
  std::vector<Uses> all;
  for (const ComponentDirectory* directory : directories) {
    for (ComponentInfo& info : components_within(*directory, ""))
      if (const auto values = directory->values_of(info.global_id()))
        all.push_back(add(std::move(info), *values));
  }
  for (const Uses& uses : all) connect(uses);
}

// Arguments are hashed at once, since those of thousands of components take tens of megabytes.
WayGraph::Uses WayGraph::add(ComponentInfo info, const ComponentValues& values) {
  const std::string id = info.global_id();
  Stop& stop = stops_[id] = {cluster::string_key(id), cluster::string_key(info.name), info.role};
  Uses uses{&stop, std::move(info.module_id), std::move(info.references_to)};
  const auto keep = [&](const CapsulePointer& capsule) {
    if (dynamic_cast<const SecretText*>(capsule.get()) == nullptr) uses.capsules.push_back(capsule);
  };
  if (values.arguments.is_object()) {
    for (const auto& [name, value] : values.arguments.as_object()->members()) {
      if (name == "targets")
        stop.targets = value;
      else
        stop.arguments_hash +=
            hash_of_pair(cluster::string_key(name), hash_of_argument(value, keep));
    }
  }
  if (!values.exports.is_object()) return uses;
  for (const auto& [name, value] : values.exports.as_object()->members()) {
    if (!value.is_capsule() || (name != "receiver" && name != "input")) continue;
    receivers_.emplace(cluster::string_key(value.as_capsule()->display()),
                       std::pair(value.as_capsule(), &stop));
    stop.has_receiver = true;
  }
  return uses;
}

// Targets are discovered at different times, so the discovery component stands for them.
void WayGraph::connect(const Uses& uses) {
  Stop& stop = *uses.stop;
  const std::string& module = uses.module_id;
  for (const std::string& local : uses.references) {
    const auto used = stops_.find(module.empty() ? local : module + "/" + local);
    if (used == stops_.end() || used->second.has_receiver) continue;
    link(used->second, stop);
    stop.has_discovery = true;
  }
  if (!stop.targets.is_null() && !stop.has_discovery && module.empty()) {
    stop.arguments_hash +=
        hash_of_pair(cluster::string_key("targets"), hash_of_argument(stop.targets));
  }
  for (const CapsulePointer& capsule : uses.capsules) {
    const auto [first, end] = receivers_.equal_range(cluster::string_key(capsule->display()));
    for (const auto& [exported, next] : std::ranges::subrange(first, end) | std::views::values)
      if (exported->equals(*capsule)) link(stop, *next);
  }
}

std::map<std::string, uint64_t> WayGraph::feeds() const {
  struct Input {
    uint64_t hash = 0;
    size_t known = 0;  // The number of previous components that the hash includes.
  };
  std::unordered_map<const Stop*, Input> inputs;
  std::vector<const Stop*> open;
  for (const Stop& stop : stops_ | std::views::values)
    if (stop.previous.empty()) open.push_back(&stop);
  while (!open.empty()) {
    const Stop& stop = *open.back();
    open.pop_back();
    const uint64_t input = inputs[&stop].hash;
    const std::optional<uint64_t> share = share_in_feed(stop);
    if (!share) continue;
    for (const Stop* next : stop.next) {
      // The components that give a writer its login belong to the backend, not to the pipeline.
      if (next->role != Role::destination || stop.role != Role::other)
        inputs[next].hash += hash_of_pair(*share, input);
      if (++inputs[next].known == next->previous.size()) open.push_back(next);
    }
  }
  std::map<std::string, uint64_t> feeds;
  for (const auto& [id, stop] : stops_) {
    if (stop.role != Role::destination) continue;
    const Input& input = inputs[&stop];
    if (input.hash != 0 && input.known == stop.previous.size())
      feeds[id] = hash_of_pair(stop.type_hash, input.hash);
  }
  return feeds;
}

}  // namespace alloy
