#include "runtime/config_content.h"

#include "base/memory/memory_ceiling.h"
#include "base/memory/memory_limit.h"
#include "runtime/graph/blocks.h"
#include "runtime/module.h"
#include "syntax/parser.h"

namespace alloy::runtime {

syntax::Diagnosed<syntax::FilePointer> parse_within_limit(const syntax::SourcePointer& text) {
  constexpr uint64_t tree_bytes_min = 64 << 20;
  // A small text leaves the error to a ceiling around it.
  if (program_memory_limit() == 0 || text->text.size() < tree_bytes_min / 128)
    return syntax::parse_file(text);
  auto parsed = under_ceiling(std::max(program_memory_limit() / 2, tree_bytes_min),
                              [&] { return syntax::parse_file(text); });
  if (parsed) return *std::move(parsed);
  syntax::Diagnostics refusal;
  refusal.add_error({.file = text->name}, "parsing: " + parsed.error().message());
  return std::unexpected(std::move(refusal));
}

syntax::Diagnosed<ModuleContent> parse_content(const ConfigSource& source) {
  ModuleContent content{.module_path = source.module_path};
  syntax::Diagnostics diagnostics;
  for (const auto& text : source.files) {
    auto parsed = parse_within_limit(text);
    if (!parsed) {
      diagnostics.merge(std::move(parsed).error());
      continue;
    }
    if (const auto* attribute = find_stray_attribute((*parsed)->body())) {
      diagnostics.add(stray_attribute_error(*attribute, text->name));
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
