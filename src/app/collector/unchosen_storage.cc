#include "app/collector/unchosen_storage.h"

#include <algorithm>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <sys/file.h>
#include <thread>
#include <unistd.h>

#include <fmt/format.h>

#include "app/storage/component_folders.h"
#include "app/storage_lock.h"
#include "base/file.h"
#include "base/text.h"
#include "components/shared/outgoing/grace_period.h"

namespace alloy::app {
namespace {

// A process with the same command line is probably ending, and this one is to continue its work.
bool may_be_predecessor(const std::string& folder) {
  const std::string id = read_file(std::filesystem::path(folder) / "alloy.lock").value_or("");
  if (trim(id).empty()) return true;
  const std::string command = read_file(fmt::format("/proc/{}/cmdline", trim(id))).value_or("");
  return command.empty() || command == read_file("/proc/self/cmdline").value_or("");
}

struct QueueCounts final : MetricSink {
  struct Counts {
    double waiting = 0;
    double sent = 0;
  };
  std::map<std::string, Counts> by_component;

  using MetricSink::add;
  void add(const MetricView& metric) override {
    const auto id = std::ranges::find(metric.constant, "component_id", &MetricLabel::first);
    // Data in a processor waits for a timer, not for a backend, so it isn't counted.
    if (id == metric.constant.end() || id->second.starts_with("otelcol.processor.")) return;
    if (metric.flow.part == FlowMeaning::waiting) by_component[id->second].waiting += metric.value;
    if (metric.flow.part == FlowMeaning::out) by_component[id->second].sent += metric.value;
  }
};

}  // namespace

UnchosenStorage::UnchosenStorage(const std::string& usual) : path_(usual) {
  if (claim()) return;
  if (claim_ >= 0) ::close(std::exchange(claim_, -1));
  const char* const chosen = std::getenv("TMPDIR");
  // /dev/shm is writable even in a container with a read-only root.
  for (const char* parent : {chosen, "/var/tmp", "/tmp", "/dev/shm"}) {
    if (parent == nullptr || *parent == '\0') continue;
    std::string path = fmt::format("{}/alloy-otel-XXXXXX", parent);
    if (::mkdtemp(path.data()) == nullptr) continue;
    path_ = std::move(path);
    is_temporary_ = true;
    return;
  }
}

UnchosenStorage::~UnchosenStorage() {
  if (claim_ >= 0) ::close(claim_);
  std::error_code ignored;
  if (is_temporary_ && !has_unsent_data()) std::filesystem::remove_all(path_, ignored);
}

bool UnchosenStorage::has_unsent_data() const {
  return std::ranges::any_of(find_component_folders(path_), [&](const std::string& folder) {
    const Result<FolderContents> contents = inspect_folder(path_ + "/" + folder);
    return !contents || contents->waiting_items > 0;
  });
}

bool UnchosenStorage::claim() {
  std::error_code ignored;
  std::filesystem::create_directories(path_, ignored);
  claim_ = ::open(path_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (claim_ < 0 || ::access(path_.c_str(), W_OK) != 0) return false;
  const SteadyTime end = real_clock().steady() + 10s;
  while (true) {
    // A file system without locks is used all the same, as by `alloy run`.
    if (::flock(claim_, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK) {
      const auto lock = StorageLock::take(path_);
      if (!lock || lock->is_held()) return true;
    }
    if (!may_be_predecessor(path_)) return false;
    // The start then waits for the lock or fails, since another folder would strand the backlog.
    if (real_clock().steady() >= end) return true;
    std::this_thread::sleep_for(100ms);
  }
}

Task<Duration> time_for_stop(const RunOptions* options, const SelfMetrics* metrics, Clock* clock) {
  const Duration usual = outgoing::GracePeriod::of_this_process();
  if (usual > 0s || !options->empties_queues) co_return usual;
  constexpr Duration watch_time = 2s;
  constexpr Duration time_max = 1min;  // By default, systemd kills a service after 90 s.
  QueueCounts first;
  metrics->write(first);
  std::erase_if(first.by_component, [](const auto& each) { return each.second.waiting == 0; });
  const SteadyTime end = clock->steady() + watch_time;
  while (!first.by_component.empty()) {
    co_await clock->sleep(100ms, {});
    QueueCounts now;
    metrics->write(now);
    bool is_any_moving = false;
    bool is_any_stuck = false;
    for (const auto& [id, before] : first.by_component) {
      const auto& counts = now.by_component[id];
      if (counts.waiting > 0) (counts.sent > before.sent ? is_any_moving : is_any_stuck) = true;
    }
    if (is_any_stuck && clock->steady() < end) continue;
    if (!is_any_moving) break;
    // The wait is shorter if a backend is down, since that one would use up all of it.
    co_return is_any_stuck ? outgoing::GracePeriod::in_pod : time_max;
  }
  co_return Duration::zero();
}

}  // namespace alloy::app
