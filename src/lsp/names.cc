#include "lsp/names.h"

#include <algorithm>

#include "runtime/graph/model.h"
#include "syntax/literal.h"

namespace alloy::lsp {

std::optional<StatementPlace> find_in_block(const StatementPlace& block, std::string_view name) {
  const auto& statements = block.text->outline.statements;
  const uint32_t end = block.statement().extent.end;
  for (size_t i = block.index + 1; i < statements.size() && statements[i].extent.begin < end; ++i) {
    if (statements[i].parent == block.index && statements[i].name == name)
      return StatementPlace{block.text, i};
  }
  return std::nullopt;
}

std::optional<std::string> text_attribute(const StatementPlace& block, std::string_view name) {
  const auto attribute = find_in_block(block, name);
  if (!attribute || attribute->statement().kind != OutlineStatement::Kind::attribute)
    return std::nullopt;
  const std::string_view value = block.text->text(attribute->statement().inside);
  const size_t begin = value.find_first_not_of(" \t");
  if (begin == std::string_view::npos) return std::nullopt;
  return syntax::unquote(value.substr(begin, value.find_last_not_of(" \t") + 1 - begin));
}

bool is_local_value(const StatementPlace& place) {
  const OutlineStatement& statement = place.statement();
  if (statement.kind != OutlineStatement::Kind::attribute || statement.parent == no_statement)
    return false;
  const OutlineStatement& block = place.text->outline.statements[statement.parent];
  return block.name == "locals" && !block.has_label;
}

std::vector<std::string_view> path_of(const OpenText& text, const NameUse& use) {
  std::vector<std::string_view> path;
  for (const Extent& name : use.names) path.push_back(text.text(name));
  return path;
}

Names::Names(Configuration configuration) : configuration_(std::move(configuration)) {
  modules_.emplace_back();
  for (const TextPointer& text : configuration_.texts) add(text);
}

// Adds a module for the block's body, if the block opens one.
size_t Names::open_module(const StatementPlace& place, size_t around) {
  const OutlineStatement& block = place.statement();
  const auto& statements = place.text->outline.statements;
  Module module{.outer = around, .block = place};
  if (block.name == "declare") {
    module.kind = ModuleKind::declare;
  } else if (block.name == "template" && block.parent != no_statement &&
             statements[block.parent].name == "foreach") {
    module.kind = ModuleKind::foreach;
    module.block = {place.text, block.parent};
    module.variable = text_attribute(*module.block, "var").value_or("");
    module.variable_place = find_in_block(*module.block, "var");
  } else {
    return no_module;
  }
  modules_.push_back(std::move(module));
  return modules_.size() - 1;
}

void Names::add(const TextPointer& text) {
  std::vector<Modules>& modules = by_text_[text->uri];
  const auto& statements = text->outline.statements;
  modules.resize(statements.size());
  std::map<size_t, size_t> opened;  // The key is the statement that the module belongs to.
  for (size_t i = 0; i < statements.size(); ++i) {
    const OutlineStatement& statement = statements[i];
    const StatementPlace place{text, i};
    const bool is_outermost = statement.parent == no_statement;
    const Modules parent = is_outermost ? Modules{0, 0} : modules[statement.parent];
    const bool is_direct = parent.inside != no_module;
    modules[i].around = is_direct ? parent.inside : parent.around;
    if (is_local_value(place))
      modules_[modules[i].around].blocks.emplace("locals." + statement.name, place);
    if (!statement.is_block()) continue;
    // A `template` block counts as a module, although it is nested in a foreach.
    const bool is_template = statement.name == "template" && !is_outermost &&
                             statements[statement.parent].name == "foreach";
    if (is_direct || is_template) {
      // All templates of one foreach are one module.
      const auto [known, is_new] = opened.try_emplace(is_template ? statement.parent : i);
      if (is_new || known->second == no_module)
        known->second = open_module(place, modules[i].around);
      modules[i].inside = known->second;
    }
    if (!is_direct) continue;
    Module& module = modules_[modules[i].around];
    if (statement.id() != "locals") module.blocks.emplace(statement.id(), place);
    if (statement.has_label &&
        (statement.name == "declare" || statement.name.starts_with("import.")))
      module.custom.emplace(statement.label, place);
  }
}

const Names::Modules& Names::modules_of(const StatementPlace& place) const {
  static constexpr Modules outermost{0, no_module};
  const auto found = by_text_.find(place.text->uri);
  return found == by_text_.end() || place.index >= found->second.size()
             ? outermost
             : found->second[place.index];
}

size_t Names::module_around(const StatementPlace& place) const { return modules_of(place).around; }
size_t Names::module_inside(const StatementPlace& place) const { return modules_of(place).inside; }

size_t Names::module_at(const TextPointer& text, size_t offset) const {
  const size_t block = text->outline.block_at(offset);
  if (block == no_statement) return 0;
  const Modules& modules = modules_of({text, block});
  return modules.inside == no_module ? modules.around : modules.inside;
}

std::optional<Names::Found> Names::find(size_t module,
                                        std::span<const std::string_view> path) const {
  std::string id;
  for (size_t names = 1; names <= std::min(path.size(), runtime::id_names_max); ++names) {
    if (names > 1) id += '.';
    id += path[names - 1];
    for (size_t at = module; at != no_module; at = modules_[at].outer) {
      const Module& known = modules_[at];
      if (const auto found = known.blocks.find(id); found != known.blocks.end())
        return Found{found->second, names};
      if (known.kind != ModuleKind::foreach) break;
      if (names == 1 && known.variable == id && known.variable_place)
        return Found{*known.variable_place, 1};
    }
  }
  return std::nullopt;
}

std::optional<Names::Found> Names::find(const TextPointer& text, const NameUse& use) const {
  return find(module_around({text, use.statement}), path_of(*text, use));
}

std::optional<StatementPlace> Names::find_custom(size_t module, std::string_view label) const {
  for (; module != no_module; module = modules_[module].outer) {
    const auto found = modules_[module].custom.find(label);
    if (found != modules_[module].custom.end()) return found->second;
  }
  return std::nullopt;
}

}  // namespace alloy::lsp
