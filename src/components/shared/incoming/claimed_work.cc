#include "components/shared/incoming/claimed_work.h"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/this_coro.hpp>
#include <fmt/format.h>

#include "base/memory/memory_claim.h"

namespace alloy::incoming {
namespace {

namespace asio = boost::asio;

// A claim is thread-local, and a coroutine shares its thread with others. This executor runs each
// step of one coroutine, from one wait to the next, in the scope of its claim.
struct ClaimingExecutor {
  AnyExecutor strand;
  std::shared_ptr<MemoryClaim> claim;

  template <class Step>
  void execute(Step step) const {
    strand.execute([claim = claim, step = std::move(step)]() mutable {
      const MemoryClaim::Scope scope(claim.get());
      step();
    });
  }
  template <class Property>
  auto query(Property property) const -> decltype(asio::query(strand, property)) {
    return asio::query(strand, property);
  }
  ClaimingExecutor require(asio::execution::blocking_t::never_t never) const {
    return {asio::require(strand, never), claim};
  }
  template <class Property>
    requires asio::can_prefer_v<const AnyExecutor&, Property>
  ClaimingExecutor prefer(Property property) const {
    return {asio::prefer(strand, property), claim};
  }
  bool operator==(const ClaimingExecutor&) const noexcept = default;
};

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
  const AnyExecutor claiming = ClaimingExecutor{co_await asio::this_coro::executor, claim};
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
