#include "runtime/nodes/apply_arguments.h"

#include <algorithm>
#include <optional>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/this_coro.hpp>

#include "base/memory/memory_ceiling.h"
#include "base/memory/memory_limit.h"
#include "runtime/reload/preparation.h"

namespace alloy::runtime {
namespace {

constexpr uint64_t update_bytes_base = uint64_t{1} << 30;

struct Application {
  std::optional<Result<>> result;
  Event ended;
};

// Asking the system for each of many small components would slow a load down.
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
  application->ended.notify();
}

}  // namespace

uint64_t component_ceiling_bytes(const Preparation* preparation) {
  const uint64_t now = recent_resident_bytes();
  const bool is_plan = preparation != nullptr && preparation->committing == nullptr;
  const uint64_t end = 2 * (is_plan ? preparation->resident_bytes_before : now) + update_bytes_base;
  return end - std::min(end, now);
}

Error component_ceiling_error() {
  return Error("it takes more than 1 GiB of memory, plus as much as the program had before");
}

Task<Result<>> apply_arguments(Component* component, std::shared_ptr<const void> arguments,
                               uint64_t ceiling_bytes) {
  if (ceiling_bytes == 0) co_return std::unexpected(component_ceiling_error());
  const AnyExecutor strand = co_await boost::asio::this_coro::executor;
  const auto application = std::make_shared<Application>();
  {
    // On the caller's own strand, a coroutine runs during this call until it first waits.
    const MemoryCeiling ceiling(ceiling_bytes);
    boost::asio::co_spawn(strand, apply_into(component, std::move(arguments), application),
                          boost::asio::detached);
  }
  if (!application->result) co_await application->ended.wait({});
  co_return *std::move(application->result);
}

}  // namespace alloy::runtime
