#include "runtime/reload/update_order.h"

#include "component/role.h"
#include "runtime/nodes/component_node.h"

namespace alloy::runtime {

std::vector<uint32_t> values_before_pipelines(const Structure& structure) {
  std::vector<bool> uses_pipeline(structure.members.size());
  std::vector<uint32_t> first;
  std::vector<uint32_t> last;
  for (uint32_t place = 0; place < structure.order.size(); ++place) {
    const uint32_t index = structure.order[place];
    const Node& node = *structure.members[index].node;
    const auto* const built_in = dynamic_cast<const ComponentNode*>(&node);
    // A custom component may have anything in it.
    const bool is_late =
        uses_pipeline[index] ||
        (built_in != nullptr ? takes_telemetry(built_in->type()) : node.is_component());
    (is_late ? last : first).push_back(place);
    if (!is_late) continue;
    for (const uint32_t user : structure.graph.dependants(index)) uses_pipeline[user] = true;
  }
  first.insert(first.end(), last.begin(), last.end());
  return first;
}

}  // namespace alloy::runtime
