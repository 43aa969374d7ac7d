// Groups of processes, and what each has used since it is watched: counters that never go back,
// even when processes end.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/metrics.h"
#include "components/prometheus/exporter/process/matcher.h"
#include "components/prometheus/exporter/process/running_process.h"

namespace alloy::prometheus::exporter_process {

struct GroupOptions {
  bool tracks_children = true;
  bool tracks_threads = true;
  bool reads_proportional_memory = true;
  bool rechecks = false;  // Decides whether processes without a group are checked again each time.
  bool forgets_empty = false;
};

class Groups {
 public:
  Groups(ProcFileSystem system, std::vector<Matcher> matchers, GroupOptions options)
      : system_(std::move(system)), matchers_(std::move(matchers)), options_(options) {}

  // Looks at all processes.
  Result<> update();
  // Returns the result of the last update().
  MetricFamilies collect() const;

 private:
  struct Tracked {
    std::string group;  // Empty if the process is in no group.
    std::optional<ProcessState> state;
    bool is_new = false;  // Started after the first scan, and not counted yet.
    // The resources that each thread had used at the last scrape, by id and start time. A single
    // thread is included.
    std::map<std::pair<uint64_t, uint64_t>, Usage> threads;
  };
  struct ThreadGroup {
    size_t count = 0;
    Usage usage;
  };
  struct Group {
    size_t processes = 0;
    Usage usage;
    uint64_t resident_bytes = 0;
    uint64_t virtual_bytes = 0;
    uint64_t swapped_bytes = 0;
    uint64_t proportional_bytes = 0;
    uint64_t proportional_swapped_bytes = 0;
    uint64_t open_files = 0;
    double worst_file_ratio = 0;
    uint64_t thread_count = 0;
    int64_t oldest_start_seconds = 0;
    std::map<char, size_t> states;
    std::map<std::string, size_t> waits_in;
    std::map<std::string, ThreadGroup> threads;

    // Resets all values of the groups except their counters.
    void forget_present();
  };

  std::string find_group(const ProcessState& process, int depth);
  void count(const ProcessState& process, Tracked& tracked, Group& group);
  static Usage use_since(const ProcessState& process, const Tracked& tracked);
  void count_threads(const ProcessState& process, Tracked& tracked, Group& group) const;

  ProcFileSystem system_;
  std::vector<Matcher> matchers_;
  GroupOptions options_;
  std::map<ProcessId, Tracked> tracked_;
  std::map<int64_t, ProcessId> by_pid_;
  std::optional<uint64_t> first_look_ticks_;  // When the first scan's newest process began.
  std::map<std::string, Group> groups_;
  size_t failures_ = 0;
  size_t read_failures_ = 0;
  size_t partial_failures_ = 0;
};

}  // namespace alloy::prometheus::exporter_process
