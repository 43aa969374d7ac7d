#include "components/shared/incoming/claimed_work.h"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/this_coro.hpp>
#include <fmt/format.h>

#include "base/memory/memory_claim.h"
#include "base/scoped_executor.h"

namespace alloy::incoming {
namespace {

namespace asio = boost::asio;

Task<> run_until_interrupted(Task<> work) {
  try {
    co_await std::move(work);
  } catch (const MemoryClaim::Interrupted&) {  // NOLINT: the claim has the verdict.
  }
  MemoryClaim::forbid_interruption();
}

}  // namespace

Task<Result<>> run_claimed(Admission* admission, Task<> work, uint64_t arrived_bytes) {
  const MemoryClaim::Process& process = MemoryClaim::this_process();
  if (process.limit_bytes == 0) {
    co_await std::move(work);
    co_return Result<>();
  }
  const auto claim = std::make_shared<MemoryClaim>(process, arrived_bytes);
  const AnyExecutor claiming =
      ScopedExecutor<MemoryClaim>{co_await asio::this_coro::executor, claim};
  std::exception_ptr thrown;
  try {
    co_await asio::co_spawn(claiming, run_until_interrupted(std::move(work)), asio::use_awaitable);
  } catch (...) {
    thrown = std::current_exception();
  }
  const MemoryClaim::Verdict verdict = claim->finish();
  if (thrown) std::rethrow_exception(thrown);
  if (verdict == MemoryClaim::Verdict::granted) co_return Result<>();
  if (verdict == MemoryClaim::Verdict::no_room_now) {
    admission->note_refusal("memory");
    co_return fail("short of memory, try again later");
  }
  admission->note_refusal("too_large");
  co_return fail(fmt::format("the request is too large to process within the program's memory "
                             "limit of {} MiB; send fewer items at a time",
                             process.limit_bytes >> 20),
                 ErrorKind::full);
}

}  // namespace alloy::incoming
