#include "app/storage/config_excerpt.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "runtime/graph/blocks.h"
#include "syntax/parser.h"
#include "values/references.h"

namespace alloy::app {
namespace {

struct TopBlock {
  const syntax::BlockStatement* block = nullptr;
  size_t file = 0;
  std::string id;
  bool is_needed = false;
};

// Tells whether `user` is a custom component that this block declares or imports.
bool defines(const syntax::BlockStatement& block, const syntax::BlockStatement& user) {
  return (block.name == "declare" || block.name.starts_with("import.")) &&
         user.name.substr(0, user.name.find('.')) == block.label;
}

void mark_needed(std::vector<TopBlock>& blocks, TopBlock& needed) {
  if (std::exchange(needed.is_needed, true)) return;
  std::vector<std::string> paths;
  for (const Reference& reference : references(needed.block->body))
    paths.push_back(reference.to_string() + ".");
  for (TopBlock& other : blocks) {
    const auto leads_there = [&](const std::string& path) {
      return path.starts_with(other.id + ".");
    };
    if (defines(*other.block, *needed.block) || std::ranges::any_of(paths, leads_there))
      mark_needed(blocks, other);
  }
}

}  // namespace

Result<runtime::ConfigSource> excerpt_for(runtime::ConfigSource source, std::string_view id) {
  std::vector<syntax::FilePointer> trees;
  std::vector<TopBlock> blocks;
  for (const syntax::SourcePointer& file : source.files) {
    auto tree = syntax::parse_file(file);
    if (!tree) return source;
    for (const syntax::Statement* statement : (*tree)->body())
      if (const auto* block = syntax::as<syntax::BlockStatement>(*statement))
        blocks.push_back({.block = block, .file = trees.size(), .id = runtime::block_id(*block)});
    trees.push_back(*std::move(tree));
  }
  const auto wanted = std::ranges::find(blocks, id, &TopBlock::id);
  if (wanted == blocks.end())
    return fail(fmt::format("the configuration has no component {} outside of modules", id));
  mark_needed(blocks, *wanted);

  std::vector<std::string> texts;
  for (const syntax::SourcePointer& file : source.files) texts.push_back(file->text);
  for (const TopBlock& top : blocks) {
    if (top.is_needed) continue;
    const auto begin = texts[top.file].begin();
    std::replace_if(
        begin + top.block->start.offset, begin + top.block->end.offset + 1,
        [](char c) { return c != '\n'; }, ' ');
  }
  for (size_t i = 0; i < texts.size(); ++i)
    source.files[i] = syntax::make_source(source.files[i]->name, std::move(texts[i]));
  return source;
}

}  // namespace alloy::app
