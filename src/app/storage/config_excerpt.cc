#include "app/storage/config_excerpt.h"

#include <algorithm>
#include <set>
#include <vector>

#include <fmt/format.h>

#include "runtime/graph/model.h"
#include "syntax/parser.h"
#include "values/references.h"

namespace alloy::app {
namespace {

using runtime::Model;
using runtime::ModelBlock;

// Returns the wanted block and the top-level blocks that it depends on.
std::set<const ModelBlock*> needed_by(const Model& root, const ModelBlock& wanted) {
  std::set<const ModelBlock*> needed = {&wanted};
  std::vector<const ModelBlock*> open = {&wanted};
  const auto add = [&](const std::optional<Model::Found>& found) {
    if (found && found->module == &root && needed.insert(found->block).second)
      open.push_back(found->block);
  };
  const auto add_used = [&](const Model& module, const ModelBlock& user) {
    add(module.definition_of(user.statement->name));
    for (const Reference& reference : user.references()) add(module.find(reference));
  };
  while (!open.empty()) {
    const ModelBlock& block = *open.back();
    open.pop_back();
    add_used(root, block);
    if (block.module != nullptr) block.module->for_each_block(add_used);
  }
  return needed;
}

}  // namespace

Result<runtime::ConfigSource> excerpt_for(runtime::ConfigSource source, std::string_view id) {
  std::vector<syntax::FilePointer> trees;
  std::vector<std::string> texts;
  for (const syntax::SourcePointer& file : source.files) {
    auto tree = syntax::parse_file(file);
    if (!tree) return source;
    trees.push_back(*std::move(tree));
    texts.push_back(file->text);
  }
  const auto model = Model::of(runtime::statements_of(trees));
  if (!model->by_id.contains(id))
    return fail(fmt::format("the configuration has no component {} outside of modules", id));
  const std::set<const ModelBlock*> needed = needed_by(*model, *model->by_id.at(id));
  for (const ModelBlock& block : model->blocks) {
    if (block.kind == runtime::BlockKind::locals || needed.contains(&block)) continue;
    const auto begin = texts[std::ranges::find(trees, block.file) - trees.begin()].begin();
    std::replace_if(
        begin + block.text().start.offset, begin + block.text().end.offset + 1,
        [](char c) { return c != '\n'; }, ' ');
  }
  for (size_t i = 0; i < texts.size(); ++i)
    source.files[i] = syntax::make_source(source.files[i]->name, std::move(texts[i]));
  return source;
}

}  // namespace alloy::app
