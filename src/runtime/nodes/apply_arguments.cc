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
  std::optional<Event> ended;  // It is only made for a component that waits.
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

uint64_t component_ceiling_bytes(const Environment& environment) {
  const uint64_t now = recent_resident_bytes();
  const uint64_t limit = program_memory_limit();
  // A real load gets what it got in earlier releases. A trial or a change that goes far beyond the
  // memory limit would only end a program that works.
  const bool is_real_load =
      environment.load_budget.is_loading() && environment.preparation == nullptr;
  const uint64_t growth_max = is_real_load || limit == 0
                                  ? load_bytes_base
                                  : std::clamp(2 * limit, change_bytes_min, load_bytes_base);
  const uint64_t before = environment.load_budget.resident_bytes_before(now);
  const uint64_t end =
      std::min(2 * now + update_bytes_base, std::max(2 * before + growth_max, limit));
  return end - std::min(end, now);
}

Error component_ceiling_error() {
  return Error(
      "it takes more than 1 GiB of memory, or the load more than 3 GiB, plus as much as the "
      "program had before; under a memory limit, a plan or a change gets less, and a higher "
      "GOMEMLIMIT allows a larger load");
}

Task<Result<>> apply_arguments(Component* component, std::shared_ptr<const void> arguments,
                               uint64_t ceiling_bytes, StopToken stop, AnyExecutor strand) {
  if (ceiling_bytes == 0) co_return std::unexpected(component_ceiling_error());
  const AnyExecutor own = co_await boost::asio::this_coro::executor;
  const auto application = std::make_shared<Application>();
  {
    // On a strand that the caller is in, a coroutine runs during this call until it first waits.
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
