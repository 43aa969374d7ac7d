// Information about the blocks of a configuration before any of them becomes a node. The graph
// builder and `validate` share it.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/stability.h"
#include "component/component.h"
#include "schema/fields.h"
#include "syntax/ast.h"
#include "syntax/diagnostics.h"

namespace alloy::runtime {

// "prometheus.scrape.a": the name, and the label if there is one.
std::string block_id(const syntax::BlockStatement& block);

// Returns the part of a duplicate block that messages mark: as many characters from its start as
// its id has.
syntax::Span id_span(const syntax::BlockStatement& block);

// Finds the first attribute in a body that may only contain blocks, and creates the message for it.
const syntax::AttributeStatement* find_stray_attribute(syntax::Body body);
syntax::Diagnostic stray_attribute_error(const syntax::AttributeStatement& attribute,
                                         std::string_view file);

// Returns the expression of an attribute, or null.
const syntax::Expression* find_attribute(syntax::Body body, std::string_view name);
// Returns the expression of an attribute if it is a literal of this kind, or null.
const syntax::LiteralExpression* literal_of(const syntax::BlockStatement& block,
                                            std::string_view name, syntax::TokenKind kind);

// Each attribute of a block with this name is a node of its own, unless a declare or import has
// taken the name.
inline constexpr std::string_view locals_name = "locals";
// Returns the errors in the form of a `locals` block: a label or nested blocks.
syntax::Diagnostics check_locals_block(const syntax::BlockStatement& block, std::string_view file);

// Returns "cycle: a -> b -> a" for these ids, shortened if the cycle is long.
std::string describe_way_round(std::span<const std::string_view> ids);

// Returns the schema of a config block without the template of foreach, or null for other names.
const Schema* config_block_schema(std::string_view name);

const Schema& logging_block_schema();
const Schema& tracing_block_schema();
const Schema& argument_block_schema();
const Schema& export_block_schema();
const Schema& foreach_block_schema();
const Schema& import_string_schema();
const Schema& import_file_schema();
const Schema& import_http_schema();
const Schema& import_git_schema();

// These settings decide which components may be used.
struct ComponentGate {
  // The names of the components that this build leaves out.
  std::span<const std::string_view> left_out;
  Stability stability_min = Stability::generally_available;
  bool community_enabled = false;
};

// Refuses a component that does not exist (null), is not part of this build (null) or is not
// allowed.
Result<> check_component(const ComponentType* type, std::string_view name,
                         const ComponentGate& gate);

}  // namespace alloy::runtime
