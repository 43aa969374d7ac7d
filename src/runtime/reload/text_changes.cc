#include "runtime/reload/text_changes.h"

#include <ranges>

#include "runtime/module.h"
#include "runtime/nodes/component_node.h"
#include "runtime/reload/preparation.h"
#include "runtime/reload/update_order.h"
#include "values/references.h"

namespace alloy::runtime {
namespace {

// Some files have another content at each reading, and a network file system may never answer.
constexpr int settle_rounds_limit = 10;
constexpr Duration reading_time_max = 2s;

// The nodes that use a watched text's value, and those that send data to them.
struct Reach {
  std::set<const Node*> nodes;  // A null node stands for the ports, which sources may swap.
  std::shared_ptr<Module> outermost;
  // True if concurrent evaluations could give a node the new text by only one of two paths.
  bool needs_order = false;
  bool has_guard = false;  // Reaches a server with authentication; only for Inside::by_arguments.

  void note_module(const std::shared_ptr<Module>& module) {
    if (outermost == nullptr || module->id().size() < outermost->id().size()) outermost = module;
  }
};

// A custom component gets all its arguments at once, but not each of its nodes uses each of them.
enum class Inside : unsigned char { all_nodes, by_arguments };

// Returns the argument nodes through which a custom component uses a node, or none if it is used in
// another way.
std::vector<RunningNode> arguments_using(const Node& used, const Member& user) {
  const auto modules = user.node->modules();
  if (modules.size() != 1 || kind_of(user.node->name()) == BlockKind::foreach) return {};
  const StructurePointer inside = modules.front()->structure();
  const BlockText::Tree call = user.binding->text.tree();
  const auto is_use = [&](const Reference& each) {
    const std::string path = each.to_string();
    return path.starts_with(used.id()) || used.id().starts_with(path);
  };
  std::vector<RunningNode> arguments;
  for (const syntax::Statement* statement : call.block->body) {
    if (std::ranges::none_of(references(syntax::Body(&statement, 1)), is_use)) continue;
    const auto* const attribute = syntax::as<syntax::AttributeStatement>(*statement);
    if (attribute == nullptr || inside == nullptr) return {};
    const auto found = inside->by_id.find(fmt::format("argument.{}", attribute->name.name));
    if (found == inside->by_id.end()) return {};
    arguments.push_back({modules.front(), inside->members[found->second]});
  }
  return arguments;
}

bool may_have_guard(const Node& node) {
  const auto* const built_in = dynamic_cast<const ComponentNode*>(&node);
  return built_in != nullptr ? built_in->has_guard() : node.kind() == Node::Kind::service;
}

Reach reach_of(const std::string& text_id, const RunningNodes& all,
               Inside inside = Inside::all_nodes) {
  const bool is_by_arguments = inside == Inside::by_arguments;
  Reach reach;
  std::map<const Node*, int> ways;
  std::set<const Node*> with_value;
  // The nodes left to visit, each with whether the file's content reaches it as a value.
  std::vector<std::pair<RunningNode, bool>> open;
  for (const std::string& id : with_their_modules({text_id})) {
    const auto found = all.find(id);
    if (found == all.end()) continue;
    if (id == text_id) {
      open.emplace_back(found->second, true);
    } else if (found->second.member.node->failure.get() != nullptr) {
      reach.note_module(found->second.module);
      reach.needs_order = true;  // A failed module only sees the new text on a load.
    }
  }
  const auto add = [&](const Node& each, bool gets_value) {
    reach.nodes.insert(&each);
    if (gets_value && is_listener(each)) reach.nodes.insert(nullptr);
    reach.has_guard |= is_by_arguments && gets_value && may_have_guard(each);
  };
  const auto add_inner = [&](const Node& outer, bool gets_value) {
    for (const std::shared_ptr<Module>& inner : outer.modules())
      for (const auto& [id, each] : nodes_of(inner)) add(*each.member.node, gets_value);
  };
  if (!open.empty()) add_inner(*open.front().first.member.node, true);
  while (!open.empty()) {
    const auto [at, gets_value] = std::move(open.back());
    open.pop_back();
    const Node& node = *at.member.node;
    const bool is_new = ways[&node]++ == 0;
    if (!(gets_value && with_value.insert(&node).second) && !is_new) continue;
    reach.note_module(at.module);
    add(node, gets_value);
    if (!is_by_arguments) add_inner(node, gets_value);
    if (const auto around = all.find(at.module->id());
        around != all.end() && kind_of(node.name()) == BlockKind::export_)
      open.emplace_back(around->second, gets_value);
    // An exported receiver keeps its value when its component's arguments change.
    const bool passes_value = gets_value && (!may_take_telemetry(node) || !node.modules().empty());
    const StructurePointer structure = at.module->structure();
    const uint32_t* const index = structure->find(node);
    if (index == nullptr) continue;
    for (const uint32_t user : structure->graph.dependants(*index)) {
      const Member& member = structure->members[user];
      auto next = is_by_arguments ? arguments_using(node, member) : std::vector<RunningNode>();
      if (next.empty() && is_by_arguments) add_inner(*member.node, passes_value);
      if (next.empty()) next.push_back({at.module, member});
      for (RunningNode& each : next) open.emplace_back(std::move(each), passes_value);
    }
  }
  reach.needs_order |= std::ranges::any_of(with_value, [&](auto* node) { return ways[node] > 1; });
  return reach;
}

// Returns the texts among `ids` that affect the same nodes as other texts, and those other texts.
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

bool is_local_import(const Node* node) {
  return node != nullptr && (node->name() == "import.string" || node->name() == "import.file");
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

std::set<std::string> companions_among(const std::set<std::string>& texts,
                                       const std::set<std::string>& ids, const RunningNodes& all) {
  std::set<const Node*> reached;
  for (const std::string& id : ids) reached.merge(reach_of(id, all, Inside::by_arguments).nodes);
  const auto is_reached = [&](const Node* node) { return reached.contains(node); };
  std::set<std::string> found;
  for (const std::string& id : texts)
    if (std::ranges::any_of(reach_of(id, all, Inside::by_arguments).nodes, is_reached))
      found.insert(id);
  return found;
}

bool may_change_guard(const std::set<std::string>& texts, const RunningNodes& all) {
  return std::ranges::any_of(texts, [&](const std::string& id) {
    return reach_of(id, all, Inside::by_arguments).has_guard;
  });
}

// If a round of reading finds no change, all files had these contents at the same time. Mounted
// files are read from one snapshot per round, so they agree however often links are swapped.
Task<TextOffers> settled_offers_of(std::shared_ptr<Module> root, FileSnapshotPointer files,
                                   std::function<Task<>()> catch_up, std::set<std::string> readers,
                                   StopToken stop) {
  TextOffers offers = text_offers_of(root);
  std::set<std::shared_ptr<ComponentNode>> asked;
  for (int round = 0; round < settle_rounds_limit; ++round) {
    if (offers.empty() && readers.empty()) break;
    const RunningNodes all = nodes_of(root);
    std::set<std::string> companions = with_companions(new_ids_in(offers), all);
    if (companions.empty() && (readers.empty() || round > 0)) break;
    if (!companions.empty() && co_await sleep_for(offers_settle_time, stop) == Wake::stopped) break;
    // A related text may be in another mount, which may have been swapped during the pause.
    if (round > 0) co_await catch_up();
    readers.merge(companions);
    const auto all_have_read = std::make_shared<Event>();
    std::shared_ptr<const void> hold(all_have_read.get(),
                                     [all_have_read](Event*) { all_have_read->notify(); });
    for (const std::string& id : readers) {
      auto* const reader = find_node<ComponentNode>(all, id);
      if (reader == nullptr) continue;
      asked.insert(std::static_pointer_cast<ComponentNode>(reader->shared_from_this()));
      reader->read_again(hold, files);
    }
    hold.reset();
    co_await all_have_read->wait(stop, reading_time_max);
    const TextOffers former = std::exchange(offers, text_offers_of(root));
    const auto text = [](const auto& each) { return each.second.exports; };
    if (std::ranges::equal(former, offers, {}, text, text)) break;
  }
  for (const auto& reader : asked) reader->read_again(nullptr, nullptr);
  // After a stop, apply nothing: half of a change could send the last data to the wrong place.
  co_return stop.stop_requested() ? TextOffers() : offers;
}

OrderedTexts find_ordered_texts(const std::shared_ptr<Module>& root, const TextChange& change) {
  OrderedTexts ordered{.module = root};
  if (change.texts.empty()) return ordered;
  const RunningNodes all = nodes_of(root);
  std::map<std::string, Reach> reaches;
  std::map<const Node*, int> texts_reaching;
  for (const std::string& id : change.texts | std::views::keys)
    for (const Node* node : (reaches[id] = reach_of(id, all)).nodes) ++texts_reaching[node];
  const auto is_shared = [&](const Node* node) { return texts_reaching.at(node) > 1; };
  std::set<std::shared_ptr<Module>> modules;
  for (const auto& [id, reach] : reaches) {
    if (!reach.needs_order && !change.with_modules.contains(id) &&
        std::ranges::none_of(reach.nodes, is_shared))
      continue;
    ordered.texts.emplace(id, change.texts.at(id));
    if (std::ranges::any_of(reach.nodes, is_local_import)) ordered.for_imports.insert(id);
    if (reach.outermost != nullptr) modules.insert(reach.outermost);
  }
  if (modules.size() == 1 && change.modules.empty()) ordered.module = *modules.begin();
  return ordered;
}

Task<> export_texts(std::shared_ptr<Module> root, TextChange change) {
  if (OrderedTexts ordered = find_ordered_texts(root, change); !ordered.texts.empty())
    co_await Module::evaluate_all_again(ordered.module, std::move(ordered.texts), change.modules);
  // This also updates contents in a module whose block has failed, as its old blocks still run.
  for (const auto& [id, offer] : change.texts)
    if (offer.ties.empty() || offer.is_urgent) offer.node->accept(offer);
}

bool export_lone_texts(const std::shared_ptr<Module>& root, const MountTest& must_wait) {
  TextOffers offers = text_offers_of(root);
  const RunningNodes all = nodes_of(root);
  const std::set<std::string> together = with_companions(new_ids_in(offers), all);
  std::erase_if(offers, [&](const auto& each) {
    const auto& [id, offer] = each;
    if (together.contains(id) || reach_of(id, all).needs_order) return false;
    if (const std::string mount = offer.node->mount(); !mount.empty() && must_wait(mount))
      return false;
    offer.node->accept(offer);
    return true;
  });
  return !offers.empty();
}

}  // namespace alloy::runtime
