#include "runtime/nodes/node.h"

#include "base/text.h"

namespace alloy::runtime {

Node::Node(Kind kind, std::string_view name, std::string_view label, std::weak_ptr<NodeOwner> owner)
    : kind_(kind),
      id_(label.empty() ? std::string(name) : fmt::format("{}.{}", name, label)),
      name_size_(name.size()),
      owner_(std::move(owner)) {}

std::vector<std::string_view> Node::path() const { return split(id_, '.'); }

Task<> Node::run(StopToken) { co_return; }

Task<> Node::close() { co_return; }

void Node::notify_changed() {
  if (const auto owner = owner_.lock()) owner->node_changed(*this);
}

void Node::notify_due() {
  if (const auto owner = owner_.lock()) owner->node_due(*this);
}

Health Node::health() const {
  const auto last = failure.get();
  return last != nullptr ? last->health : Health();
}

}  // namespace alloy::runtime
