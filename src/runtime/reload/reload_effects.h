// Describes what committing a prepared reload would do to each node.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "component/component.h"

namespace alloy::runtime {

struct ReloadEffect {
  enum class Action : unsigned char {
    keep,
    add,
    change,
    remove,
    // The node is not a built-in component, or needs an export that no trial copy can provide.
    unknown,
  };
  Action action = Action::unknown;
  // The next two fields are only set for Action::change. `arguments` has the paths of the arguments
  // and blocks that differ, such as "endpoint[0].url".
  const ComponentType* type = nullptr;
  std::vector<std::string> arguments = {};
  // These keys name the destinations of the queues of an added or changed component.
  std::set<std::string> reader_keys = {};
  std::string_view doubt = {};  // Why the commit may still fail; points to a constant.
};

using ReloadEffects = std::map<std::string, ReloadEffect>;  // The key is the global id.

}  // namespace alloy::runtime
