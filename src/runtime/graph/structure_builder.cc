#include "runtime/graph/structure_builder.h"

#include <ranges>
#include <set>

#include "base/text.h"
#include "runtime/graph/blocks.h"
#include "runtime/nodes/component_node.h"
#include "schema/find_field.h"
#include "values/stdlib.h"

namespace alloy::runtime {
namespace {

syntax::Range range_of(const syntax::FilePointer& file, syntax::Span span) {
  return {.file = file->name(), .start = span.start, .end = span.end};
}

std::vector<std::string_view> path_of(const Reference& reference) {
  std::vector<std::string_view> path;
  path.reserve(reference.names.size());
  for (const auto& name : reference.names) path.push_back(name.name);
  return path;
}

}  // namespace

std::expected<StructurePointer, syntax::Diagnostics> build_structure(const NodeFactory& factory,
                                                                     ModuleKind kind,
                                                                     const Structure* previous,
                                                                     ModuleContent content) {
  return StructureBuilder(factory, kind, previous, std::move(content)).build();
}

StructureBuilder::StructureBuilder(const NodeFactory& factory, ModuleKind kind,
                                   const Structure* previous, ModuleContent content)
    : factory_(factory), kind_(kind), previous_(previous), content_(std::move(content)) {}

std::expected<StructurePointer, syntax::Diagnostics> StructureBuilder::build() {
  declares_ = std::make_shared<DeclareScope>(content_.outer_declares, content_.module_path,
                                             content_.variables);
  if (!read_model()) return std::unexpected(std::move(diagnostics_));
  add_services();
  add_declares();
  add_config_blocks();
  for (const Block& block : model_->blocks) add_component(block);
  connect();
  check_cycles();
  if (diagnostics_.has_errors()) return std::unexpected(std::move(diagnostics_));

  structure_->order = structure_->graph.order();
  follow_locals();
  structure_->by_id = std::move(by_id_);
  structure_->declares = std::move(declares_);
  structure_->content = std::move(content_);
  structure_->warnings = std::move(warnings_);
  structure_->content.statements = {};  // The bindings contain everything that is still needed.
  structure_->members.reserve(drafts_.size());
  for (auto& draft : drafts_)
    structure_->members.push_back({std::move(draft.node), std::move(draft.binding)});
  return StructurePointer(std::move(structure_));
}

void StructureBuilder::error(const Block& block, std::string message) {
  diagnostics_.add_error(range_of(block.file, block.text().span()), std::move(message));
}

void StructureBuilder::warn(std::string_view message, StructureWarning::Fields fields) {
  warnings_.push_back({message, std::move(fields)});
}

// Returns false if the module has a stray attribute or a block that its kind doesn't allow.
bool StructureBuilder::read_model() {
  const auto is_service = [&](std::string_view name) {
    return std::ranges::count(options().configured_services, name, &ConfiguredService::block_name) +
               std::ranges::count(options().services_elsewhere, name) >
           0;
  };
  const auto is_custom = [&](std::string_view name) { return declares_->is_custom_prefix(name); };
  model_ = Model::of(content_.statements, {is_service, is_custom});
  if (!model_->stray_attributes.empty()) {
    const auto& [statement, file] = model_->stray_attributes.front();
    diagnostics_.add(
        stray_attribute_error(*syntax::as<syntax::AttributeStatement>(*statement), file->name()));
  } else if (kind_ == ModuleKind::imported) {
    model_->for_each_block([&](const Model& module, const Block& block) {
      if (&module != model_.get() || block.kind == BlockKind::declare ||
          block.kind == BlockKind::import || block.kind == BlockKind::local)
        return;
      error(block, fmt::format("only declare and import blocks are allowed in a module, got {}",
                               block.statement->name));
    });
  }
  return diagnostics_.empty();
}

bool StructureBuilder::is_new(const Block& block) {
  const auto found = by_id_.find(block.id);
  if (found == by_id_.end()) return true;
  const Block* const other = drafts_[found->second].block;
  diagnostics_.add(repetition_error(block, other));
  return false;
}

void StructureBuilder::add(NodePointer node, const Block* block) {
  by_id_.emplace(node->id(), static_cast<uint32_t>(drafts_.size()));
  const auto names = static_cast<size_t>(std::ranges::count(node->id(), '.')) + 1;
  id_sizes_.set(std::min(names, id_sizes_.size() - 1));
  auto binding = std::make_shared<Binding>();
  if (block != nullptr) binding->text = BlockText(block->text(), block->file);
  drafts_.push_back({std::move(node), std::move(binding), block});
}

// Services and logging come first and are always there, so that whatever follows finds them
// configured, if only with defaults.
void StructureBuilder::add_services() {
  auto blocks = model_->blocks | std::views::filter([](const Block& block) {
                  return block.kind == BlockKind::service;
                });
  if (kind_ != ModuleKind::root) {
    for (const auto& block : blocks)
      error(block, fmt::format("service blocks not allowed inside a module: \"{}\"",
                               block.statement->name));
    return;
  }
  for (ConfiguredService* service : options().configured_services) {
    const Block* block = nullptr;
    for (const auto& candidate : blocks) {
      if (candidate.statement->name != service->block_name()) continue;
      if (block != nullptr) {
        error(candidate, fmt::format("duplicate definition of \"{}\"", service->block_name()));
        continue;
      }
      block = &candidate;
      const auto allowed = check_stability(fmt::format("block \"{}\"", service->block_name()),
                                           service->stability(), options().stability_min);
      if (!allowed) error(candidate, allowed.error().message());
    }
    add(factory_.service(previous_, *service), block);
  }
}

void StructureBuilder::add_declares() {
  for (const auto& block : model_->blocks) {
    if (block.kind != BlockKind::declare) break;
    const std::string label(block.statement->label);
    if (kind_of(label) == BlockKind::declare) {
      error(block, "'declare' is not a valid label for a declare block");
      continue;
    }
    // In an import the first duplicate wins with a warning, since the user may not be its author.
    if (kind_ == ModuleKind::imported && block.repeats != nullptr) {
      warn("declare block redefined", {{"name", label}});
      continue;
    }
    if (!is_new(block)) continue;
    declares_->add_declare(*block.statement, block.file);
    add(factory_.declare(previous_, label), &block);
    declare_nodes_.emplace(block.statement->label, static_cast<uint32_t>(drafts_.size() - 1));
  }
}

void StructureBuilder::add_config_blocks() {
  for (const auto& block : model_->blocks) {
    const size_t errors = diagnostics_.size();
    if (block.is_config()) add_config_block(block);
    if (diagnostics_.size() > errors) break;
  }
  if (kind_ == ModuleKind::root && !by_id_.contains("logging"))
    add(factory_.logging(previous_), nullptr);
  check_arguments();
}

void StructureBuilder::add_config_block(const Block& block) {
  using enum BlockKind;
  const std::string name(block.statement->name);
  const std::string label(block.statement->label);
  const BlockKind kind = block.kind;
  if ((kind == logging || kind == tracing) && kind_ != ModuleKind::root)
    return error(block, fmt::format("{} block not allowed inside a module", name));
  if ((kind == argument || kind == export_) && !in_module())
    return error(block, fmt::format("{} blocks only allowed inside a module", name));
  if (kind == foreach) {
    const auto allowed = check_stability("config block \"foreach\"", Stability::experimental,
                                         options().stability_min);
    if (!allowed) return error(block, allowed.error().message());
  }
  if (!is_new(block)) return;
  if (kind == logging) return add(factory_.logging(previous_), &block);
  if (kind == tracing) return add(factory_.tracing(previous_), &block);
  if (kind == argument) return add(factory_.argument(previous_, label), &block);
  if (kind == export_) return add(factory_.export_(previous_, label), &block);
  if (kind == foreach) return add(factory_.foreach (previous_, label), &block);
  auto node = factory_.import(previous_, name, label);
  if (node == nullptr) return error(block, fmt::format("{} blocks are not supported yet", name));
  import_nodes_.emplace(block.statement->label, static_cast<uint32_t>(drafts_.size()));
  declares_->add_import(label, node->import_slot());
  add(std::move(node), &block);
}

// Every argument that the module gets must have an argument block.
void StructureBuilder::check_arguments() {
  if (kind_ != ModuleKind::custom || content_.arguments == nullptr) return;
  for (const auto& member : content_.arguments->members()) {
    if (!by_id_.contains("argument." + member.key))
      diagnostics_.add_error(
          {}, fmt::format("Provided argument \"{}\" is not defined in the module", member.key));
  }
}

void StructureBuilder::add_component(const Block& block) {
  const std::string name(block.statement->name);
  const std::string label(block.statement->label);
  if (block.kind == BlockKind::locals)
    diagnostics_.merge(check_locals_block(*block.statement, block.file->name()));
  if (block.kind == BlockKind::local && is_new(block))
    add(factory_.local(previous_, block.local->name.name), &block);
  if (block.kind == BlockKind::custom && is_new(block))
    add(factory_.custom_component(previous_, name, label), &block);
  if (block.kind != BlockKind::component) return;
  const auto found = factory_.environment().components.find(name);
  const auto* type = found == factory_.environment().components.end() ? nullptr : found->second;
  const ComponentGate gate{options().components_left_out, options().stability_min,
                           options().community_enabled};
  Result<> allowed = check_component(type, name, gate);
  if (allowed && label.empty())
    allowed = fail(fmt::format("component \"{}\" must have a label", name));
  if (!allowed) {
    diagnostics_.add_error(range_of(block.file, block.statement->name_span()),
                           allowed.error().message());
  } else if (is_new(block)) {
    add(factory_.component(previous_, *type, label), &block);
  }
}

// A local value passes data on, so it links the components that it refers to with its users.
void StructureBuilder::follow_locals() {
  const auto is_local = [](const Binding::Use& use) {
    return use.node->kind() == Node::Kind::local;
  };
  const auto identity = [](const Binding::Use& use) { return std::pair(use.node, use.field); };
  for (const uint32_t index : structure_->order) {
    std::vector<Binding::Use>& uses = drafts_[index].binding->uses;
    if (std::ranges::none_of(uses, is_local)) continue;
    std::set<std::pair<const Node*, std::string_view>> seen;
    std::set<const Node*> followed;
    for (const Binding::Use& use : std::exchange(uses, {})) {
      if (!is_local(use)) {
        uses.push_back(use);
        continue;
      }
      if (!followed.insert(use.node).second) continue;
      for (const Binding::Use& behind : drafts_[by_id_.at(use.node->id())].binding->uses)
        if (seen.insert(identity(behind)).second) uses.push_back(behind);
    }
  }
}

void StructureBuilder::connect() {
  structure_ = std::make_unique<Structure>(drafts_.size());
  for (uint32_t i = 0; i < drafts_.size(); ++i) {
    const Block* const block = drafts_[i].block;
    if (block == nullptr) continue;
    const auto connect_user = [&](const Model& module, const Block& user) {
      const std::string_view name = user.statement->name;
      // A declare further inside hides one of this module.
      for (const Model* at = &module; at != model_.get(); at = at->outer)
        if (at->declares.contains(name)) return;
      connect_declares(i, name);
    };
    if (block->kind == BlockKind::custom) connect_user(*model_, *block);
    // In an inner module, Grafana Alloy looks up any block's name as a component, even `export`.
    if (block->module != nullptr) block->module->for_each_block(connect_user);
    connect_references(i);
    std::ranges::sort(drafts_[i].binding->references, {}, &Node::id);
  }
}

void StructureBuilder::connect_declares(uint32_t from, std::string_view component_name) {
  const auto [space, name] = split_namespace(component_name);
  if (space.empty()) {
    if (const auto found = declare_nodes_.find(name); found != declare_nodes_.end())
      structure_->graph.add_edge(from, found->second);
  } else if (const auto found = import_nodes_.find(space); found != import_nodes_.end()) {
    structure_->graph.add_edge(from, found->second);
  }
}

void StructureBuilder::connect_references(uint32_t from) {
  const Block& block = *drafts_[from].block;
  for (const Reference& reference : block.references()) connect_reference(from, reference, true);
  if (block.kind != BlockKind::foreach || block.module == nullptr) return;
  // A template can also refer to nodes inside it, which each child checks.
  for (const Reference& reference : references(template_in(block.statement->body)->body))
    connect_reference(from, reference, false);
}

void StructureBuilder::connect_reference(uint32_t from, const Reference& reference,
                                         bool must_exist) {
  Binding& binding = *drafts_[from].binding;
  const auto path = path_of(reference);
  std::string id;
  const uint32_t* found = nullptr;
  size_t names = 0;
  for (size_t i = 0; i < path.size(); ++i) {
    if (i > 0) id += '.';
    id += path[i];
    if (!id_sizes_.test(std::min(i + 1, id_sizes_.size() - 1))) continue;
    const auto at = by_id_.find(id);
    if (at == by_id_.end()) continue;
    found = &at->second;
    names = i + 1;
  }
  if (found != nullptr) {
    const auto& node = drafts_[*found].node;
    const bool is_new = structure_->graph.add_edge(from, *found);
    if (!node->is_visible()) return;  // The missing value is reported when the node is evaluated.
    if (is_new) binding.references.push_back(node);
    binding.uses.push_back({node.get(), names < path.size() ? path[names] : std::string_view()});
    const auto* const component = dynamic_cast<const ComponentNode*>(node.get());
    if (const Schema* exports = component != nullptr ? component->type().exports : nullptr;
        exports != nullptr && names < path.size() && !find_field(*exports, nullptr, path[names]))
      warn_of_unknown_name(reference);
    if (warns_of_shadowing(path.front()))
      warn("a component is shadowing an existing stdlib name",
           {{"component", node->id()}, {"stdlib_name", std::string(path.front())}});
    return;
  }
  if (!must_exist) return;
  if (path.front() == "argument" && connect_arguments(from)) return;
  if (content_.variables != nullptr && content_.variables->knows(path)) return;
  if (find_standard(path.front()) != nullptr)
    return check_standard(*drafts_[from].block, reference);
  diagnostics_.add_error(
      range_of(drafts_[from].block->file, reference.span()),
      fmt::format("component {} does not exist or is out of scope", quote(reference.to_string())));
}

// Connects a block to all arguments, because it refers to `argument` as a whole or to a missing
// one. Returns false if there are none.
bool StructureBuilder::connect_arguments(uint32_t from) {
  if (content_.arguments == nullptr || content_.arguments->size() == 0) return false;
  if (std::exchange(last_with_all_arguments_, from) == from) return true;
  for (const auto& member : content_.arguments->members()) {
    const auto found = by_id_.find("argument." + member.key);
    if (found == by_id_.end()) continue;
    if (structure_->graph.add_edge(from, found->second))
      drafts_[from].binding->references.push_back(drafts_[found->second].node);
  }
  return true;
}

// Without this warning, a wrong name in `try` or in a branch that isn't taken would go unnoticed.
void StructureBuilder::warn_of_unknown_name(const Reference& reference) {
  warn("there is no such export or function", {{"name", reference.to_string()}});
}

void StructureBuilder::check_standard(const Block& block, const Reference& reference) {
  const Value& space = *find_standard(reference.names.front().name);
  if (space.is_object() && reference.names.size() > 1 &&
      space.as_object()->find(reference.names[1].name) == nullptr)
    warn_of_unknown_name(reference);
  if (const auto first = reference.names.front().name; is_deprecated_standard(first)) {
    return warn(
        "this stdlib function is deprecated; please refer to the documentation for updated usage "
        "and alternatives",
        {{"function", std::string(first)}});
  }
  const std::string name = reference.to_string();
  if (!is_experimental_standard(name)) return;
  const auto allowed = check_stability(name, Stability::experimental, options().stability_min);
  if (!allowed)
    diagnostics_.add_error(range_of(block.file, reference.span()), allowed.error().message());
}

void StructureBuilder::check_cycles() {
  constexpr size_t members_shown = 10;
  for (const auto& cycle : structure_->graph.cycles()) {
    auto locals = cycle | std::views::filter([&](uint32_t index) {
                    return drafts_[index].node->kind() == Node::Kind::local;
                  });
    if (const auto local = std::ranges::min_element(locals); local != locals.end()) {
      std::vector<std::string_view> ids;
      for (const uint32_t step : structure_->graph.way_round(*local, cycle))
        ids.push_back(drafts_[step].node->id());
      error(*drafts_[*local].block, describe_way_round(ids));
      continue;
    }
    std::string message = cycle.size() == 1 ? "self reference: " : "cycle: ";
    const size_t shown = std::min(cycle.size(), members_shown);
    for (const uint32_t index : std::span(cycle).first(shown)) {
      if (index != cycle.front()) message += ", ";
      message += drafts_[index].node->id();
    }
    if (shown < cycle.size()) message += fmt::format(" and {} more", cycle.size() - shown);
    diagnostics_.add_error({}, std::move(message));
  }
}

}  // namespace alloy::runtime
