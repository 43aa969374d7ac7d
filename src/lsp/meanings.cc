#include "lsp/meanings.h"

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>

#include "runtime/graph/blocks.h"
#include "runtime/lifecycle.h"
#include "schema/find_field.h"
#include "schema/member_access.h"
#include "syntax/parser.h"
#include "values/evaluate.h"

namespace alloy::lsp {
namespace {

namespace fs = std::filesystem;

// The limit for nested blocks; nobody writes more.
constexpr size_t nesting_max = 100;

// Evaluates an expression whose only variable is the path of its module.
std::optional<std::string> evaluate_path(std::string_view expression,
                                         const std::string& module_path) {
  const auto parsed =
      syntax::parse_expression(syntax::make_source("path", std::string(expression)));
  if (!parsed || (*parsed)->expression() == nullptr) return std::nullopt;
  Variables variables;
  variables.set("module_path", Value::string(module_path));
  EvaluationBudget budget({.steps = 10'000, .bytes = 1 << 20});
  const auto value = evaluate(*(*parsed)->expression(), {variables, "path", budget});
  if (!value || !value->is_string()) return std::nullopt;
  return value->as_string();
}

}  // namespace

Meanings::Meanings(Session& session, const TextPointer& text)
    : session_(session),
      names_(std::make_shared<const Names>(session.workspace.configuration_of(text))) {}

const ComponentType* Meanings::find_component(std::string_view name) const {
  const auto found = std::ranges::find_if(
      language().components, [&](const ComponentType* type) { return type->name == name; });
  return found == language().components.end() ? nullptr : *found;
}

NamesPointer Meanings::read_import(const Names& names, const StatementPlace& import) const {
  const auto [known, is_new] = imports_.try_emplace({import.text->uri, import.index});
  if (is_new) known->second = find_import(names, import);
  return known->second;
}

NamesPointer Meanings::find_import(const Names& names, const StatementPlace& import) const {
  if (import.statement().name != "import.file") return nullptr;
  const auto filename = find_in_block(import, "filename");
  if (!filename) return nullptr;
  const std::string& folder = names.configuration().module_path;
  const auto path = evaluate_path(import.text->text(filename->statement().inside), folder);
  if (!path || path->empty()) return nullptr;
  // Relative paths start at the program's working folder, usually the file's or the editor's.
  fs::path found = fs::path(folder) / *path;
  std::error_code error;
  if (!fs::exists(found, error)) found = fs::absolute(*path, error);
  found = found.lexically_normal();
  NamesPointer& known = imported_paths_[found.string()];
  if (known != nullptr) return known;
  Configuration module;
  if (fs::is_directory(found, error)) {
    module = {session_.workspace.read_folder(found.string()), found.string()};
  } else if (TextPointer text = session_.workspace.read(found.string())) {
    module = {{std::move(text)}, folder_of(found.string())};
  }
  if (!module.texts.empty()) known = std::make_shared<const Names>(std::move(module));
  return known;
}

std::optional<CustomComponent> Meanings::find_custom(const NamesPointer& names, size_t module,
                                                     std::string_view block_name) const {
  const size_t dot = block_name.find('.');
  const auto found = names->find_custom(module, block_name.substr(0, dot));
  if (!found) return std::nullopt;
  if (found->statement().name == "declare") {
    if (dot != std::string_view::npos) return std::nullopt;
    return CustomComponent{names, *found};
  }
  if (dot == std::string_view::npos) return std::nullopt;
  const NamesPointer imported = read_import(*names, *found);
  if (imported == nullptr) return std::nullopt;
  const auto declare = imported->find_custom(0, block_name.substr(dot + 1));
  if (!declare || declare->statement().name != "declare") return std::nullopt;
  return CustomComponent{imported, *declare};
}

BlockMeaning Meanings::meaning_in_module(const StatementPlace& block) const {
  const std::string& name = block.statement().name;
  if (name == "declare") return {.is_module = true};
  if (const Schema* schema = runtime::config_block_schema(name)) return {.schema = schema};
  const auto service = std::ranges::find(language().services, name, &runtime::ServiceBlock::name);
  if (service != language().services.end()) return {.schema = service->arguments};
  if (auto custom = find_custom(names_, names_->module_around(block), name))
    return {.custom = std::move(custom)};
  const ComponentType* component = find_component(name);
  return {.schema = component == nullptr ? nullptr : component->arguments, .component = component};
}

BlockMeaning meaning_in_schema(const Schema& schema, std::string_view name) {
  const FoundField found = find_field(schema, nullptr, name);
  if (!found || found.field->kind == FieldKind::attribute) return {};
  const Field& field = found.alternative != nullptr ? *found.alternative : *found.field;
  const MemberType& type = without_optional(*field.type);
  const MemberType& element = type.kind == MemberKind::list ? *type.element : type;
  return {.schema = element.kind == MemberKind::structure ? &element.schema() : nullptr,
          .field = &field};
}

BlockMeaning Meanings::meaning_of(const StatementPlace& block) const {
  // Walks outwards to the enclosing top-level block of the module, and then back inwards.
  std::vector<StatementPlace> way = {block};
  const auto is_in_module = [&](const StatementPlace& place) {
    const size_t parent = place.statement().parent;
    return parent == no_statement || names_->module_inside({place.text, parent}) != no_module;
  };
  while (!is_in_module(way.back())) {
    // The block is the template of a foreach, whose body is a module.
    if (names_->module_inside(way.back()) != no_module) return {.is_module = true};
    if (way.size() > nesting_max) return {};
    way.push_back({block.text, way.back().statement().parent});
  }
  BlockMeaning meaning = meaning_in_module(way.back());
  for (size_t i = way.size() - 1; i-- > 0;) {
    const OutlineStatement& inner = way[i].statement();
    const Schema* around =
        inner.name == "lifecycle" ? &runtime::lifecycle_holder_schema() : meaning.schema;
    if (around == nullptr) return {};
    // The content of a dynamic block is that of the block which its label names.
    const bool is_dynamic = inner.name == "dynamic";
    if (is_dynamic && (i == 0 || way[--i].statement().name != "content")) return {};
    meaning = meaning_in_schema(*around, is_dynamic ? inner.label : inner.name);
  }
  return meaning;
}

std::vector<StatementPlace> parts_of_declare(const CustomComponent& component,
                                             std::string_view kind) {
  const size_t module = component.names->module_inside(component.declare);
  std::vector<StatementPlace> parts;
  if (module == no_module) return parts;
  const auto& blocks = component.names->module(module).blocks;
  for (auto block = blocks.lower_bound(kind);
       block != blocks.end() && block->first.starts_with(kind); ++block) {
    const OutlineStatement& statement = block->second.statement();
    if (statement.name == kind && statement.has_label) parts.push_back(block->second);
  }
  return parts;
}

std::optional<StatementPlace> find_part(const CustomComponent& component, std::string_view kind,
                                        std::string_view label) {
  const size_t module = component.names->module_inside(component.declare);
  if (module == no_module) return std::nullopt;
  const auto& blocks = component.names->module(module).blocks;
  const auto found = blocks.find(fmt::format("{}.{}", kind, label));
  if (found == blocks.end() || found->second.statement().name != kind) return std::nullopt;
  return found->second;
}

}  // namespace alloy::lsp
