// Reads mount points and their usage, without waiting for ever for a server that is gone.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/duration.h"
#include "base/error.h"
#include "components/shared/kernel/kernel_files.h"

namespace alloy::kernel {

struct Mount {
  std::string device;
  std::string mount_point;  // The path is relative to Paths::root.
  std::string type;
  bool is_read_only = false;
};

Result<std::vector<Mount>> read_mounts(const Paths& paths);

struct Usage {
  bool is_known = false;  // If this is false, the other fields are meaningless.
  double size_bytes = 0;
  double free_bytes = 0;
  double available_bytes = 0;
  double files = 0;
  double files_free = 0;
};

// Reads the usage of file systems. A file system that times out is marked as stuck, and is skipped
// until the pending call returns.
class UsageReader {
 public:
  // Tests replace statfs(2) with a function of this type.
  using Ask = Usage (*)(const std::string& path);
  explicit UsageReader(Duration timeout, Ask ask);

  // Returns the usage of each path. Each newly stuck path delays the call by the timeout.
  std::vector<Usage> read(const std::vector<std::string>& paths);
  bool is_stuck(const std::string& path) const;

  static Usage ask_system(const std::string& path);

 private:
  struct Batch;
  struct Stuck;
  static void work(std::shared_ptr<Batch> batch, std::shared_ptr<Stuck> stuck, Ask ask);

  Duration timeout_;
  Ask ask_;
  std::shared_ptr<Stuck> stuck_;
};

}  // namespace alloy::kernel
