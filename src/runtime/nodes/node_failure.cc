#include "runtime/nodes/node_failure.h"

namespace alloy::runtime {
namespace {

// Only the first cause is passed on, or the messages of a long chain would grow with each link.
std::string first_cause_in(const Node* node) {
  constexpr size_t cause_bytes_max = 500;
  const auto failure = node != nullptr ? node->failure.get() : nullptr;
  if (failure == nullptr) return "";
  const std::string& cause = failure->cause;
  if (cause.size() <= cause_bytes_max) return cause;
  return cause.substr(0, std::min(cause.rfind(' ', cause_bytes_max), cause_bytes_max));
}

}  // namespace

Outcome waiting_for(std::string_view path, const Node* awaited) {
  const std::string cause = first_cause_in(awaited);
  return failed(
      fmt::format("waiting for {}, which has failed{}{}", path, cause.empty() ? "" : ": ", cause));
}

void note_outcome(Node& node, const Outcome& outcome, const Node* awaited, Clock& clock) {
  if (outcome) return node.failure.set(nullptr);
  const std::string& message = outcome.error().message;
  node.failure.set(std::make_shared<const NodeFailure>(NodeFailure{
      .health = {.state = HealthState::unhealthy, .message = message, .updated = clock.wall()},
      .cause = awaited != nullptr ? first_cause_in(awaited) : message}));
}

}  // namespace alloy::runtime
