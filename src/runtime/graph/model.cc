#include "runtime/graph/model.h"

#include <algorithm>
#include <array>

#include "runtime/graph/blocks.h"
#include "runtime/lifecycle.h"
#include "syntax/literal.h"

namespace alloy::runtime {
namespace {

struct Form {
  std::string_view name;
  BlockKind kind;
  const Schema& (*schema)() = nullptr;
};

constexpr std::string_view import_of_text = "import.string";
constexpr std::array forms = {
    Form{"declare", BlockKind::declare},
    Form{locals_name, BlockKind::locals},
    Form{"logging", BlockKind::logging, logging_block_schema},
    Form{"tracing", BlockKind::tracing, tracing_block_schema},
    Form{"argument", BlockKind::argument, argument_block_schema},
    Form{"export", BlockKind::export_, export_block_schema},
    Form{"foreach", BlockKind::foreach, foreach_block_schema},
    Form{import_of_text, BlockKind::import, import_string_schema},
    Form{"import.file", BlockKind::import, import_file_schema},
    Form{"import.http", BlockKind::import, import_http_schema},
    Form{"import.git", BlockKind::import, import_git_schema},
};

bool is_template(const syntax::Statement* statement) {
  const auto* const block = syntax::as<syntax::BlockStatement>(*statement);
  return block != nullptr && block->name == "template";
}

std::string_view first_name_in(std::string_view name) { return name.substr(0, name.find('.')); }

int rank_of(const ModelBlock& block) {
  if (block.kind == BlockKind::declare) return 0;
  if (block.is_config()) return 1;
  return block.kind == BlockKind::service ? 3 : 2;
}

BlockKind kind_in(const Model& module, const syntax::BlockStatement& block,
                  const Model::Context& context) {
  const BlockKind kind = kind_of(block.name);
  if (kind != BlockKind::component && kind != BlockKind::locals) return kind;
  if (block.label.empty() && context.is_service && context.is_service(block.name))
    return BlockKind::service;
  const bool is_custom = module.definition_of(block.name) ||
                         (context.is_custom && context.is_custom(first_name_in(block.name)));
  return is_custom ? BlockKind::custom : kind;
}

void add_block(Model& module, const syntax::BlockStatement& written,
               const syntax::FilePointer& file, BlockKind kind) {
  using enum BlockKind;
  ModelBlock block{kind, block_id(written), &written, file, module.blocks.size()};
  const bool has_lifecycle = kind == component || kind == custom || kind == foreach;
  for (const syntax::Statement* each : written.body) {
    if (kind == declare || kind == locals || (kind == foreach && is_template(each))) continue;
    (has_lifecycle && is_lifecycle(each) ? block.lifecycle : block.body).push_back(each);
  }
  module.blocks.push_back(std::move(block));
  if (kind != locals) return;
  for (const syntax::Statement* each : written.body) {
    const auto* const attribute = syntax::as<syntax::AttributeStatement>(*each);
    if (attribute == nullptr) continue;
    module.blocks.push_back({.kind = local,
                             .id = fmt::format("{}.{}", locals_name, attribute->name.name),
                             .statement = &written,
                             .file = file,
                             .place = module.blocks.size(),
                             .local = attribute,
                             .body = {each}});
  }
}

void note_definition(Model& module, const syntax::BlockStatement& written,
                     const ModelBlock* block) {
  if (written.label.empty()) return;
  const BlockKind kind = kind_of(written.name);
  if (kind == BlockKind::declare) module.declares[written.label] = block;
  if (kind == BlockKind::import) module.imports[written.label] = block;
}

void fill_module(Model& module, const std::vector<SourcedStatement>& statements,
                 const Model::Context& context) {
  // The labels decide the kinds of other blocks, so they are noted before their blocks exist.
  for (const SourcedStatement& each : statements) {
    const auto* const block = syntax::as<syntax::BlockStatement>(*each.statement);
    block != nullptr ? note_definition(module, *block, nullptr)
                     : module.stray_attributes.push_back(each);
  }
  module.blocks.reserve(statements.size());
  for (const auto& [statement, file] : statements)
    if (const auto* const block = syntax::as<syntax::BlockStatement>(*statement))
      add_block(module, *block, file, kind_in(module, *block, context));
  std::ranges::sort(module.blocks, {},
                    [](const ModelBlock& block) { return std::pair(rank_of(block), block.place); });
  for (ModelBlock& block : module.blocks) {
    if (block.kind == BlockKind::locals) continue;
    note_definition(module, *block.statement, &block);
    if (const auto [first, is_new] = module.by_id.emplace(block.id, &block); !is_new)
      block.repeats = first->second;
    const bool is_declare = block.kind == BlockKind::declare;
    if (!is_declare && block.kind != BlockKind::foreach) continue;
    const auto* const inside = is_declare ? block.statement : template_in(block.statement->body);
    if (inside == nullptr) continue;
    block.module = std::make_shared<Model>();
    block.module->kind = is_declare ? Model::Kind::declare : Model::Kind::foreach;
    block.module->outer = &module;
    fill_module(*block.module, statements_of(inside->body, block.file), context);
  }
}

}  // namespace

std::vector<SourcedStatement> statements_of(syntax::Body body, const syntax::FilePointer& file) {
  std::vector<SourcedStatement> statements;
  statements.reserve(body.size());
  for (const auto* statement : body) statements.push_back({statement, file});
  return statements;
}

std::vector<SourcedStatement> statements_of(std::span<const syntax::FilePointer> files) {
  std::vector<SourcedStatement> statements;
  for (const syntax::FilePointer& file : files)
    for (const auto* statement : file->body()) statements.push_back({statement, file});
  return statements;
}

BlockKind kind_of(std::string_view name) {
  const auto form = std::ranges::find(forms, name, &Form::name);
  return form != forms.end() ? form->kind : BlockKind::component;
}

const Schema* config_block_schema(std::string_view name) {
  const auto form = std::ranges::find(forms, name, &Form::name);
  return form != forms.end() && form->schema != nullptr ? &form->schema() : nullptr;
}

const syntax::BlockStatement* template_in(syntax::Body body) {
  const auto last = std::find_if(body.rbegin(), body.rend(), is_template);
  return last != body.rend() ? syntax::as<syntax::BlockStatement>(**last) : nullptr;
}

std::vector<const syntax::Statement*> without_templates(syntax::Body body) {
  std::vector<const syntax::Statement*> rest(body.begin(), body.end());
  std::erase_if(rest, is_template);
  return rest;
}

const syntax::Statement& ModelBlock::text() const {
  return local != nullptr ? static_cast<const syntax::Statement&>(*local) : *statement;
}

std::vector<Reference> ModelBlock::references() const {
  std::vector<Reference> found = alloy::references(syntax::Body(body));
  std::ranges::move(alloy::references(syntax::Body(lifecycle)), std::back_inserter(found));
  return found;
}

const ComponentType* ModelBlock::type_among(std::span<const ComponentType* const> types) const {
  if (kind != BlockKind::component) return nullptr;
  const auto found = std::ranges::find(types, statement->name, &ComponentType::name);
  return found != types.end() ? *found : nullptr;
}

std::string ModelBlock::defined_name() const {
  if (kind == BlockKind::declare || kind == BlockKind::import) return std::string(statement->label);
  if (kind != BlockKind::foreach) return {};
  const auto* const name = literal_of(*statement, "var", syntax::TokenKind::string);
  return name != nullptr ? syntax::unquote(name->text).value_or("") : "";
}

const syntax::Expression* ModelBlock::imported_text() const {
  return statement->name == import_of_text ? find_attribute(body, "content") : nullptr;
}

syntax::Diagnostic repetition_error(const ModelBlock& block, const ModelBlock* first) {
  const bool is_local = block.local != nullptr;
  const syntax::Span span = is_local ? block.local->span() : id_span(*block.statement);
  const std::string place =
      first == nullptr ? "-" : syntax::to_string(first->file->name(), first->text().start);
  return {.range = {block.file->name(), span.start, span.end},
          .message = fmt::format("{}{} already declared at {}", is_local ? "" : "block ", block.id,
                                 place)};
}

std::unique_ptr<const Model> Model::of(const std::vector<SourcedStatement>& statements,
                                       const Context& context) {
  auto root = std::make_unique<Model>();
  fill_module(*root, statements, context);
  return root;
}

std::optional<Model::Found> Model::find(const Reference& reference) const {
  std::string id;
  for (size_t names = 1; names <= std::min(reference.names.size(), id_names_max); ++names) {
    id.append(names > 1 ? "." : "").append(reference.names[names - 1].name);
    for (const Model* at = this; at != nullptr;
         at = at->kind == Kind::foreach ? at->outer : nullptr)
      if (const auto found = at->by_id.find(id); found != at->by_id.end())
        return Found{at, found->second, names};
  }
  return std::nullopt;
}

std::optional<Model::Found> Model::definition_of(std::string_view name) const {
  const bool is_plain = !name.contains('.');
  for (const auto* labels : {is_plain ? &declares : &imports, is_plain ? &imports : &declares})
    if (const auto found = labels->find(first_name_in(name)); found != labels->end())
      return Found{this, found->second};
  return outer != nullptr ? outer->definition_of(name) : std::nullopt;
}

void Model::for_each_block(
    const std::function<void(const Model&, const ModelBlock&)>& visit) const {
  std::vector<const ModelBlock*> as_written(blocks.size());
  for (const ModelBlock& block : blocks) as_written[block.place] = &block;
  for (const ModelBlock* block : as_written) {
    visit(*this, *block);
    if (block->module != nullptr) block->module->for_each_block(visit);
  }
}

}  // namespace alloy::runtime
