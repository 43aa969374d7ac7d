#include "syntax/dynamic_block.h"

#include <algorithm>

#include <fmt/format.h>

#include "syntax/literal.h"

namespace alloy::syntax {
namespace {

std::unexpected<DynamicBlock::BlockError> error_in(Span span, std::string message) {
  return std::unexpected(DynamicBlock::BlockError{span, std::move(message)});
}

// Returns the name in `x` or "x", or an empty text.
std::string_view name_in(const Expression& expression) {
  if (const auto* bare = as<IdentifierExpression>(expression)) return bare->identifier.name;
  const auto* literal = as<LiteralExpression>(expression);
  if (literal == nullptr || literal->literal_kind != TokenKind::string) return {};
  const std::string_view name = literal->text.substr(1, literal->text.size() - 2);
  return is_identifier(name) ? name : std::string_view();
}

}  // namespace

bool has_dynamic_block(Body body) {
  return std::ranges::any_of(body, [](const Statement* statement) {
    const auto* block = as<BlockStatement>(*statement);
    return block != nullptr && (is_dynamic(*block) || has_dynamic_block(block->body));
  });
}

std::expected<DynamicBlock, DynamicBlock::BlockError> DynamicBlock::read(
    const BlockStatement& block) {
  if (block.label.empty())
    return error_in(block.header_span(), "dynamic needs the name of a block as its label");
  DynamicBlock dynamic{.iterator = block.label.substr(block.label.rfind('.') + 1)};
  const Expression* iterator = nullptr;
  const BlockStatement* content = nullptr;
  for (const Statement* statement : block.body) {
    if (const auto* inner = as<BlockStatement>(*statement)) {
      if (inner->name != "content" || !inner->label.empty() || std::exchange(content, inner))
        return error_in(inner->header_span(), "dynamic takes one block: content");
      continue;
    }
    const auto& attribute = static_cast<const AttributeStatement&>(*statement);
    const std::string_view name = attribute.name.name;
    const Expression** const value = name == "for_each"   ? &dynamic.for_each
                                     : name == "label"    ? &dynamic.label
                                     : name == "iterator" ? &iterator
                                                          : nullptr;
    if (value == nullptr) {
      return error_in(attribute.span(),
                      fmt::format("unrecognized attribute name \"{}\": dynamic takes for_each, "
                                  "iterator and label, and the others belong into content",
                                  name));
    }
    if (std::exchange(*value, attribute.value) != nullptr)
      return error_in(attribute.span(),
                      fmt::format("attribute \"{}\" may only be provided once", name));
  }
  if (dynamic.for_each == nullptr)
    return error_in(block.header_span(), "missing required attribute \"for_each\"");
  if (content == nullptr)
    return error_in(block.header_span(), "missing required block \"content\"");
  if (iterator != nullptr) dynamic.iterator = name_in(*iterator);
  if (iterator != nullptr && dynamic.iterator.empty())
    return error_in(iterator->span(), "iterator must be a name, such as \"item\"");
  dynamic.generated = block;
  dynamic.generated.name = block.label;
  dynamic.generated.label = dynamic.label != nullptr ? "label" : "";
  dynamic.generated.body = content->body;
  return dynamic;
}

}  // namespace alloy::syntax
