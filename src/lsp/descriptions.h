// Descriptions of the parts of a configuration for an editor, as Markdown.
#pragma once

#include <string>
#include <string_view>

#include "lsp/meanings.h"
#include "lsp/program_blocks.h"
#include "lsp/standard_library.h"

namespace alloy::lsp {

std::string describe(const ComponentType& component);
std::string describe(const CustomComponent& component);
std::string describe(const StandardName& name);
std::string describe(const ProgramBlock& block);
// Describes an attribute's type, default and purpose. The text is empty for an unknown name.
std::string describe_attribute(const Schema& schema, std::string_view name);
// Describes a block within a component.
std::string describe_part(const Field& field, std::string_view name);
std::string describe_export(const ComponentType& component, std::string_view name);
// Describes an argument or export of a `declare` block.
std::string describe_declared(const StatementPlace& block);

// Returns the source text of an attribute's value in an argument block, or an empty text.
std::string_view written_value(const StatementPlace& block, std::string_view attribute);

}  // namespace alloy::lsp
