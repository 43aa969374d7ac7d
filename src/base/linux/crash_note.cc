#include "base/linux/crash_note.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <csignal>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <boost/asio/execution.hpp>
#include <fmt/format.h>

namespace alloy {
namespace {

constexpr int tick_signal = SIGVTALRM;
// Both durations are CPU time of the thread, so a busy or frozen machine doesn't affect them.
constexpr Duration tick_interval = 2ms;
constexpr Duration step_time_max = 10s;
constexpr size_t signal_stack_bytes = 64 << 10;
constexpr size_t notes_max = 1024;

// This function is async-signal-safe.
uint64_t resident_bytes_now() {
  std::array<char, 128> text = {};
  const int file = ::open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
  if (file < 0) return 0;
  const ssize_t size = ::read(file, text.data(), text.size() - 1);
  ::close(file);
  uint64_t pages = 0;
  const size_t second = std::string_view(text.data()).find(' ') + 1;
  if (size > 0) std::from_chars(text.data() + second, text.data() + size, pages);
  return pages * static_cast<uint64_t>(::getpagesize());
}

// Gives a thread its timer, and a stack on which a handler can run when the usual one is full.
class WatchedThread {
 public:
  WatchedThread() {
    sigevent event = {};
    event.sigev_notify = SIGEV_THREAD_ID;
    event.sigev_signo = tick_signal;
    event._sigev_un._tid = static_cast<pid_t>(::syscall(SYS_gettid));
    // Raw system calls are used because an old glibc has the timer functions in another library.
    ::syscall(SYS_timer_create, CLOCK_THREAD_CPUTIME_ID, &event, &timer_);
    if (::sigaltstack(nullptr, &former_) != 0 || (former_.ss_flags & SS_DISABLE) == 0) return;
    stack_ = std::make_unique_for_overwrite<char[]>(signal_stack_bytes);
    const stack_t own{.ss_sp = stack_.get(), .ss_flags = 0, .ss_size = signal_stack_bytes};
    ::sigaltstack(&own, nullptr);
  }
  ~WatchedThread() {
    ::syscall(SYS_timer_delete, timer_);
    if (stack_) ::sigaltstack(&former_, nullptr);
  }
  WatchedThread(const WatchedThread&) = delete;
  WatchedThread& operator=(const WatchedThread&) = delete;

  static void tick_every(Duration interval) {
    thread_local const WatchedThread thread;
    const itimerspec times = {{0, interval.count()}, {0, interval.count()}};
    ::syscall(SYS_timer_settime, thread.timer_, 0, &times, nullptr);
  }

 private:
  int timer_ = -1;
  stack_t former_ = {};
  std::unique_ptr<char[]> stack_;
};

struct WatchingExecutor {
  std::weak_ptr<const CrashNote> note;  // A connection may keep the executor for later work.
  AnyExecutor inner;

  bool operator==(const WatchingExecutor& other) const noexcept { return inner == other.inner; }
  boost::asio::execution_context& query(boost::asio::execution::context_t context) const noexcept {
    return boost::asio::query(inner, context);
  }
  WatchingExecutor require(boost::asio::execution::blocking_t::never_t never) const {
    return {note, boost::asio::require(inner, never)};
  }
  template <class Function>
  void execute(Function function) const {
    inner.execute([weak = note, step = std::move(function)]() mutable {
      const auto known = weak.lock();
      known ? known->watch(std::ref(step)) : step();
    });
  }
};

}  // namespace

// Signal handlers take no context, so they find theirs in static members.
class CrashNote::Step {
 public:
  using Notes = std::vector<std::shared_ptr<const CrashNote>>;

  explicit Step(const CrashNote& note) : own_{note.shared_from_this()} {
    current = this;
    WatchedThread::tick_every(tick_interval);
  }
  ~Step() {
    WatchedThread::tick_every(0s);
    current = nullptr;
    take_back();
  }
  Step(const Step&) = delete;
  Step& operator=(const Step&) = delete;

  static inline thread_local std::atomic<Step*> current = nullptr;

  const Notes& notes() const { return *blamed_; }
  // Work that is still runaway is recorded again at the next timer tick.
  void blame_on(const Notes& notes, std::move_only_function<void()>& work) {
    const Notes* const outer = blamed_.exchange(&notes);
    take_back();
    const auto leave = [&](Step*) {
      blamed_ = outer;
      take_back();
    };
    const std::unique_ptr<Step, decltype(leave)> at_end(this, leave);
    work();
  }

  // A library may have replaced the handlers since the last call.
  static void install_handlers() {
    static SerialMutex installing;
    const SerialLock lock(installing);
    struct sigaction action = {};
    if (::sigaction(SIGABRT, nullptr, &action) == 0 && action.sa_sigaction == on_crash) return;
    action.sa_flags = SA_SIGINFO | SA_RESTART | SA_ONSTACK;
    sigfillset(&action.sa_mask);
    for (const int number : {tick_signal, SIGSEGV, SIGBUS, SIGABRT, SIGILL, SIGFPE, SIGTRAP}) {
      action.sa_sigaction = number == tick_signal ? on_tick : on_crash;
      struct sigaction former = {};
      ::sigaction(number, &action, &former);
      if (former.sa_sigaction != on_crash) former_actions[number] = former;
    }
  }

