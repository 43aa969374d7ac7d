// Starts and stops the nodes of a module.
#include "runtime/module.h"
#include "runtime/reload/update_order.h"
#include "runtime/singleton_election.h"

namespace alloy::runtime {
namespace {

constexpr Duration slow_stop_notice = 1min;

Task<> keep_until_taken(std::unique_ptr<net::KeptPorts> ports, StopToken stop) {
  co_await ports->wait_until_taken(std::move(stop));
}

}  // namespace

Task<> Module::start() {
  const auto hold = co_await lock_.lock(AsyncLock::Mode::exclusive);
  {
    MutexLock lock(mutex_);
    if (is_stopping_ || is_running_) co_return;
    is_running_ = true;
  }
  election_->follow([this] { request_evaluation_of_all(); });
  logger_.info("scheduling loaded components and services");
  const auto present = structure();
  if (present == nullptr) co_return;
  start_nodes(*present);
  for (const Member& member : present->members) {
    bool is_due = false;
    {
      MutexLock lock(mutex_);
      is_due = member.node->schedule.is_retried_at_start;
    }
    if (is_due) retry_later(member.node);
  }
}

// Stops what the next structure lacks or has switched off, and starts what is new in it.
Task<> Module::run_instead(StructurePointer previous, StructurePointer next) {
  std::vector<uint32_t> ending;
  for (uint32_t i = 0; previous != nullptr && i < previous->members.size(); ++i) {
    const Node& node = *previous->members[i].node;
    if (node.is_switched_off() || next->find(node) == nullptr) ending.push_back(i);
  }
  co_await stop_nodes(previous, std::move(ending));
  for (const Member& member : next->members)
    if (member.node->is_switched_off()) discard_if_ended(*member.node);
  start_nodes(*next);
  if (kept_ports_) tasks_.spawn(keep_until_taken(std::move(kept_ports_), stop_.get_token()));
}

Task<> Module::stop_for_rebuilding(NodePointer node) {
  const auto hold = co_await lock_.lock(AsyncLock::Mode::exclusive);
  const StructurePointer present = structure();
  const uint32_t* const index = present->find(*node);
  if (index != nullptr) co_await stop_and_discard(present, {*index});
}

Task<> Module::stop_leaving_sources(const UpdateOrder* order) {
  co_await stop_and_discard(structure(), order->removed_sources);
  if (order->rebuilt_sources.empty()) co_return;
  kept_ports_ = std::make_unique<net::KeptPorts>();
  co_await kept_ports_->keep_closed_by(stop_and_discard(structure(), order->rebuilt_sources));
}

Task<> Module::stop_and_discard(StructurePointer structure, std::vector<uint32_t> indices) {
  co_await stop_nodes(structure, indices);
  for (const uint32_t index : indices) discard_if_ended(*structure->members[index].node);
}

// A task that didn't stop in time still uses what its node has built.
void Module::discard_if_ended(Node& node) {
  const bool has_task = node.has_task();
  {
    MutexLock lock(mutex_);
    std::shared_ptr<NodeTask>& task = node.schedule.task;
    if (has_task && task != nullptr && !task->is_done) return;
    task.reset();
  }
  node.discard(environment_.options.clock.wall());
}

// Starts what is not running, dependencies first.
void Module::start_nodes(const Structure& structure) {
  {
    MutexLock lock(mutex_);
    if (!is_running_ || is_stopping_) return;
  }
  for (const uint32_t index : structure.order) {
    const NodePointer& node = structure.members[index].node;
    if (!node->is_started()) continue;
    {
      MutexLock lock(mutex_);
      // A node that has ended by itself starts again.
      const auto& task = node->schedule.task;
      if (task != nullptr && !task->has_ended) continue;
    }
    start_node(node);
  }
}

void Module::start_node(const NodePointer& node) {
  if (node->is_switched_off()) return;
  if (!node->is_ready()) {
    logger_.error("node exited with error",
                  {{"node", node->id()}, {"err", "managed component not built"}});
    return;
  }
  // Nodes without a task share this object as the sign that they were started.
  static const auto started = std::make_shared<NodeTask>();
  const auto task = node->has_task() ? std::make_shared<NodeTask>() : started;
  {
    MutexLock lock(mutex_);
    if (is_stopping_) return;
    node->schedule.task = task;
  }
  node->started(environment_.options.clock.wall());
  if (!node->has_task()) return;
  boost::asio::co_spawn(
      node->strand(), node->run(task->stop.get_token()),
      [self = shared_from_this(), ended = node, task](const std::exception_ptr& thrown) mutable {
        // Both references are released first, because the waiting code expects to hold the last
        // one.
        std::exchange(self, nullptr)->node_ended(*std::exchange(ended, nullptr), *task, thrown);
        task->is_done = true;
        task->done.notify();
      });
}

void Module::node_ended(Node& node, NodeTask& task, const std::exception_ptr& thrown) {
  std::string error;
  try {
    if (thrown != nullptr) std::rethrow_exception(thrown);
  } catch (const std::exception& exception) {
    error = exception.what();
  }
  {
    // Both updates happen under one lock, so that the node can restart as soon as its end is
    // visible.
    MutexLock lock(mutex_);
    node.ended(error, environment_.options.clock.wall());
    task.has_ended = true;
  }
  if (error.empty())
    logger_.info("node exited without error", {{"node", node.id()}});
  else
    logger_.error("node exited with error", {{"node", node.id()}, {"err", error}});
}

// Stops nodes that no other node uses first, one group after the other. A source has therefore
// stopped before the writer behind it is asked to stop.
Task<> Module::stop_nodes(StructurePointer structure, std::vector<uint32_t> indices) {
  if (indices.empty()) co_return;
  const auto heights = structure->graph.heights(structure->order);
  std::ranges::sort(indices, {}, [&](uint32_t index) { return std::pair(heights[index], index); });
  const Duration limit = environment_.options.shutdown_deadline;
  const SteadyTime deadline =
      limit == Duration::zero() ? SteadyTime::max() : environment_.options.clock.steady() + limit;
  for (size_t begin = 0; begin < indices.size();) {
    size_t end = begin;
    std::vector<std::pair<NodePointer, std::shared_ptr<NodeTask>>> group;
    for (; end < indices.size() && heights[indices[end]] == heights[indices[begin]]; ++end) {
      const NodePointer& node = structure->members[indices[end]].node;
      MutexLock lock(mutex_);
      group.emplace_back(node, node->schedule.task);
    }
    for (const auto& [node, task] : group)
      if (task != nullptr && node->has_task()) task->stop.request_stop();
    for (const auto& [node, task] : group) {
      if (task != nullptr && node->has_task()) co_await wait_for(node, task, deadline);
      if (task == nullptr || task->is_done || !node->has_task()) co_await node->close();
      if (task != nullptr && !node->has_task())
        logger_.info("node exited without error", {{"node", node->id()}});
    }
    begin = end;
  }
}

Task<> Module::wait_for(NodePointer node, std::shared_ptr<NodeTask> task, SteadyTime deadline) {
  Clock& clock = environment_.options.clock;
  while (!task->is_done) {
    if (clock.steady() >= deadline) {
      logger_.error("task did not stop in time, it is left behind", {{"node", node->id()}});
      co_return;
    }
    const Duration left =
        deadline == SteadyTime::max() ? slow_stop_notice : deadline - clock.steady();
    if (co_await task->done.wait(StopToken{}, std::min(left, slow_stop_notice)) == Wake::elapsed)
      logger_.warn("task shutdown is taking longer than expected", {{"node", node->id()}});
  }
}

Task<> Module::stop() {
  {
    MutexLock lock(mutex_);
    is_stopping_ = true;
  }
  stop_.request_stop();
  {
    const auto hold = co_await lock_.lock(AsyncLock::Mode::exclusive);
    election_->end();
    if (const auto present = structure()) {
      std::vector<uint32_t> all(present->members.size());
      for (uint32_t i = 0; i < all.size(); ++i) all[i] = i;
      co_await stop_nodes(present, std::move(all));
    }
  }
  // The tasks are joined after the lock is released, because some may be waiting for it.
  co_await tasks_.join();
}

}  // namespace alloy::runtime
