#include "runtime/module_room.h"

#include <algorithm>

#include "base/text.h"
#include "runtime/graph/instance_count.h"
#include "runtime/module.h"

namespace alloy::runtime {
namespace {

// Weighs a module in blocks. Nested imports weigh more, because they multiply, and each keeps a
// copy of its text and watches its source.
size_t weight_of(const Structure& structure, std::string_view module_id) {
  // A long id counts as extra blocks, because the node and its messages have copies of it.
  constexpr size_t id_bytes_per_block = 128;
  size_t blocks = 0;
  for (const Member& member : structure.members)
    blocks += 1 + member.node->id().size() / id_bytes_per_block;
  const auto depth = static_cast<size_t>(std::ranges::count_if(
      split(module_id, '/'), [](std::string_view part) { return part.starts_with("import."); }));
  return depth < 2 ? blocks : (blocks + 10) * depth * depth;
}

}  // namespace

std::optional<ModuleFailure> Module::take_room(const Structure& next) {
  Result<> taken =
      ModuleRoom::check(count_blocks_in_instances(next, ModuleRoom::blocks_per_module));
  // The outermost module isn't counted, because its text already limits its size.
  if (taken && options_.id != environment_.options.id) {
    const bool is_needless = structure() == nullptr && environment_.options.stop.stop_requested();
    taken = is_needless ? fail("the evaluation was stopped")
                        : room_.resize(weight_of(next, options_.id), options_.id.size());
  }
  if (taken) return std::nullopt;
  ModuleFailure refusal{.is_structure = true, .is_hopeless = true};
  // The error points at the first member that has a block; services may have none.
  const auto first = std::ranges::find_if(
      next.members, [](const Member& member) { return static_cast<bool>(member.binding->text); });
  refusal.diagnostics.add_error(
      first == next.members.end() ? syntax::Range() : first->binding->text.range(),
      taken.error().message() +
          (options_.kind == ModuleKind::imported ? "; does one import itself?" : ""));
  return refusal;
}

}  // namespace alloy::runtime
