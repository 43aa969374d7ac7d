#include "base/executor.h"

#include <future>
#include <latch>

#include <boost/asio/defer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <doctest/doctest.h>

#include "base/system/thread_shortage.h"

namespace alloy {
namespace {

Task<> call(AnyExecutor where, std::thread::id* ran_on) {
  *ran_on = co_await run_blocking(std::move(where), [] { return std::this_thread::get_id(); });
}

std::thread::id thread_of(Executor& executor, const AnyExecutor& where) {
  std::thread::id id;
  executor.run(call(where, &id));
  return id;
}

TEST_CASE("without a single thread there is a reason and no executor") {
  const ThreadShortage shortage;
  const auto executor = Executor::create(2);
  REQUIRE(!executor);
  CHECK(executor.error().message() == "starting a thread: resource temporarily unavailable");
}

TEST_CASE("spare threads come one after the other while the others are held") {
  constexpr unsigned threads = 5;
  Executor executor(threads);
  // After these pauses, the spare threads are still working, about to stop, and stopped.
  for (const Duration pause : {0ms, 25ms, 100ms}) {
    std::this_thread::sleep_for(pause);
    const auto all_there = std::make_shared<std::latch>(threads + 1);
    const auto come = std::make_shared<std::atomic<unsigned>>(0);
    for (unsigned i = 0; i < threads; ++i) {
      boost::asio::post(executor.any(), [all_there, come] {
        ++*come;
        all_there->arrive_and_wait();
      });
    }
    all_there->arrive_and_wait();
    CHECK(*come == threads);
  }
}

TEST_CASE("what a spare thread defers with its last handler is done by another") {
  std::latch has_begun(1);
  std::promise<void> deferred;
  Executor executor(2);
  boost::asio::post(executor.any(), [&] { has_begun.wait(); });
  boost::asio::post(executor.any(), [&] {
    has_begun.count_down();
    std::this_thread::sleep_for(100ms);  // The spare's help time ends; the first thread is idle.
    boost::asio::defer(executor.any(), [&] { deferred.set_value(); });
  });
  CHECK(deferred.get_future().wait_for(1min) == std::future_status::ready);
}

TEST_CASE("a timer goes off although the thread that waited for it is held") {
  std::latch has_slept(1);
  Executor executor(2);
  boost::asio::post(executor.any(), [&has_slept] { has_slept.wait(); });
  struct Sleep {
    static Task<> run(Wake* wake) { *wake = co_await sleep_for(60ms, {}); }
  };
  Wake wake = Wake::stopped;
  executor.run(Sleep::run(&wake));
  has_slept.count_down();
  CHECK(wake == Wake::elapsed);
}

TEST_CASE("a timer goes off although there is always a handler to run") {
  std::atomic<bool> has_slept = false;
  Executor executor(1);
  struct Tasks {
    static Task<> spin(const std::atomic<bool>* until) {
      while (!*until) co_await boost::asio::post(boost::asio::use_awaitable);
    }
    static Task<> sleep(Wake* wake) { *wake = co_await sleep_for(1ms, {}); }
  };
  std::thread spinner([&] { executor.run(Tasks::spin(&has_slept)); });
  Wake wake = Wake::stopped;
  executor.run(Tasks::sleep(&wake));
  has_slept = true;
  spinner.join();
  CHECK(wake == Wake::elapsed);
}

TEST_CASE("blocking calls run on the pool until there are threads for them") {
  Executor executor(1, 1);
  const std::thread::id pool = thread_of(executor, executor.any());
  {
    const ThreadShortage shortage;
    CHECK(thread_of(executor, executor.blocking()) == pool);
  }
  const std::thread::id blocking = thread_of(executor, executor.blocking());
  CHECK(blocking != pool);
  CHECK(thread_of(executor, executor.blocking()) == blocking);
}

TEST_CASE("no thread is started while the executor ends") {
  std::latch has_begun(1);
  bool has_no_blocking_threads = false;
  {
    Executor executor(1, 1);
    boost::asio::post(executor.any(), [&] {
      const AnyExecutor pool = executor.any();
      has_begun.count_down();
      while (!pool.target<boost::asio::io_context::executor_type>()->context().stopped())
        std::this_thread::yield();
      has_no_blocking_threads = executor.blocking() == pool;
    });
    has_begun.wait();
  }
  CHECK(has_no_blocking_threads);
}

TEST_CASE("a call that gets no thread of its own fails") {
  Executor executor(1, 1);
  struct Call {
    static Task<> run(Result<int>* result) {
      *result = co_await run_on_own_thread([] { return Result<int>(7); });
    }
  };
  Result<int> result = 0;
  {
    const ThreadShortage shortage;
    executor.run(Call::run(&result));
  }
  REQUIRE(!result);
  CHECK(result.error().message() == "starting a thread: resource temporarily unavailable");
  executor.run(Call::run(&result));
  CHECK(result == 7);
}

TEST_CASE("calls that never return do not hold up the others") {
  Executor executor(1, 2);
  std::latch release(1);
  TaskGroup stuck(executor.any());
  struct Wait {
    static Task<> run(AnyExecutor where, std::latch* until) {
      co_await run_blocking(std::move(where), [until] { until->wait(); });
    }
  };
  for (int i = 0; i < 5; ++i) stuck.spawn(Wait::run(executor.blocking(), &release));
  CHECK(thread_of(executor, executor.blocking()) != std::thread::id());
  release.count_down();
  executor.run(stuck.join());
}

}  // namespace
}  // namespace alloy
