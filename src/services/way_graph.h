// Links the running components that pass targets or data to each other, also across modules, and
// gives each a hash of its arguments. The hashes leave out secrets, and the targets that a
// discovery finds.
#pragma once

#include <map>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "component/directory.h"

namespace alloy {

using Directories = std::span<const ComponentDirectory* const>;

uint64_t hash_of_pair(uint64_t first, uint64_t second);

class WayGraph {
 public:
  struct Stop {
    uint64_t id_hash = 0;
    uint64_t type_hash = 0;
    Role role = Role::other;
    Value targets = {};
    bool has_receiver = false;
    bool has_discovery = false;
    // In a module, this leaves out all targets, since a discovery outside may have found them.
    uint64_t arguments_hash = 0;
    std::vector<const Stop*> previous = {};
    std::vector<const Stop*> next = {};
  };
  using Stops = std::map<std::string, Stop, std::less<>>;

  explicit WayGraph(Directories directories);
  WayGraph(const WayGraph&) = delete;
  WayGraph& operator=(const WayGraph&) = delete;

  // The keys are the global ids of the components.
  const Stops& stops() const { return stops_; }

  // Returns the feed of each writer and exporter: a hash of the types and arguments of all
  // components in front of it, without their labels. So a pipeline keeps its feed when it gets
  // other labels or another backend. Writers that nothing is known to feed are left out.
  std::map<std::string, uint64_t> feeds() const;

 private:
  // What a component refers to can only be linked when all components are known.
  struct Uses {
    Stop* stop = nullptr;
    std::string module_id;
    std::vector<std::string> references;
    std::vector<CapsulePointer> capsules = {};
  };

  Uses add(ComponentInfo info, const ComponentValues& values);
  void connect(const Uses& uses);

  Stops stops_;
  // Receivers are compared as values, so it doesn't matter through which modules they were passed.
  // The key is a hash of the text that they show.
  std::unordered_multimap<uint64_t, std::pair<CapsulePointer, Stop*>> receivers_;
};

}  // namespace alloy
