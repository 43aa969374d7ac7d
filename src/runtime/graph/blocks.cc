#include "runtime/graph/blocks.h"

#include <algorithm>

#include <fmt/ranges.h>

namespace alloy::runtime {

std::string block_id(const syntax::BlockStatement& block) {
  return block.label.empty() ? std::string(block.name)
                             : fmt::format("{}.{}", block.name, block.label);
}

syntax::Span id_span(const syntax::BlockStatement& block) {
  const auto size = static_cast<uint32_t>(block_id(block).size());
  return {block.start, block.start.plus(size - 1)};
}

const syntax::AttributeStatement* find_stray_attribute(syntax::Body body) {
  for (const auto* statement : body) {
    if (const auto* attribute = syntax::as<syntax::AttributeStatement>(*statement))
      return attribute;
  }
  return nullptr;
}

syntax::Diagnostic stray_attribute_error(const syntax::AttributeStatement& attribute,
                                         std::string_view file) {
  return {.range = {std::string(file), attribute.name.position, attribute.name.end()},
          .message = fmt::format("unrecognized attribute {}", attribute.name.name)};
}

const syntax::Expression* find_attribute(syntax::Body body, std::string_view name) {
  for (const auto* statement : body) {
    const auto* attribute = syntax::as<syntax::AttributeStatement>(*statement);
    if (attribute != nullptr && attribute->name.name == name) return attribute->value;
  }
  return nullptr;
}

const syntax::LiteralExpression* literal_of(const syntax::BlockStatement& block,
                                            std::string_view name, syntax::TokenKind kind) {
  const auto* value = find_attribute(block.body, name);
  if (value == nullptr) return nullptr;
  const auto* literal = syntax::as<syntax::LiteralExpression>(*value);
  return literal != nullptr && literal->literal_kind == kind ? literal : nullptr;
}

syntax::Diagnostics check_locals_block(const syntax::BlockStatement& block, std::string_view file) {
  syntax::Diagnostics found;
  if (!block.label.empty())
    found.add_error({std::string(file), block.start, block.left_curly}, "locals takes no label");
  for (const auto* statement : block.body) {
    if (statement->kind != syntax::StatementKind::block) continue;
    found.add_error({std::string(file), statement->start, statement->end},
                    "locals takes only attributes");
  }
  return found;
}

std::string describe_way_round(std::span<const std::string_view> ids) {
  constexpr size_t shown_max = 20;
  if (ids.size() <= shown_max) return fmt::format("cycle: {}", fmt::join(ids, " -> "));
  return fmt::format("cycle: {} -> ({} more) -> {}", fmt::join(ids.first(shown_max - 2), " -> "),
                     ids.size() - shown_max + 1, ids.back());
}

Result<> check_component(const ComponentType* type, std::string_view name,
                         const ComponentGate& gate) {
  if (type == nullptr && std::ranges::find(gate.left_out, name) != gate.left_out.end()) {
    return fail(fmt::format("component \"{}\" is left out of this build", name),
                ErrorKind::invalid);
  }
  if (type == nullptr) {
    return fail(fmt::format("cannot find the definition of component name \"{}\"", name),
                ErrorKind::not_found);
  }
  if (!type->is_community) {
    // Fast path that avoids formatting the name.
    if (type->stability >= gate.stability_min) return {};
    return check_stability(fmt::format("component \"{}\"", name), type->stability,
                           gate.stability_min);
  }
  if (gate.community_enabled) return {};
  return fail(fmt::format("the component \"{}\" is a community component. Use the "
                          "--feature.community-components.enabled command-line flag to enable "
                          "community components",
                          name),
              ErrorKind::invalid);
}

}  // namespace alloy::runtime
