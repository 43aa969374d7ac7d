#include "runtime/lifecycle.h"

#include <algorithm>

#include "schema/decode.h"

namespace alloy::runtime {
namespace {

struct LifecycleHolder {
  Lifecycle lifecycle;

  static constexpr auto schema() {
    return fields(block<&LifecycleHolder::lifecycle>("lifecycle", "When it runs."));
  }
};

// Returns the literal value of `singleton`: "false" if it is absent, and "" if it is computed.
std::string_view singleton_literal(syntax::Body body) {
  for (const syntax::Statement* statement : body) {
    if (!is_lifecycle(statement)) continue;
    for (const auto* inner : static_cast<const syntax::BlockStatement*>(statement)->body) {
      const auto* attribute = syntax::as<syntax::AttributeStatement>(*inner);
      if (attribute == nullptr || attribute->name.name != "singleton") continue;
      const auto* literal = syntax::as<syntax::LiteralExpression>(*attribute->value);
      return literal != nullptr ? std::string_view(literal->text) : std::string_view();
    }
  }
  return "false";
}

}  // namespace

const Schema& lifecycle_holder_schema() { return schema_of<LifecycleHolder>; }

bool is_lifecycle(const syntax::Statement* statement) {
  const auto* block = syntax::as<syntax::BlockStatement>(*statement);
  return block != nullptr && block->name == "lifecycle";
}

bool may_be_singleton(syntax::Body body) { return singleton_literal(body) != "false"; }
bool is_always_singleton(syntax::Body body) { return singleton_literal(body) == "true"; }

std::string describe_use_of_singleton(std::string_view id) {
  return std::string(id) +
         " is a singleton, so in a cluster only a component with lifecycle { singleton = true } "
         "can refer to it";
}

std::vector<const syntax::Statement*> without_lifecycle(syntax::Body body) {
  std::vector<const syntax::Statement*> own;
  std::ranges::remove_copy_if(body, std::back_inserter(own), is_lifecycle);
  return own;
}

Evaluated<Lifecycle> decode_lifecycle(syntax::Body body, const Evaluation& evaluation) {
  std::vector<const syntax::Statement*> blocks;
  std::ranges::copy_if(body, std::back_inserter(blocks), is_lifecycle);
  const auto holder = decode<LifecycleHolder>(blocks, evaluation);
  if (!holder) return std::unexpected(holder.error());
  return holder->lifecycle;
}

}  // namespace alloy::runtime
