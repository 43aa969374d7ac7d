#include "services/way_graph.h"

#include <algorithm>
#include <bit>
#include <optional>
#include <ranges>
#include <unordered_map>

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
    visit(*value.as_capsule());
  }
  return hash;
}

// Only keeps the arguments that can't be hashed before all components are known. All arguments of
// thousands of components would take tens of megabytes.
void take_arguments(Stop& stop, const Object& arguments) {
  std::vector<Object::Member> kept;
  for (const Object::Member& member : arguments.members()) {
    bool is_kept = member.key == "targets";
    const auto visit = [&](const Capsule& capsule) {
      is_kept |= dynamic_cast<const SecretText*>(&capsule) == nullptr;
    };
    const uint64_t hash = is_kept ? 0 : hash_of_argument(member.value, visit);
    if (is_kept)
      kept.push_back(member);
    else
      stop.arguments_hash += hash_of_pair(cluster::string_key(member.key), hash);
  }
  stop.arguments = Value::object(Object::sorted(std::move(kept)));
}

// Returns a component's share in the feeds behind it. There is none while it awaits its targets,
// because the sources of all customers look alike then.
std::optional<uint64_t> share_in_feed(const Stop& stop) {
  constexpr size_t targets_max = 100;
  uint64_t hash = hash_of_pair(cluster::string_key(stop.info.name), stop.arguments_hash);
  const Value* const targets =
      stop.arguments.is_object() ? stop.arguments.as_object()->find("targets") : nullptr;
  if (targets == nullptr || !targets->is_array() || stop.has_discovery) return hash;
  const Array& list = *targets->as_array();
  if (list.size() == 0) return std::nullopt;
  for (size_t i = 0; i < std::min(list.size(), targets_max); ++i)
    hash += hash_of_argument(list.at(i), [](const Capsule&) {});
  return hash;
}

}  // namespace

uint64_t hash_of_pair(uint64_t first, uint64_t second) {
  const uint64_t both[] = {first, second};
  return cluster::string_key({reinterpret_cast<const char*>(both), sizeof both});
}

WayGraph::WayGraph(Directories directories) {
  for (const ComponentDirectory* directory : directories)
    for (ComponentInfo& info : components_within(*directory, "")) add(*directory, std::move(info));
  for (auto& [id, stop] : stops_) connect(stop);
}

void WayGraph::add(const ComponentDirectory& directory, ComponentInfo info) {
  const std::string id = info.global_id();
  const auto values = directory.values_of(id);
  if (!values) return;
  Stop& stop = stops_[id] = {std::move(info), Value()};
  if (values->arguments.is_object()) take_arguments(stop, *values->arguments.as_object());
  if (!values->exports.is_object()) return;
  for (const auto& [name, value] : values->exports.as_object()->members()) {
    if (!value.is_capsule() || (name != "receiver" && name != "input")) continue;
    receivers_.emplace(value.as_capsule()->display(), std::pair(value.as_capsule(), &stop));
    stop.has_receiver = true;
  }
}

// Targets are discovered at different times, so the discovery component stands for them.
void WayGraph::connect(Stop& stop) {
  const std::string& module = stop.info.module_id;
  for (const std::string& local : stop.info.references_to) {
    const auto used = stops_.find(module.empty() ? local : module + "/" + local);
    if (used == stops_.end() || used->second.has_receiver) continue;
    link(used->second, stop);
    stop.has_discovery = true;
  }
  if (!stop.arguments.is_object()) return;
  const auto visit = [&](const Capsule& capsule) { link_receiver(stop, capsule); };
  for (const auto& [name, value] : stop.arguments.as_object()->members()) {
    if (name == "targets" && (stop.has_discovery || !module.empty())) continue;
    stop.arguments_hash += hash_of_pair(cluster::string_key(name), hash_of_argument(value, visit));
  }
}

void WayGraph::link_receiver(Stop& from, const Capsule& receiver) {
  const auto [first, end] = receivers_.equal_range(receiver.display());
  for (const auto& [exported, stop] : std::ranges::subrange(first, end) | std::views::values)
    if (exported->equals(receiver)) link(from, *stop);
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
  std::map<std::string, uint64_t> feeds;
  while (!open.empty()) {
    const Stop& stop = *open.back();
    open.pop_back();
    const uint64_t input = inputs[&stop].hash;
    if (stop.info.role == Role::destination && input != 0)
      feeds[stop.info.global_id()] = hash_of_pair(cluster::string_key(stop.info.name), input);
    const std::optional<uint64_t> share = share_in_feed(stop);
    if (!share) continue;
    for (const Stop* next : stop.next) {
      // The components that give a writer its login belong to the backend, not to the pipeline.
      if (next->info.role != Role::destination || stop.info.role != Role::other)
        inputs[next].hash += hash_of_pair(*share, input);
      if (++inputs[next].known == next->previous.size()) open.push_back(next);
    }
  }
  return feeds;
}

}  // namespace alloy
