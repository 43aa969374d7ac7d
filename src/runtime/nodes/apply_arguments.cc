#include "runtime/nodes/apply_arguments.h"

#include <algorithm>
#include <optional>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/this_coro.hpp>

#include "base/memory/memory_ceiling.h"
#include "base/memory/memory_limit.h"

namespace alloy::runtime {
namespace {

constexpr uint64_t update_bytes_base = uint64_t{1} << 30;

struct Application {
  std::optional<Result<>> result;
  Event ended;
};

Error too_much_memory() {
  return Error("it takes more than 1 GiB of memory, plus as much as the program had before");
}

Task<> apply_into(Component* component, std::shared_ptr<const void> arguments,
                  std::shared_ptr<Application> application) {
  try {
    application->result = co_await component->apply(std::move(arguments));
  } catch (const MemoryCeiling::Reached&) {
    application->result = std::unexpected(too_much_memory());
  } catch (const std::exception& thrown) {
    application->result = fail(thrown.what());
  }
  application->ended.notify();
}

}  // namespace

Task<Result<>> apply_arguments(Component* component, std::shared_ptr<const void> arguments,
                               uint64_t resident_bytes_before) {
  const uint64_t end = 2 * resident_bytes_before + update_bytes_base;
  const uint64_t room = end - std::min(end, resident_bytes());
  if (room == 0) co_return std::unexpected(too_much_memory());
  const AnyExecutor strand = co_await boost::asio::this_coro::executor;
  const auto application = std::make_shared<Application>();
  {
    // On the caller's own strand, a coroutine runs during this call until it first waits.
    const MemoryCeiling ceiling(room);
    boost::asio::co_spawn(strand, apply_into(component, std::move(arguments), application),
                          boost::asio::detached);
  }
  if (!application->result) co_await application->ended.wait({});
  co_return *std::move(application->result);
}

}  // namespace alloy::runtime
