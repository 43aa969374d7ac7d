// Coroutines, stopping and waiting. All other files use Task and never mention the library behind
// it.
//
// The rules: A coroutine runs on a strand (Executor and TaskGroup see to that), so its own state
// needs no lock. It returns soon after its StopToken asks it to. Code that starts a coroutine waits
// for its end.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <stop_token>

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/strand.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "base/duration.h"
#include "base/error.h"
#include "base/mutex.h"

namespace alloy {

template <class T = void>
using Task = boost::asio::awaitable<T>;

using StopSource = std::stop_source;
using StopToken = std::stop_token;
using AnyExecutor = boost::asio::any_io_executor;

// The reason why a wait ended.
enum class Wake : unsigned char { elapsed, notified, stopped };

// Waits for a length of time or until asked to stop. Only from a coroutine on a strand.
Task<Wake> sleep_for(Duration duration, StopToken stop);

// Lets one thread wake a waiting coroutine on another; notifications are sticky and coalesce
// (one notify() before the wait is enough). One waiter at a time.
class Event {
 public:
  Event();
  ~Event();
  Event(const Event&) = delete;
  Event& operator=(const Event&) = delete;

  // Wakes the waiter, or the next one to come. From any thread.
  void notify();

  // Waits for a notification, for at most `timeout`.
  Task<Wake> wait(StopToken stop, Duration timeout = Duration::max());

 private:
  struct State;
  std::shared_ptr<State> state_;
};

// Starts tasks and waits for all of them.
class TaskGroup {
 public:
  // Decides whether each task gets its own strand or all share the given one.
  enum class Strands : unsigned char { one_each, shared };
  explicit TaskGroup(AnyExecutor executor, Strands strands = Strands::one_each);
  ~TaskGroup();  // Asserts that everything has been waited for.
  TaskGroup(const TaskGroup&) = delete;
  TaskGroup& operator=(const TaskGroup&) = delete;

  // Any thread may call this, also under a lock, because it returns before the task begins. A task
  // must not throw.
  void spawn(Task<> task);
  // The number of tasks that have not returned yet.
  size_t running() const;
  // Returns when no task is left. Tasks may still be spawned meanwhile; they are waited for too.
  Task<> join();

 private:
  struct State;
  std::shared_ptr<State> state_;
};

// Counts the operations in progress so that an object can close. enter() fails once closing began.
class Gate {
 public:
  // Holds the gate open while it lives.
  class Pass {
   public:
    Pass() = default;
    Pass(Pass&& other) noexcept : gate_(std::exchange(other.gate_, nullptr)) {}
    Pass& operator=(Pass&& other) noexcept;
    ~Pass();
    explicit operator bool() const { return gate_ != nullptr; }

   private:
    friend class Gate;
    explicit Pass(Gate* gate) : gate_(gate) {}
    Gate* gate_ = nullptr;
  };

  // Returns an empty Pass if the gate is closed or closing. Any thread may call it.
  Pass enter();
  // Makes further enter() calls fail, then waits until every Pass from enter() is destroyed.
  Task<> close();

 private:
  void leave();

  Mutex mutex_;
  size_t inside_ GUARDED_BY(mutex_) = 0;
  bool closed_ GUARDED_BY(mutex_) = false;
  Event emptied_;
};

}  // namespace alloy
