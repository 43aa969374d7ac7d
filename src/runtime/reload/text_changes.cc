#include "runtime/reload/text_changes.h"

#include <ranges>

#include "runtime/module.h"
#include "runtime/nodes/component_node.h"
#include "runtime/reload/preparation.h"
#include "runtime/reload/update_order.h"

namespace alloy::runtime {
namespace {

// Some files have another content at each reading, and a network file system may never answer.
constexpr int settle_rounds_limit = 10;
constexpr Duration reading_time_max = 2s;

// The nodes that get the value of a text, and those that send data to them.
struct Reach {
  std::set<const Node*> nodes;  // Null stands for all ports, which sources may swap.
  std::shared_ptr<Module> outermost;
  // Evaluations that run side by side could give a node the new text on only one of two ways.
  bool needs_order = false;
  // An evaluation in order holds up its whole module, so it must not wait for a server.
  bool asks_server = false;
  bool mends_module = false;  // A failed module only notices the text when it is loaded.

  void note_module(const std::shared_ptr<Module>& module) {
    if (outermost == nullptr || module->id().size() < outermost->id().size()) outermost = module;
  }
};

Reach reach_of(const std::string& text_id, const RunningNodes& all) {
  Reach reach;
  std::map<const Node*, int> ways;
  std::set<const Node*> with_value;
  std::vector<std::pair<RunningNode, bool>> open;  // The flag says that the value gets there.
  for (const std::string& id : with_their_modules({text_id})) {
    const auto found = all.find(id);
    if (found == all.end()) continue;
    if (id == text_id) {
      open.emplace_back(found->second, true);
    } else if (found->second.member.node->failure.get() != nullptr) {
      reach.note_module(found->second.module);
      reach.needs_order = reach.mends_module = true;
    }
  }
  while (!open.empty()) {
    const auto [at, gets_value] = std::move(open.back());
    open.pop_back();
    const Node& node = *at.member.node;
    const bool is_new = ways[&node]++ == 0;
    if (!(gets_value && with_value.insert(&node).second) && !is_new) continue;
    reach.note_module(at.module);
    // Inside the modules around the text, its way is known node by node.
    const bool has_text = (text_id + "/").starts_with(join_path(at.module->id(), node.id()) + "/");
    const auto add = [&, gets_value](const Node& each) {
      reach.nodes.insert(&each);
      const auto* const reader = dynamic_cast<const ComponentNode*>(&each);
      reach.asks_server |= gets_value && !has_text && reader != nullptr && reader->asks_server();
      if (gets_value && is_listening_source(each)) reach.nodes.insert(nullptr);
    };
    add(node);
    const auto modules = node.modules();
    for (const std::shared_ptr<Module>& inner : modules)
      for (const auto& [id, each] : nodes_of(inner)) add(*each.member.node);
    if (const auto around = all.find(at.module->id());
        around != all.end() && kind_of(node.name()) == BlockKind::export_)
      open.emplace_back(around->second, gets_value);
    // A receiver stays the same when its component changes.
    const bool passes_value = gets_value && (!may_take_telemetry(node) || !modules.empty());
    const StructurePointer structure = at.module->structure();
    if (const uint32_t* const index = structure->find(node))
      for (const uint32_t user : structure->graph.dependants(*index))
        open.emplace_back(RunningNode{at.module, structure->members[user]}, passes_value);
  }
  reach.needs_order |= std::ranges::any_of(with_value, [&](auto* node) { return ways[node] > 1; });
  return reach;
}

// Returns those of the texts that have companions, and these companions.
std::set<std::string> with_companions(const std::set<std::string>& ids, const RunningNodes& all) {
  std::multimap<const Node*, std::string> reached_by;
  for (const std::string& id : ids)
    for (const Node* node : reach_of(id, all).nodes) reached_by.emplace(node, id);
  std::set<std::string> found;
  for (const auto& [id, running] : all) {
    const auto* const reader = dynamic_cast<const ComponentNode*>(running.member.node.get());
    if (ids.empty() || reader == nullptr || !exports_only_texts(reader->type())) continue;
    for (const Node* node : reach_of(id, all).nodes)
      for (auto [at, end] = reached_by.equal_range(node); at != end; ++at)
        if (at->second != id) found.insert({id, at->second});
  }
  return found;
}

std::set<std::string> new_ids_in(const TextOffers& offers) {
  std::set<std::string> ids;
  for (const auto& [id, offer] : offers)
    if (!offer.is_refused) ids.insert(id);
  return ids;
}

}  // namespace

void group_into_changes(TextOffers& offers, const RunningNodes& all) {
  std::map<std::string, std::shared_ptr<std::set<std::string>>> changes;
  std::map<const Node*, std::string> first_to_reach;
  for (const std::string& id : new_ids_in(offers)) {
    changes[id] = std::make_shared<std::set<std::string>>(std::set{id});
    for (const Node* node : reach_of(id, all).nodes) {
      auto larger = changes.at(first_to_reach.try_emplace(node, id).first->second);
      auto smaller = changes.at(id);
      if (larger == smaller) continue;
      if (larger->size() < smaller->size()) std::swap(larger, smaller);
      for (const std::string& each : *smaller) changes[each] = larger;
      larger->merge(*smaller);
    }
  }
  for (auto& [id, change] : changes) offers.at(id).change = std::move(change);
}

// If no reader finds anything new, all files have had these contents at the same time.
Task<TextOffers> settled_offers_of(std::shared_ptr<Module> root, StopToken stop) {
  TextOffers offers = text_offers_of(root);
  for (int round = 0; round < settle_rounds_limit && !offers.empty(); ++round) {
    const RunningNodes all = nodes_of(root);
    const std::set<std::string> readers = with_companions(new_ids_in(offers), all);
    if (readers.empty() || co_await sleep_for(offers_settle_time, stop) == Wake::stopped) break;
    const auto all_have_read = std::make_shared<Event>();
    std::shared_ptr<const void> hold(all_have_read.get(),
                                     [all_have_read](Event*) { all_have_read->notify(); });
    for (const std::string& id : readers)
      if (auto* const reader = find_node<ComponentNode>(all, id)) reader->read_again(hold);
    hold.reset();
    co_await all_have_read->wait(stop, reading_time_max);
    const TextOffers former = std::exchange(offers, text_offers_of(root));
    const auto text = [](const auto& each) { return each.second.exports; };
    if (std::ranges::equal(former, offers, {}, text, text)) break;
  }
  // Half of a change would otherwise decide where the last data goes.
  co_return stop.stop_requested() ? TextOffers() : offers;
}

Task<> export_texts(std::shared_ptr<Module> root, TextOffers texts) {
  const RunningNodes all = nodes_of(root);
  TextOffers in_order = texts;
  for (const auto& [id, offer] : texts)
    if (const Reach reach = reach_of(id, all); reach.asks_server && !reach.mends_module)
      for (const std::string& companion : *offer.change) in_order.erase(companion);
  bool needs_order = in_order.size() > 1;
  std::set<std::shared_ptr<Module>> modules;
  for (const std::string& id : in_order | std::views::keys) {
    const Reach reach = reach_of(id, all);
    needs_order |= reach.needs_order;
    if (reach.outermost != nullptr) modules.insert(reach.outermost);
  }
  if (needs_order)
    co_await Module::evaluate_all_again(modules.size() == 1 ? *modules.begin() : root, in_order);
  // This also reaches the texts in a module whose own block has failed.
  for (const auto& [id, offer] : texts) offer.node->accept(offer);
}

bool export_lone_texts(const std::shared_ptr<Module>& root) {
  TextOffers offers = text_offers_of(root);
  const RunningNodes all = nodes_of(root);
  const std::set<std::string> together = with_companions(new_ids_in(offers), all);
  std::erase_if(offers, [&](const auto& each) {
    const auto& [id, offer] = each;
    if (together.contains(id) || reach_of(id, all).needs_order) return false;
    offer.node->accept(offer);
    return true;
  });
  return !offers.empty();
}

}  // namespace alloy::runtime
