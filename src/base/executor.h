// The fixed pool of threads that all coroutines run on, and a small one for calls that block.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include <boost/asio/co_spawn.hpp>

#include "base/system/thread.h"
#include "base/task.h"

namespace alloy {

class Executor {
 public:
  // Starts `threads` threads (0 means one per core), or as many as the system allows; fails if that
  // is none. `blocking_threads` run the blocking calls. They are started when first needed, and
  // more are added when all of them are busy for a second.
  static Result<std::unique_ptr<Executor>> create(unsigned threads = 0,
                                                  unsigned blocking_threads = 4);
  // This constructor is for tests. It aborts where create() would return an error.
  explicit Executor(unsigned threads = 0, unsigned blocking_threads = 4);
  // Stops at once and joins the threads; running tasks are abandoned, and so are blocking calls
  // that take longer than some seconds.
  ~Executor();
  Executor(const Executor&) = delete;
  Executor& operator=(const Executor&) = delete;

  AnyExecutor any() const;
  // Returns a new strand, which never runs two handlers concurrently.
  AnyExecutor strand() const;
  // The pool for calls that block (files of unknown speed, name lookups, git). Returns the main
  // pool while no thread can be started for the blocking pool.
  AnyExecutor blocking();

  // Runs a task on the pool and waits for it from outside (main, tests).
  void run(Task<> task);

 private:
  struct State;
  explicit Executor(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

// Runs `call` on `blocking` and resumes on the caller's strand. Everything that `call` refers to
// must live until then.
Task<> run_elsewhere(AnyExecutor blocking, std::function<void()> call);

// Runs `call` on `blocking` and gives its result back on the caller's strand. The call is destroyed
// on `blocking` too, because its destructor may close files.
template <class F, class T = std::invoke_result_t<F>>
Task<T> run_blocking(AnyExecutor blocking, F call) {
  if constexpr (std::is_void_v<T>) {
    co_await run_elsewhere(std::move(blocking), [&call] {
      F moved = std::move(call);
      moved();
    });
  } else {
    std::optional<T> result;
    co_await run_elsewhere(std::move(blocking), [&call, &result] {
      F moved = std::move(call);
      result.emplace(moved());
    });
    co_return *std::move(result);
  }
}

// Runs `call` on a thread of its own and gives its result back on the caller's strand: for
// libraries that only know blocking calls, and may wait so long that they would hold up all others
// of the blocking pool. The call has to end by itself: nothing can end it from outside. It returns
// a Result, since the system may have no thread left.
template <class F, class T = std::invoke_result_t<F>>
Task<T> run_on_own_thread(F call) {
  Event done;
  std::optional<T> result;
  // The thread is joined before `done` and `result` are destroyed.
  auto thread = start_thread([&] {
    result.emplace(call());
    done.notify();
  });
  if (!thread) co_return std::unexpected(std::move(thread).error());
  // The thread is also joined if the program ends while this coroutine is suspended.
  const auto join = [](std::thread* each) { each->join(); };
  const std::unique_ptr<std::thread, decltype(join)> joined(&*thread, join);
  co_await done.wait({});
  co_return *std::move(result);
}

}  // namespace alloy
