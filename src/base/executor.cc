#include "base/executor.h"

#include <future>
#include <pthread.h>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_future.hpp>

#include "base/mutex.h"
#include "base/strand.h"
#include "base/system/thread.h"
#include "base/system/thread_time.h"
#include "base/system/usable_cores.h"

namespace alloy {
namespace asio = boost::asio;

namespace {

// A call may block its thread for ever, for example on a network file system without its server.
// When all threads have been blocked for this long, another thread is added, up to a limit.
constexpr std::chrono::seconds timeout{1};
constexpr size_t blocking_threads_max = 64;
constexpr std::chrono::seconds end_timeout{10};
// Spare threads poll for work at an interval between these limits. The interval doubles while they
// find nothing, because polling is most of what an idle program does.
constexpr std::chrono::milliseconds look_interval_min{20};
constexpr std::chrono::milliseconds look_interval_max{160};
// A spare thread runs work for this long, and continues if it was busy for a quarter of the time.
constexpr std::chrono::milliseconds help_time{25};
constexpr auto help_worth_it = help_time / 4;

// Threads that work on one queue.
class Pool {
 public:
  // For each event, Asio wakes a second thread, which waits for the next event while the first one
  // works. That costs more than most events do. So all threads but the first can be spares, which
  // stay away from Asio as long as one thread keeps up.
  enum class Threads : unsigned char { all_work, with_spares };

  Pool(unsigned size, Threads kind, const char* name)
      : io_(static_cast<int>(size)),
        work_(io_.get_executor()),
        size_(size),
        kind_(kind),
        name_(name) {}

  asio::io_context& io() { return io_; }
  bool is_empty() const { return threads_.empty(); }
  void grow() { size_ = std::min(size_ + 1, std::max(size_, blocking_threads_max)); }

  // Starts the threads that are missing, as far as the system lets us.
  Result<> start() {
    while (threads_.size() < size_) {
      const bool is_spare = kind_ == Threads::with_spares && !threads_.empty();
      TRY(std::thread started, start_thread([this, is_spare] {
            while (is_spare && wait_for_next_look())
              if (io_.poll_one() > 0) help();
            io_.run();
            const MutexLock lock(mutex_);
            ++ended_;
            has_ended_.notify_one();
          }));
      pthread_setname_np(started.native_handle(), name_);
      threads_.push_back(std::move(started));
    }
    return {};
  }

  // Abandons the work that is left.
  void stop() {
    io_.stop();
    const MutexLock lock(mutex_);
    look_now_.notify_all();
  }

  // Joins the threads once they have no work left. Returns false if some are still busy after
  // `time_max`; the threads are then detached.
  bool join(std::chrono::seconds time_max) {
    work_.reset();
    MutexLock lock(mutex_);
    const auto deadline = std::chrono::steady_clock::now() + time_max;
    while (ended_ != threads_.size())
      if (!has_ended_.wait_until(mutex_, deadline)) break;
    const bool all_ended = ended_ == threads_.size();
    lock.unlock();
    for (std::thread& thread : threads_) all_ended ? thread.join() : thread.detach();
    return all_ended;
  }

 private:
  // The spare threads take turns, so that one of them polls for waiting work per interval. Returns
  // false if the pool has stopped.
  bool wait_for_next_look() {
    const SerialLock turn(turn_mutex_);
    const MutexLock lock(mutex_);
    // A spurious wakeup only causes an earlier poll.
    if (!io_.stopped())
      look_now_.wait_until(mutex_, std::chrono::steady_clock::now() + look_interval_);
    look_interval_ = std::min(2 * look_interval_, look_interval_max);
    return !io_.stopped();
  }

  // Wakes another spare thread, because there may be more work than this thread can do.
  void call_next_spare() {
    const MutexLock lock(mutex_);
    look_interval_ = look_interval_min;
    look_now_.notify_one();
  }

  void help() {
    Duration before;
    do {
      call_next_spare();
      before = cpu_time_of_thread();
      io_.run_for(help_time);
    } while (cpu_time_of_thread() - before >= help_worth_it);
    // Asio wakes no thread for deferred handlers, as it expects this thread to run them.
    asio::post(io_, [] {});
  }

