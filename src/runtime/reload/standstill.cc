#include "runtime/reload/standstill.h"

#include <algorithm>
#include <functional>

#include <boost/asio/dispatch.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>

#include "base/contains.h"
#include "signals/logs_receiver.h"
#include "signals/metrics_receiver.h"
#include "signals/otlp/consumer.h"
#include "signals/profiles_receiver.h"

namespace alloy::runtime {
namespace {

constexpr int standstill_attempts_max = 50;
// The number of strands is limited, because entering each one takes room on the stack.
constexpr size_t standstill_strands_max = 500;
// Threads paused for a joint update read no sockets, so a longer pause would lose datagrams.
constexpr Duration standstill_time_max = 200ms;

using DoorPointer = std::shared_ptr<ReceiverDoor>;

struct StandstillPlan {
  AnyExecutor strand_of_load;
  std::vector<AnyExecutor> strands;
  std::vector<DoorPointer> doors;
  std::move_only_function<void()> resume_load;
  Logger logger;
  HandoverGate::Closure closure = nullptr;
  SteadyTime deadline = {};
  bool has_begun = false;
  bool has_ended = false;  // The load has updated all nodes.
};
using StandstillPlanPointer = std::shared_ptr<StandstillPlan>;

thread_local const StandstillPlan* entering_plan = nullptr;
thread_local StandstillPlan* standing_plan = nullptr;

template <class Batch>
void add_door(const Capsule& capsule, std::vector<DoorPointer>& doors) {
  const auto* const handle = dynamic_cast<const Handle<Receiver<Batch>>*>(&capsule);
  ReceiverDoor* const door = handle != nullptr ? handle->target()->door() : nullptr;
  if (door != nullptr) doors.emplace_back(handle->target(), door);
}

void add_doors(const Node& node, std::vector<DoorPointer>& doors) {
  const std::optional<Value> exports = node.value();
  if (!exports || !exports->is_object()) return;
  for (const Object::Member& member : exports->as_object()->members()) {
    if (!member.value.is_capsule()) continue;
    const Capsule& capsule = *member.value.as_capsule();
    add_door<LogBatch>(capsule, doors);
    add_door<MetricBatch>(capsule, doors);
    add_door<otlp::Batch>(capsule, doors);
    add_door<ProfileBatch>(capsule, doors);
  }
}

void warn_of_mix(const StandstillPlan& plan) {
  plan.logger.warn(
      "a chain of components could not be changed in one step, so some data may pass both former "
      "and new settings");
}

// An idle strand runs a dispatched function at once, so this thread enters the strands one inside
// the other. A busy strand runs it later, after the thread has left the others, and the attempt has
// then failed.
void enter_strands(const StandstillPlanPointer& plan, size_t entered) {
  if (entering_plan != plan.get()) {
    boost::asio::post(plan->strand_of_load, std::exchange(plan->resume_load, nullptr));
  } else if (entered < plan->strands.size()) {
    boost::asio::dispatch(plan->strands[entered],
                          [plan, entered] { enter_strands(plan, entered + 1); });
  } else {
    plan->deadline = std::chrono::steady_clock::now() + standstill_time_max;
    bool is_whole = true;
    for (const DoorPointer& door : plan->doors) is_whole &= door->hold(plan->deadline);
    plan->has_begun = true;
    standing_plan = plan.get();
    std::exchange(plan->resume_load, nullptr)();  // Returns when the load's coroutine suspends.
    standing_plan = nullptr;
    for (const DoorPointer& door : plan->doors) is_whole &= door->release();
    if (!is_whole || !plan->has_ended) warn_of_mix(*plan);
  }
}

Task<> attempt_standstill(const StandstillPlanPointer& plan) {
  return boost::asio::async_initiate<const boost::asio::use_awaitable_t<>&, void()>(
      [](auto resume, const StandstillPlanPointer& attempted) {
        attempted->resume_load = std::move(resume);
        boost::asio::post(attempted->strand_of_load, [attempted] {
          entering_plan = attempted.get();
          enter_strands(attempted, 0);
          entering_plan = nullptr;
        });
      },
      boost::asio::use_awaitable, plan);
}

}  // namespace

Task<> begin_standstill(const Standstill* standstill, HandoverGate* gate, Logger logger) {
  const auto plan = std::make_shared<StandstillPlan>(
      StandstillPlan{.logger = logger.with({{"node", standstill->changing.back()->id()}})});
  if (gate != nullptr) plan->closure = co_await gate->close();
  plan->strand_of_load = co_await boost::asio::this_coro::executor;
  for (const NodePointer& node : standstill->changing) plan->strands.push_back(node->strand());
  // The strands of upstream components are entered too, because their run() may forward data while
  // holding a lock that the update of a downstream component needs.
  for (const NodePointer& node : standstill->in_front) {
    if (!contains(standstill->changing, node)) plan->strands.push_back(node->strand());
    add_doors(*node, plan->doors);
  }
  int attempts_left = plan->strands.size() > standstill_strands_max ? 0 : standstill_attempts_max;
  while (!plan->has_begun && attempts_left-- > 0) co_await attempt_standstill(plan);
  if (!plan->has_begun) warn_of_mix(*plan);
}

Task<> end_standstill() {
  if (standing_plan != nullptr) standing_plan->has_ended = true;
  const AnyExecutor strand = co_await boost::asio::this_coro::executor;
  co_await boost::asio::post(strand, boost::asio::use_awaitable);
}

// A coroutine may resume on another thread, so inlining must not let a caller cache the address of
// the thread-local variable.
[[gnu::noinline]] bool is_in_standstill() { return standing_plan != nullptr; }

[[gnu::noinline]] bool is_standstill_overdue() {
  return standing_plan != nullptr && std::chrono::steady_clock::now() >= standing_plan->deadline;
}

[[gnu::noinline]] bool is_in_standstill(const AnyExecutor& strand) {
  return standing_plan != nullptr && contains(standing_plan->strands, strand);
}

}  // namespace alloy::runtime
