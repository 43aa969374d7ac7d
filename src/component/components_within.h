// Lists the components of a module together with those of the modules inside it.
#pragma once

#include <string_view>
#include <utility>
#include <vector>

#include "component/directory.h"

namespace alloy {

// A module that has ended in the meantime is left out. The id of the root is empty.
inline std::vector<ComponentInfo> components_within(const ComponentDirectory& directory,
                                                    std::string_view module_id) {
  std::vector<ComponentInfo> all =
      directory.list_components(module_id).value_or(std::vector<ComponentInfo>());
  for (size_t i = 0; i < all.size(); ++i) {
    for (const std::string& inner : std::vector(all[i].created_module_ids)) {
      for (ComponentInfo& each :
           directory.list_components(inner).value_or(std::vector<ComponentInfo>()))
        all.push_back(std::move(each));
    }
  }
  return all;
}

}  // namespace alloy
