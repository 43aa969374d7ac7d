#include "runtime/reload/load_or_keep.h"

#include "runtime/component_roles.h"
#include "runtime/nodes/component_node.h"

namespace alloy::runtime {
namespace {

using Loaded = std::expected<void, ModuleFailure>;

// Adds the ports that the components listen on, according to the arguments that they have applied.
void add_ports_of(const Module& module, std::set<int>& ports) {
  const StructurePointer structure = module.structure();
  if (structure == nullptr) return;
  for (const Member& member : structure->members) {
    if (member.node->is_switched_off()) continue;
    for (const auto& inner : member.node->modules()) add_ports_of(*inner, ports);
    const auto* component = dynamic_cast<const ComponentNode*>(member.node.get());
    if (component == nullptr || takes_telemetry(component->type())) continue;
    if (const auto values = component->values())
      add_ports(component->type(), values->arguments, ports);
  }
}

std::unexpected<ModuleFailure> refused(std::string message) {
  ModuleFailure failure{.may_pass = true};
  failure.diagnostics.add_error({}, std::move(message));
  return std::unexpected(std::move(failure));
}

Task<Loaded> make_updates(TentativeLoad::Updates updates) {
  for (const auto& [id, update] : updates) {
    if (const Outcome updated = co_await update(); !updated)
      co_return refused(fmt::format("{}: {}", id, updated.error().message));
  }
  co_return Loaded();
}

// The new configuration stays by now, so a failure doesn't hold up the other updates.
Task<Loaded> make_postponed(TentativeLoad::Updates updates) {
  Loaded all;
  for (const auto& [id, update] : updates) {
    if (const Outcome updated = co_await update(); !updated && all)
      all = refused(fmt::format("{}: {}", id, updated.error().message));
  }
  co_return all;
}

// Does steps 1 to 3.
Task<Loaded> try_next(Module* root, TentativeLoad* load, ModuleContent next) {
  std::set<int> ports_before;
  add_ports_of(*root, ports_before);
  load->enter(TentativeLoad::Phase::rehearsing);
  if (Loaded rehearsed = co_await root->load(next); !rehearsed) co_return rehearsed;
  if (Loaded moved = co_await make_updates(load->take_moves()); !moved) co_return moved;
  std::set<int> ports_after;
  add_ports_of(*root, ports_after);
  std::set<int> granted;
  for (const TentativeLoad::PortWish& wish : load->port_wishes()) {
    const bool gets_free = ports_before.contains(wish.port) && !ports_after.contains(wish.port);
    if (!gets_free || !granted.insert(wish.port).second) co_return refused(wish.message);
  }
  load->enter(TentativeLoad::Phase::applying);
  co_return co_await root->load(std::move(next));
}

// A listener that has moved closes its old port on another thread, a moment after its update.
Task<Loaded> load_when_ports_are_free(Module* root, ModuleContent content) {
  constexpr Duration pause_max = 3s;
  const auto is_about_port = [](const syntax::Diagnostic& error) {
    return port_in_use(error.message).has_value();
  };
  for (Duration pause = 10ms;; pause *= 2) {
    Loaded loaded = co_await root->load(content);
    if (loaded || pause > pause_max ||
        std::ranges::none_of(loaded.error().diagnostics, is_about_port))
      co_return loaded;
    co_await sleep_for(pause, {});
  }
}

// Returns what has failed.
Task<syntax::Diagnostics> restore(Module* root, TentativeLoad* load, ModuleContent former) {
  // An import then offers its last good content, whatever has become of its file.
  former.occasion = Occasion::change;
  load->begin_restoring();
  (void)co_await root->load(former);
  load->enter(TentativeLoad::Phase::applying);
  Loaded restored = co_await load_when_ports_are_free(root, std::move(former));
  co_return restored ? syntax::Diagnostics() : std::move(restored).error().diagnostics;
}

Task<> take_steps(std::vector<TentativeLoad::Step> steps) {
  for (const TentativeLoad::Step& step : steps) co_await step();
}

}  // namespace

Task<std::expected<void, Refusal>> load_or_keep(Module* root, TentativeLoad* load,
                                                ModuleContent next,
                                                std::function<ModuleContent()> former) {
  Loaded loaded = co_await try_next(root, load, next);
  const bool is_refused = !loaded;
  // A failure that nothing depends on, such as that of an unused import, also ends the applying.
  const bool is_incomplete = load->is_rehearsing() || !load->port_wishes().empty();
  syntax::Diagnostics of_former;
  if (is_refused) of_former = co_await restore(root, load, former());
  TentativeLoad::Rest rest = load->finish();
  if (!is_refused) loaded = co_await make_postponed(std::move(rest.updates));
  co_await take_steps(std::move(rest.stops));
  if (!is_refused && is_incomplete)
    loaded = co_await load_when_ports_are_free(root, std::move(next));
  co_await take_steps(std::move(rest.starts));
  if (loaded) co_return std::expected<void, Refusal>();
  co_return std::unexpected(Refusal{.failure = std::move(loaded).error(),
                                    .is_former_kept = is_refused,
                                    .of_former = std::move(of_former)});
}

}  // namespace alloy::runtime