 private:
  static void on_crash(int number, siginfo_t* info, void*) {
    const bool is_sent = info->si_code <= 0;
    if (Step* const step = current; step != nullptr && (!is_sent || info->si_pid == ::getpid()))
      step->blame();
    ::sigaction(number, &former_actions[number], nullptr);
    // A faulting instruction runs again after the handler, so only other signals are raised again.
    if (is_sent || number == SIGTRAP) (void)std::raise(number);
  }
  static void on_tick(int, siginfo_t* info, void*) {
    Step* const step = current;
    if (step == nullptr) return;
    const int saved = errno;
    const uint64_t resident = resident_bytes_now();
    if (step->first_resident_ == 0) step->first_resident_ = resident;
    step->time_ += tick_interval * (1 + info->si_overrun);
    if (resident > step->first_resident_ + step->own_.front()->growth_bytes_max_ ||
        step->time_ > step_time_max)
      step->blame();
    errno = saved;
  }
  void blame() {
    if (noted_ != nullptr) return;
    noted_ = blamed_.load();
    for (const auto& note : *noted_) note->store(note->crashes_ + note->weight_);
  }
  void take_back() {
    if (noted_ == nullptr) return;
    for (const auto& note : *noted_) note->store(note->crashes_);
    noted_ = nullptr;
  }

  static inline std::array<struct sigaction, NSIG> former_actions = {};
  const Notes own_;
  std::atomic<const Notes*> blamed_ = &own_;
  uint64_t first_resident_ = 0;
  Duration time_ = 0s;
  std::atomic<const Notes*> noted_ = nullptr;
};

CrashNote::CrashNote(std::string folder, uint64_t id, uint64_t growth_bytes_max)
    : folder_(std::move(folder)),
      path_(fmt::format("{}/{:016x}", folder_, id)),
      growth_bytes_max_(growth_bytes_max) {
  Step::install_handlers();
  if (struct stat file = {}; ::stat(path_.c_str(), &file) == 0) crashes_ = file.st_size;
}

// This function is async-signal-safe.
void CrashNote::store(uint64_t crashes) const {
  if (crashes == 0) return void(::unlink(path_.c_str()));
  ::mkdir(folder_.c_str(), S_IRWXU);
  const int file = ::open(path_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR);
  if (file < 0) return;
  std::ignore = ::ftruncate(file, static_cast<off_t>(crashes));
  ::close(file);
}

void CrashNote::clear() const {
  if (crashes_ > 0) store(0);
}

void CrashNote::watch(std::move_only_function<void()> work) const {
  if (Step::current != nullptr) return work();
  // Memory growth is measured per process, so suspects run one at a time to keep the blame apart.
  static SerialMutex turn;
  SerialLock lock(turn, std::defer_lock);
  if (crashes_ > 0)
    std::ignore = lock.try_lock_until(std::chrono::system_clock::now() + step_time_max);
  Step step(*this);  // NOLINT(misc-const-correctness): Signal handlers change it.
  work();
}

AnyExecutor CrashNote::watching(const std::shared_ptr<const CrashNote>& note, AnyExecutor strand) {
  return WatchingExecutor{note, std::move(strand)};
}

Suspects Suspects::of_this_thread() {
  Suspects found;
  if (const CrashNote::Step* const step = CrashNote::Step::current)
    found.notes_.assign(step->notes().begin(), step->notes().end());
  return found;
}

void Suspects::add_notes(const Suspects& others) {
  std::erase_if(notes_, [](const auto& weak) { return weak.expired(); });
  for (const auto& note : others.notes_) {
    const auto is_same = [&](const auto& own) {
      return !own.owner_before(note) && !note.owner_before(own);
    };
    if (notes_.size() < notes_max && std::ranges::none_of(notes_, is_same)) notes_.push_back(note);
  }
}

void Suspects::watch(std::move_only_function<void()> work) const {
  CrashNote::Step* const step = CrashNote::Step::current;
  if (step == nullptr) return work();
  CrashNote::Step::Notes live;
  for (const auto& weak : notes_)
    if (auto note = weak.lock()) live.push_back(std::move(note));
  step->blame_on(live, work);
}

void DeferredWork::note_held() {
  const CrashNote::Step* const step = CrashNote::Step::current;
  if (step == nullptr) return;
  const MutexLock lock(mutex_);
  for (const auto& note : step->notes()) {
    if (notes_.size() < notes_max) notes_.insert(note);
  }
  has_notes_ = true;
}

void DeferredWork::watch(std::move_only_function<void()> work) {
  CrashNote::Step::Notes live;
  {
    const MutexLock lock(mutex_);
    std::erase_if(notes_, [](const auto& weak) { return weak.expired(); });
    for (const auto& weak : notes_)
      if (auto note = weak.lock()) live.push_back(std::move(note));
    has_notes_ = !live.empty();
  }
  if (live.empty()) return work();
  live.front()->watch([&] {
    CrashNote::Step& step = *CrashNote::Step::current;
    live.insert(live.end(), step.notes().begin(), step.notes().end());
    step.blame_on(live, work);
  });
}

}  // namespace alloy
