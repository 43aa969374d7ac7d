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

}  // namespace

const Schema& lifecycle_holder_schema() { return schema_of<LifecycleHolder>; }

bool is_lifecycle(const syntax::Statement* statement) {
  const auto* block = syntax::as<syntax::BlockStatement>(*statement);
  return block != nullptr && block->name == "lifecycle";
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
