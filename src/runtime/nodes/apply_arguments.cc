#include "runtime/nodes/apply_arguments.h"

#include <algorithm>
#include <optional>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>

#include "base/memory/memory_ceiling.h"
#include "base/memory/memory_limit.h"
#include "runtime/environment.h"
#include "runtime/reload/standstill.h"
#include "text/patterns/compile_pattern.h"

namespace alloy::runtime {
namespace {

constexpr uint64_t update_bytes_base = uint64_t{1} << 30;
constexpr uint64_t load_bytes_base = uint64_t{3} << 30;
constexpr uint64_t change_bytes_min = uint64_t{512} << 20;

struct Application {
  std::optional<Result<>> result;
  std::optional<Event> ended;  // Only created if the component suspends.
};

// The value is cached for 2 ms, because a system call per component would slow a load down.
uint64_t recent_resident_bytes() {
  thread_local SteadyTime stale_at;
  thread_local uint64_t bytes = 0;
  if (const SteadyTime now = real_clock().steady(); now >= stale_at) {
    bytes = resident_bytes();
    stale_at = now + 2ms;
  }
  return bytes;
}

// A trial or a change that goes far beyond the memory limit would end a program that works.
uint64_t end_beside_running_program(uint64_t bytes_before) {
  static const uint64_t group_bytes = cgroup_memory_limit("").value_or(UINT64_MAX);
  // The resident memory has pages of files that the container isn't charged for.
  constexpr uint64_t growth_min = 32 << 20;
  const uint64_t fatal_bytes = std::max(group_bytes, bytes_before + growth_min);
  const uint64_t limit = program_memory_limit();
  if (limit == 0) return fatal_bytes;
  return std::min(2 * bytes_before + std::max(2 * limit, change_bytes_min), fatal_bytes);
}

Task<> apply_into(Component* component, std::shared_ptr<const void> arguments,
                  std::shared_ptr<Application> application) {
  try {
    application->result = co_await component->apply(std::move(arguments));
  } catch (const MemoryCeiling::Reached&) {
    application->result = std::unexpected(component_ceiling_error());
  } catch (const std::exception& thrown) {
    application->result = fail(thrown.what());
  }
  if (application->ended) application->ended->notify();
}

}  // namespace

uint64_t component_ceiling_bytes(const Environment& environment, Building building) {
  const uint64_t now = recent_resident_bytes();
  uint64_t end = 2 * now + update_bytes_base;
  const bool is_loading = environment.load_budget.is_loading();
  if (is_loading || building == Building::new_node) {
    const uint64_t before = environment.load_budget.resident_bytes_before(now);
    end = std::min(end, std::max(2 * before + load_bytes_base, program_memory_limit()));
    if (!is_loading || environment.preparation != nullptr)
      end = std::min(end, end_beside_running_program(before));
  }
  return end - std::min(end, now);
}

Error component_ceiling_error() {
  return Error(
      "it takes more than 1 GiB of memory, or the load more than 3 GiB, plus as much as the "
      "program had before; under a memory limit, a plan or a change gets less, and a higher "
      "GOMEMLIMIT or limit of the container allows a larger load");
}

Task<Result<>> apply_arguments(Component* component, std::shared_ptr<const void> arguments,
                               uint64_t ceiling_bytes, StopToken stop, AnyExecutor strand) {
  if (ceiling_bytes == 0) co_return std::unexpected(component_ceiling_error());
  const AnyExecutor own = co_await boost::asio::this_coro::executor;
  const auto application = std::make_shared<Application>();
  {
    // If the caller is on the strand, the coroutine runs under this memory limit until it first
    // waits.
    const MemoryCeiling ceiling(ceiling_bytes);
    const CompilationStop compilation_stop(std::move(stop));
    boost::asio::co_spawn(strand ? strand : own,
                          apply_into(component, std::move(arguments), application),
                          boost::asio::detached);
  }
  if (!application->result) co_await application->ended.emplace().wait({});
  // The frames of co_spawn() stay in the strand's queue until the load waits. Thousands of them
  // would scatter the heap, which also slows down every later reload.
  constexpr unsigned queued_max = 16;
  thread_local unsigned applied = 0;
  if (is_in_standstill() ? is_standstill_overdue() : ++applied % queued_max == 0)
    co_await boost::asio::post(own, boost::asio::use_awaitable);
  co_return *std::move(application->result);
}

}  // namespace alloy::runtime
