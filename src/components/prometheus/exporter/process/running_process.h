// Reads the information about one process in /proc.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"

namespace alloy::prometheus::exporter_process {

// Pids are reused, so only the pid and the start time together identify a process.
struct ProcessId {
  int64_t pid = 0;
  uint64_t start_ticks = 0;

  auto operator<=>(const ProcessId&) const = default;
};

// Properties that don't change while a process lives.
struct ProcessIdentity {
  int64_t pid = 0;
  int64_t parent_pid = 0;
  std::string name;  // The kernel's short name of the process.
  std::vector<std::string> command_line;
  std::vector<std::string> cgroups;
  std::string user_name;
  std::string working_directory;
  int64_t start_seconds = 0;  // The start time in Unix seconds.
};

// Counters of a process or thread.
struct Usage {
  double user_seconds = 0;
  double system_seconds = 0;
  double read_bytes = 0;
  double written_bytes = 0;
  double major_faults = 0;
  double minor_faults = 0;
  double voluntary_switches = 0;
  double other_switches = 0;

  Usage& operator+=(const Usage& other);
  Usage operator-(const Usage& other) const;
};

struct ThreadState {
  uint64_t id = 0;
  uint64_t start_ticks = 0;
  std::string name;
  char state = 'S';
  std::string waits_in;  // The kernel function it waits in, or empty.
  Usage usage;
};

struct ProcessState {
  ProcessId id;
  int64_t parent_pid = 0;
  std::string name;
  char state = 'S';
  Usage usage;
  uint64_t resident_bytes = 0;
  uint64_t virtual_bytes = 0;
  uint64_t swapped_bytes = 0;
  uint64_t proportional_bytes = 0;
  uint64_t proportional_swapped_bytes = 0;
  int64_t open_files = -1;  // -1 if the number is unknown.
  uint64_t open_files_max = 0;
  uint64_t thread_count = 0;
  std::string waits_in;
  std::vector<ThreadState> threads;  // Empty if the process has only one thread.
  bool is_partial = false;           // Some of the process's data was unreadable.
};

// A mounted proc file system.
class ProcFileSystem {
 public:
  enum class Memory : unsigned char { plain, also_proportional };

  // Fails if `path` isn't a proc file system.
  static Result<ProcFileSystem> open(std::string path);

  Result<std::vector<int64_t>> pids() const;
  // Nothing if the process has ended.
  std::optional<ProcessId> find(int64_t pid) const;
  std::optional<ProcessState> read(int64_t pid, Memory memory) const;
  ProcessIdentity identify(const ProcessState& process) const;
  // Returns the start time of the process in Unix seconds.
  int64_t start_seconds(ProcessId id) const;

 private:
  std::string path_;
  int64_t boot_seconds_ = 0;
};

}  // namespace alloy::prometheus::exporter_process
