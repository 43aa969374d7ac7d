#include "runtime/config_content.h"

#include "runtime/graph/blocks.h"
#include "runtime/module.h"
#include "syntax/parser.h"

namespace alloy::runtime {

syntax::Diagnosed<ModuleContent> parse_content(const ConfigSource& source) {
  ModuleContent content{.module_path = source.module_path};
  syntax::Diagnostics diagnostics;
  for (const auto& text : source.files) {
    auto parsed = syntax::parse_file(text);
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