  asio::io_context io_;
  asio::executor_work_guard<asio::io_context::executor_type> work_;
  size_t size_;
  const Threads kind_;
  const char* const name_;
  std::vector<std::thread> threads_;
  SerialMutex turn_mutex_;  // The thread that holds this mutex is the next to poll for work.
  Mutex mutex_;
  ConditionVariable look_now_;
  std::chrono::milliseconds look_interval_ GUARDED_BY(mutex_) = look_interval_min;
  ConditionVariable has_ended_;
  size_t ended_ GUARDED_BY(mutex_) = 0;
};

Task<> invoke(std::function<void()> call) {
  call();
  co_return;
}

}  // namespace

struct Executor::State {
  State(unsigned threads, unsigned blocking_threads)
      : pool(threads, Pool::Threads::with_spares, "pool"),
        blocking(blocking_threads, Pool::Threads::all_work, "blocking"),
        timer(pool.io()) {
    if (threads == 1) note_single_thread(pool.io());
  }

  // Tries again to start the threads of both pools that could not be started before.
  void start_missing() REQUIRES(mutex) {
    if (is_ending) return;
    if (const auto started = blocking.start(); started) (void)pool.start();
  }
  void watch() REQUIRES(mutex);

  Mutex mutex;  // Also guards the starting and growing of both pools.
  Pool pool;
  Pool blocking;
  bool is_ending GUARDED_BY(mutex) = false;  // The destructor is reading the thread lists.
  bool is_watched GUARDED_BY(mutex) = false;
  bool was_used GUARDED_BY(mutex) = false;  // The blocking pool was used since the last check.
  // The probe is an empty call. While it waits in the queue, all blocking threads are busy.
  bool is_probe_waiting GUARDED_BY(mutex) = false;
  asio::steady_timer timer GUARDED_BY(mutex);
};

// Checks periodically, while the blocking pool is in use, whether all of its threads are stuck.
void Executor::State::watch() {
  is_watched = true;
  timer.expires_after(timeout);
  timer.async_wait([this](boost::system::error_code error) {
    const MutexLock lock(mutex);
    is_watched = false;
    if (error || (!is_probe_waiting && !std::exchange(was_used, false))) return;
    if (is_probe_waiting) {
      blocking.grow();
      start_missing();
    } else {
      is_probe_waiting = true;
      asio::post(blocking.io(), [this] {
        const MutexLock probe_lock(mutex);
        is_probe_waiting = false;
      });
    }
    watch();
  });
}

Result<std::unique_ptr<Executor>> Executor::create(unsigned threads, unsigned blocking_threads) {
  if (threads == 0) threads = usable_cores();
  std::unique_ptr<Executor> executor;
  try {
    executor.reset(new Executor(std::make_unique<State>(threads, blocking_threads)));
  } catch (const std::system_error& error) {  // Asio could not get a file descriptor.
    return fail(error.what());
  }
  const Result<> started = executor->state_->pool.start();
  if (executor->state_->pool.is_empty()) return std::unexpected(started.error());
  return executor;
}

Executor::Executor(std::unique_ptr<State> state) : state_(std::move(state)) {}

Executor::Executor(unsigned threads, unsigned blocking_threads) {
  auto created = create(threads, blocking_threads);
  ASSERT(created);
  state_ = std::move((*created)->state_);
}

Executor::~Executor() {
  if (!state_) return;
  {
    const MutexLock lock(state_->mutex);
    state_->is_ending = true;
  }
  state_->pool.stop();
  const bool is_idle = state_->pool.join(std::chrono::hours(1));
  // The end of the program does not wait for a file system that doesn't answer.
  if (!state_->blocking.join(end_timeout) || !is_idle) (void)state_.release();
}

AnyExecutor Executor::any() const { return state_->pool.io().get_executor(); }

AnyExecutor Executor::strand() const { return strand_on(any()); }

AnyExecutor Executor::blocking() {
  const MutexLock lock(state_->mutex);
  state_->start_missing();
  if (state_->blocking.is_empty()) return any();
  state_->was_used = true;
  if (!state_->is_watched) state_->watch();
  return state_->blocking.io().get_executor();
}

void Executor::run(Task<> task) {
  asio::co_spawn(strand(), std::move(task), asio::use_future).get();
}

Task<> run_elsewhere(AnyExecutor blocking, std::function<void()> call) {
  return asio::co_spawn(blocking, invoke(std::move(call)), asio::use_awaitable);
}

}  // namespace alloy
