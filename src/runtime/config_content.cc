#include "runtime/config_content.h"

#include "base/linux/heap.h"
#include "base/memory/memory_ceiling.h"
#include "base/memory/memory_limit.h"
#include "runtime/graph/blocks.h"
#include "runtime/module.h"
#include "syntax/parser.h"

namespace alloy::runtime {

Result<std::vector<syntax::Diagnosed<syntax::FilePointer>>> parse_files(
    const ConfigSource& source) {
  constexpr uint64_t trees_bytes_min = 64 << 20;
  const auto parse_each = [&] {
    std::vector<syntax::Diagnosed<syntax::FilePointer>> trees;
    for (const auto& text : source.files) trees.push_back(syntax::parse_file(text));
    return trees;
  };
  // The parser has a ceiling for each single file.
  if (program_memory_limit() == 0 || source.files.size() == 1) return parse_each();
  auto trees = under_ceiling(std::max(program_memory_limit() / 2, trees_bytes_min), parse_each);
  if (trees) return trees;
  trim_heap();
  return std::unexpected(std::move(trees).error().with_context("parsing all files"));
}

syntax::Diagnosed<ModuleContent> parse_content(const ConfigSource& source) {
  ModuleContent content{.module_path = source.module_path};
  syntax::Diagnostics diagnostics;
  auto trees = parse_files(source);
  if (!trees) {
    diagnostics.add_error({source.files.front()->name, {}, {}}, trees.error().message());
    return std::unexpected(std::move(diagnostics));
  }
  for (auto& parsed : *trees) {
    if (!parsed) {
      diagnostics.merge(std::move(parsed).error());
      continue;
    }
    if (const auto* attribute = find_stray_attribute((*parsed)->body())) {
      diagnostics.add(stray_attribute_error(*attribute, (*parsed)->name()));
      continue;
    }
    for (auto& statement : statements_of((*parsed)->body(), *parsed))
      content.statements.push_back(std::move(statement));
  }
  if (diagnostics.has_errors()) return std::unexpected(std::move(diagnostics));
  const auto variables = std::make_shared<ModuleVariables>();
  variables->set("module_path", Value::string(source.module_path));
  content.variables = variables;
  return content;
}

}  // namespace alloy::runtime
