#include "runtime/graph/structure_builder.h"

#include <ranges>
#include <set>

#include "base/text.h"
#include "runtime/graph/blocks.h"
#include "runtime/lifecycle.h"
#include "values/stdlib.h"

namespace alloy::runtime {
namespace {

using syntax::BlockStatement;

syntax::Range range_of(const syntax::FilePointer& file, syntax::Span span) {
  return {.file = file->name(), .start = span.start, .end = span.end};
}

// The names of all blocks below that may be custom components declared outside of the body.
void collect_component_names(syntax::Body body, std::vector<std::string_view>& names) {
  std::vector<std::string_view> declared;
  std::vector<std::string_view> used;
  for (const auto* statement : body) {
    const auto* block = syntax::as<BlockStatement>(*statement);
    if (block == nullptr) continue;
    if (block->name == "declare") {
      declared.push_back(block->label);
      collect_component_names(block->body, used);
    } else if (block->name == "foreach" || block->name == "template") {
      collect_component_names(block->body, used);
    }
    used.push_back(block->name);
  }
  for (const std::string_view name : used)
    if (std::ranges::find(declared, name) == declared.end()) names.push_back(name);
}

std::vector<std::string_view> path_of(const Reference& reference) {
  std::vector<std::string_view> path;
  path.reserve(reference.names.size());
  for (const auto& name : reference.names) path.push_back(name.name);
  return path;
}

}  // namespace

std::vector<SourcedStatement> statements_of(syntax::Body body, const syntax::FilePointer& file) {
  std::vector<SourcedStatement> statements;
  statements.reserve(body.size());
  for (const auto* statement : body) statements.push_back({statement, file});
  return statements;
}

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
  if (!classify()) return std::unexpected(std::move(diagnostics_));
  add_services();
  add_declares();
  add_config_blocks();
  add_components();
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

// Sorts the blocks; false: the module isn't made of blocks that may be there.
bool StructureBuilder::classify() {
  for (const auto& [statement, file] : content_.statements) {
    const auto* block = syntax::as<BlockStatement>(*statement);
    if (block == nullptr) {
      const auto& attribute = static_cast<const syntax::AttributeStatement&>(*statement);
      diagnostics_.add(stray_attribute_error(attribute, file->name()));
      return false;
    }
    const Block entry{block, file};
    const std::string_view id = block->label.empty() ? block->name : "";  // Services have none.
    const auto is_service = [&](const ConfiguredService* service) {
      return service->block_name() == id;
    };
    if (kind_ == ModuleKind::imported && block->name != "declare" &&
        !block->name.starts_with("import.")) {
      error(entry, fmt::format("only declare and import blocks are allowed in a module, got {}",
                               block->name));
    } else if (block->name == "declare") {
      declare_blocks_.push_back(entry);
    } else if (is_config_block(block->name)) {
      config_blocks_.push_back(entry);
    } else if (std::ranges::any_of(options().configured_services, is_service) ||
               std::ranges::count(options().services_elsewhere, id) > 0) {
      service_blocks_.push_back(entry);
    } else {
      component_blocks_.push_back(entry);
    }
  }
  return true;
}

bool StructureBuilder::is_new(const Block& block, std::string_view id) {
  const auto found = by_id_.find(id);
  if (found == by_id_.end()) return true;
  const Block& other = drafts_[found->second].block;
  diagnostics_.add_error(
      range_of(block.file,
               block.local != nullptr ? block.local->span() : id_span(*block.statement)),
      fmt::format("{}{} already declared at {}", block.local != nullptr ? "" : "block ", id,
                  other.statement == nullptr
                      ? "-"
                      : syntax::to_string(other.file->name(), other.text().start)));
  return false;
}

void StructureBuilder::add(NodePointer node, const Block& block) {
  by_id_.emplace(node->id(), static_cast<uint32_t>(drafts_.size()));
  const auto names = static_cast<size_t>(std::ranges::count(node->id(), '.')) + 1;
  id_sizes_.set(std::min(names, id_sizes_.size() - 1));
  auto binding = std::make_shared<Binding>();
  if (block.statement != nullptr) binding->text = BlockText(block.text(), block.file);
  drafts_.push_back({std::move(node), std::move(binding), block});
}

// Services and logging come first and are always there, so that whatever follows finds them
// configured, if only with defaults.
void StructureBuilder::add_services() {
  if (kind_ != ModuleKind::root) {
    for (const auto& block : service_blocks_)
      error(block, fmt::format("service blocks not allowed inside a module: \"{}\"",
                               block.statement->name));
    return;
  }
  for (ConfiguredService* service : options().configured_services) {
    Block block{};
    for (const auto& candidate : service_blocks_) {
      if (candidate.statement->name != service->block_name()) continue;
      if (block.statement != nullptr) {
        error(candidate, fmt::format("duplicate definition of \"{}\"", service->block_name()));
        continue;
      }
      block = candidate;
      const auto allowed = check_stability(fmt::format("block \"{}\"", service->block_name()),
                                           service->stability(), options().stability_min);
      if (!allowed) error(candidate, allowed.error().message());
    }
    add(factory_.service(previous_, *service), block);
  }
}

void StructureBuilder::add_declares() {
  for (const auto& block : declare_blocks_) {
    const std::string label(block.statement->label);
    if (label == "declare") {
      error(block, "'declare' is not a valid label for a declare block");
      continue;
    }
    // The first of several wins in an import: its author is not the one who reads this.
    if (kind_ == ModuleKind::imported && by_id_.contains(block_id(*block.statement))) {
      warn("declare block redefined", {{"name", label}});
      continue;
    }
    if (!is_new(block, block_id(*block.statement))) continue;
    declares_->add_declare(*block.statement, block.file);
    add(factory_.declare(previous_, label), block);
    declare_nodes_.emplace(block.statement->label, static_cast<uint32_t>(drafts_.size() - 1));
  }
}

void StructureBuilder::add_config_blocks() {
  for (const auto& block : config_blocks_) {
    const size_t errors = diagnostics_.size();
    add_config_block(block);
    if (diagnostics_.size() > errors) break;
  }
  if (kind_ == ModuleKind::root && !by_id_.contains("logging"))
    add(factory_.logging(previous_), {});
  check_arguments();
}

void StructureBuilder::add_config_block(const Block& block) {
  const BlockStatement& statement = *block.statement;
  const std::string label(statement.label);
  const std::string id = block_id(statement);
  if (statement.name == "logging" || statement.name == "tracing") {
    if (kind_ != ModuleKind::root)
      return error(block, fmt::format("{} block not allowed inside a module", statement.name));
    if (!is_new(block, id)) return;
    const bool is_logging = statement.name == "logging";
    return add(is_logging ? factory_.logging(previous_) : factory_.tracing(previous_), block);
  }
  if (statement.name == "argument" || statement.name == "export") {
    if (!in_module())
      return error(block, fmt::format("{} blocks only allowed inside a module", statement.name));
    if (!is_new(block, id)) return;
    const bool is_argument = statement.name == "argument";
    return add(
        is_argument ? factory_.argument(previous_, label) : factory_.export_(previous_, label),
        block);
  }
  if (statement.name == "foreach") {
    const auto allowed = check_stability("config block \"foreach\"", Stability::experimental,
                                         options().stability_min);
    if (!allowed) return error(block, allowed.error().message());
    if (!is_new(block, id)) return;
    return add(factory_.foreach (previous_, label), block);
  }
  auto node = factory_.import(previous_, std::string(statement.name), label);
  if (node == nullptr)
    return error(block, fmt::format("{} blocks are not supported yet", statement.name));
  if (!is_new(block, id)) return;
  import_nodes_.emplace(statement.label, static_cast<uint32_t>(drafts_.size()));
  declares_->add_import(label, node->import_slot());
  add(std::move(node), block);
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

void StructureBuilder::add_components() {
  for (const auto& block : component_blocks_) add_component(block);
}

void StructureBuilder::add_component(const Block& block) {
  const std::string name(block.statement->name);
  const std::string label(block.statement->label);
  const std::string id = block_id(*block.statement);
  const auto name_error = [&](std::string message) {
    diagnostics_.add_error(range_of(block.file, block.statement->name_span()), std::move(message));
  };
  const auto [space, rest] = split_namespace(name);
  const bool is_custom = declares_->is_custom_prefix(space.empty() ? rest : space);
  if (!is_custom && name == locals_name) return add_locals(block);
  const auto type = factory_.environment().components.find(name);
  if (!is_custom) {
    const auto* found = type == factory_.environment().components.end() ? nullptr : type->second;
    const ComponentGate gate{options().components_left_out, options().stability_min,
                             options().community_enabled};
    if (const auto allowed = check_component(found, name, gate); !allowed)
      return name_error(allowed.error().message());
    // A custom one may go without.
    if (label.empty()) return name_error(fmt::format("component \"{}\" must have a label", name));
  }
  if (!is_new(block, id)) return;
  add(is_custom ? factory_.custom_component(previous_, name, label)
                : factory_.component(previous_, *type->second, label),
      block);
}

void StructureBuilder::add_locals(const Block& block) {
  diagnostics_.merge(check_locals_block(*block.statement, block.file->name()));
  for (const auto* statement : block.statement->body) {
    const Block part{block.statement, block.file,
                     syntax::as<syntax::AttributeStatement>(*statement)};
    if (part.local == nullptr) continue;
    NodePointer node = factory_.local(previous_, part.local->name.name);
    if (is_new(part, node->id())) add(std::move(node), part);
  }
}

// Data flows between the components on both sides of a local value.
void StructureBuilder::follow_locals() {
  const auto is_local = [](const Binding::Use& use) {
    return use.node->kind() == Node::Kind::local;
  };
  const auto identity = [](const Binding::Use& use) { return std::pair(use.node, use.field); };
  for (const uint32_t index : structure_->order) {
    std::vector<Binding::Use>& uses = drafts_[index].binding->uses;
    if (std::ranges::none_of(uses, is_local)) continue;
    std::set<std::pair<const Node*, std::string_view>> seen;
    for (const Binding::Use& use : std::exchange(uses, {})) {
      if (!is_local(use)) {
        uses.push_back(use);
        continue;
      }
      for (const Binding::Use& behind : drafts_[by_id_.at(use.node->id())].binding->uses)
        if (seen.insert(identity(behind)).second) uses.push_back(behind);
    }
  }
}

void StructureBuilder::connect() {
  structure_ = std::make_unique<Structure>(drafts_.size());
  for (uint32_t i = 0; i < drafts_.size(); ++i) {
    const auto* block = drafts_[i].block.statement;
    if (block == nullptr) continue;
    std::vector<std::string_view> names;
    if (block->name == "declare" || block->name == "foreach")
      collect_component_names(block->body, names);
    else if (drafts_[i].node->is_component())
      names.push_back(block->name);
    for (const auto name : names) connect_declares(i, name);
    if (block->name != "declare") connect_references(i);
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
  const auto& block = *drafts_[from].block.statement;
  if (block.name != "foreach") {
    const auto* local = drafts_[from].block.local;
    for (const auto& reference :
         local != nullptr ? references(*local->value) : references(block.body))
      connect_reference(from, reference, true);
    return;
  }
  // A template can also refer to nodes inside it, which each child checks.
  for (const auto* statement : block.body) {
    if (const auto* attribute = syntax::as<syntax::AttributeStatement>(*statement)) {
      for (const auto& reference : references(*attribute->value))
        connect_reference(from, reference, true);
    } else {
      const auto& inner = static_cast<const BlockStatement&>(*statement);
      for (const auto& reference : references(inner.body))
        connect_reference(from, reference, is_lifecycle(statement));
    }
  }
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
    if (warns_of_shadowing(path.front()))
      warn("a component is shadowing an existing stdlib name",
           {{"component", node->id()}, {"stdlib_name", std::string(path.front())}});
    return;
  }
  if (!must_exist) return;
  if (path.front() == "argument" && connect_arguments(from)) return;
  if (content_.variables != nullptr && content_.variables->knows(path)) return;
  if (find_standard(path.front()) != nullptr) return check_standard(drafts_[from].block, reference);
  diagnostics_.add_error(
      range_of(drafts_[from].block.file, reference.span()),
      fmt::format("component {} does not exist or is out of scope", quote(reference.to_string())));
}

// Connects a block to all arguments, because it refers to `argument` as a whole or to a missing
// one. Returns false if there are none.
bool StructureBuilder::connect_arguments(uint32_t from) {
  if (content_.arguments == nullptr || content_.arguments->size() == 0) return false;
  for (const auto& member : content_.arguments->members()) {
    const auto found = by_id_.find("argument." + member.key);
    if (found == by_id_.end()) continue;
    if (structure_->graph.add_edge(from, found->second))
      drafts_[from].binding->references.push_back(drafts_[found->second].node);
  }
  return true;
}

void StructureBuilder::check_standard(const Block& block, const Reference& reference) {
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
                    return drafts_[index].block.local != nullptr;
                  });
    if (const auto local = std::ranges::min_element(locals); local != locals.end()) {
      std::vector<std::string_view> ids;
      for (const uint32_t step : structure_->graph.way_round(*local))
        ids.push_back(drafts_[step].node->id());
      error(drafts_[*local].block, describe_way_round(ids));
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
