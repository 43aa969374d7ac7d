// Starts and stops the nodes of a module.
#include <ranges>

#include "component/load_observer.h"
#include "runtime/module.h"
#include "runtime/nodes/value_nodes.h"
#include "runtime/reload/update_order.h"
#include "runtime/singleton_election.h"

namespace alloy::runtime {
namespace {

constexpr Duration slow_stop_notice = 1min;

Task<> keep_until_taken(std::unique_ptr<net::KeptPorts> ports, StopToken stop) {
  co_await ports->wait_until_taken(std::move(stop));
}

void sort_for_stopping(std::vector<uint32_t>& indices, const std::vector<uint32_t>& heights) {
  std::ranges::sort(indices, {}, [&](uint32_t index) { return std::pair(heights[index], index); });
}

bool is_ending(const Node& node, const Structure& next) {
  return node.is_switched_off() || next.find(node) == nullptr;
}

std::vector<uint32_t> find_ending(const Structure& previous, const Structure& next) {
  std::vector<uint32_t> ending;
  for (uint32_t i = 0; i < previous.members.size(); ++i)
    if (is_ending(*previous.members[i].node, next)) ending.push_back(i);
  return ending;
}

// Marks the nodes that data from outside of the module can reach.
std::vector<bool> find_exported(const Structure& structure) {
  std::vector<bool> is_exported(structure.members.size());
  for (const uint32_t index : std::views::reverse(structure.order)) {
    if (dynamic_cast<const ExportNode*>(structure.members[index].node.get()) != nullptr)
      is_exported[index] = true;
    if (!is_exported[index]) continue;
    for (const uint32_t used : structure.graph.dependencies(index)) is_exported[used] = true;
  }
  return is_exported;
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
  if (const MutexLock lock(mutex_); previous != nullptr)
    replaced_.push_back({previous, find_ending(*previous, *next)});
  co_await stop_replaced();
  co_await start_new();
}

// Sources stop at once, because the outer module may change their destinations next.
Task<> Module::leave_end_to_outer(StructurePointer previous, StructurePointer next) {
  unfinished_load_ = std::make_unique<ObservedLoad>(environment_.options.services);
  std::vector<uint32_t> now = find_ending(*previous, *next);
  std::vector<uint32_t> later;
  if (!now.empty()) {
    const std::vector<bool> is_exported = find_exported(*previous);
    const auto waits = [&](uint32_t index) {
      const Node& node = *previous->members[index].node;
      return is_exported[index] && may_take_telemetry(node) && !has_source(node);
    };
    std::ranges::copy_if(now, std::back_inserter(later), waits);
    std::erase_if(now, waits);
  }
  co_await stop_nodes(previous, now);
  for (const uint32_t index : now)
    if (Node& node = *previous->members[index].node; node.is_switched_off()) discard_if_ended(node);
  const MutexLock lock(mutex_);
  replaced_.push_back({std::move(previous), std::move(later)});
}

// Called after a node was evaluated alone. If its modules have replaced nodes, all nodes must be
// evaluated, so that none still sends to a replaced one.
Task<> Module::end_inner_loads(NodePointer node) {
  const std::vector<std::shared_ptr<Module>> modules = node->modules();
  if (std::ranges::any_of(modules, &Module::has_replaced_nodes))
    co_return request_evaluation_of_all();
  for (const std::shared_ptr<Module>& inner : modules) {
    const auto hold = co_await inner->lock_.lock(AsyncLock::Mode::exclusive);
    if (!inner->unfinished_load_) continue;
    co_await inner->stop_replaced();
    co_await inner->start_new();
  }
}

bool Module::has_replaced_nodes() const {
  MutexLock lock(mutex_);
  if (std::ranges::any_of(replaced_, [](const Replaced& each) { return !each.ending.empty(); }))
    return true;
  const StructurePointer present = structure_;
  lock.unlock();
  return present != nullptr && std::ranges::any_of(present->members, [](const Member& member) {
           return std::ranges::any_of(member.node->modules(), &Module::has_replaced_nodes);
         });
}

Task<> Module::stop_replaced() {
  std::vector<Replaced> all;
  {
    const MutexLock lock(mutex_);
    all.swap(replaced_);
  }
  const StructurePointer present = structure();
  for (Replaced& replaced : all) {
    const std::vector<Member>& members = replaced.structure->members;
    // A later load may have switched a node on again.
    std::erase_if(replaced.ending,
                  [&](uint32_t index) { return !is_ending(*members[index].node, *present); });
    std::set<uint32_t> staying;
    for (uint32_t i = 0; i < members.size(); ++i)
      if (!members[i].node->modules().empty() && !is_ending(*members[i].node, *present))
        staying.insert(i);
    co_await stop_nodes(replaced.structure, std::move(replaced.ending), std::move(staying));
  }
}

Task<> Module::start_new() {
  const StructurePointer present = structure();
  for (const Member& member : present->members) {
    if (member.node->is_switched_off()) discard_if_ended(*member.node);
    for (const std::shared_ptr<Module>& inner : member.node->modules()) {
      const auto hold = co_await inner->lock_.lock(AsyncLock::Mode::exclusive);
      if (inner->unfinished_load_) co_await inner->start_new();
    }
  }
  start_nodes(*present);
  for (std::unique_ptr<net::KeptPorts>& ports : std::exchange(kept_ports_, {}))
    tasks_.spawn(keep_until_taken(std::move(ports), stop_.get_token()));
  unfinished_load_.reset();
  release_postponed(*present);
}

Task<> Module::stop_for_rebuilding(NodePointer node) {
  const auto hold = co_await lock_.lock(AsyncLock::Mode::exclusive);
  const StructurePointer present = structure();
  const uint32_t* const index = present->find(*node);
  if (index != nullptr) co_await stop_and_discard(present, {*index});
}

Task<> Module::stop_leaving_sources(const UpdateOrder* order) {
  co_await stop_and_discard(structure(), order->removed_sources);
  co_await stop_keeping_ports(order->rebuilt_sources);
  if (order->reroutes_exports && stop_outer_senders_) co_await stop_outer_senders_();
}

Task<> Module::stop_senders_of(StructurePointer next, NodePointer module) {
  const StructurePointer previous = structure();
  if (previous == nullptr || previous->find(*module) == nullptr) co_return;
  Senders senders = find_senders(*previous, *next, *module);
  users_of_swaps_.merge(senders.users);
  co_await stop_keeping_ports(std::move(senders.sources));
  if (senders.has_export && stop_outer_senders_) co_await stop_outer_senders_();
}

Task<> Module::stop_keeping_ports(std::vector<uint32_t> sources) {
  if (sources.empty()) co_return;
  kept_ports_.push_back(std::make_unique<net::KeptPorts>());
  co_await kept_ports_.back()->keep_closed_by(stop_pipelines(std::move(sources)));
}

// Only a module's pipelines are stopped, since data that its other nodes have fetched may not be
// available again.
Task<> Module::stop_pipelines(std::vector<uint32_t> indices) {
  const StructurePointer present = structure();
  sort_for_stopping(indices, present->graph.heights(present->order));
  std::vector<uint32_t> built_in;
  for (const uint32_t index : indices) {
    const auto modules = present->members[index].node->modules();
    if (modules.empty()) built_in.push_back(index);
    for (const std::shared_ptr<Module>& inner : modules) {
      co_await stop_and_discard(present, std::exchange(built_in, {}));
      const auto hold = co_await inner->lock_.lock(AsyncLock::Mode::exclusive);
      const StructurePointer inside = inner->structure();
      if (inside == nullptr) continue;
      std::vector<uint32_t> parts;
      for (uint32_t i = 0; i < inside->members.size(); ++i)
        if (const Node& node = *inside->members[i].node;
            has_source(node) || may_take_telemetry(node))
          parts.push_back(i);
      co_await inner->stop_replaced();
      co_await inner->stop_pipelines(parts);
      for (const uint32_t i : parts)
        inner->shut(*inside->members[i].node, "waiting for the new outputs of its module");
    }
  }
  co_await stop_and_discard(present, std::move(built_in));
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

// Starts the nodes that aren't running, dependencies first.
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
        // The module and node references are released first, as the waiting code expects to hold
        // the last.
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
Task<> Module::stop_nodes(StructurePointer structure, std::vector<uint32_t> indices,
                          std::set<uint32_t> staying) {
  indices.insert(indices.end(), staying.begin(), staying.end());
  if (indices.empty()) co_return;
  const auto heights = structure->graph.heights(structure->order);
  sort_for_stopping(indices, heights);
  const Duration limit = environment_.options.shutdown_deadline;
  const SteadyTime deadline =
      limit == Duration::zero() ? SteadyTime::max() : environment_.options.clock.steady() + limit;
  for (size_t begin = 0; begin < indices.size();) {
    size_t end = begin;
    std::vector<std::pair<NodePointer, std::shared_ptr<NodeTask>>> group;
    for (; end < indices.size() && heights[indices[end]] == heights[indices[begin]]; ++end) {
      const NodePointer& node = structure->members[indices[end]].node;
      if (staying.contains(indices[end])) {
        for (const std::shared_ptr<Module>& inner : node->modules()) {
          const auto hold = co_await inner->lock_.lock(AsyncLock::Mode::exclusive);
          co_await inner->stop_replaced();
        }
        continue;
      }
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
    co_await stop_replaced();
    if (const auto present = structure()) {
      std::vector<uint32_t> all(present->members.size());
      for (uint32_t i = 0; i < all.size(); ++i) all[i] = i;
      co_await stop_nodes(present, std::move(all));
    }
    unfinished_load_.reset();
  }
  // The tasks are joined after the lock is released, because some may be waiting for it.
  co_await tasks_.join();
}

}  // namespace alloy::runtime
