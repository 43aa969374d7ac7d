// Writes to a descriptor whose reader may stop reading, such as a pipe. A plain write() would then
// hold its thread, and soon all threads of the program.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/error.h"
#include "base/mutex.h"

namespace alloy {

// The class is thread-safe.
class StreamOutput {
 public:
  // The caller keeps the descriptor open, and closes it.
  explicit StreamOutput(int descriptor, Duration timeout = 2s);
  static StreamOutput& standard_error();
  // Opens "stdout", "stderr" or a path, to which lines are added.
  static Result<std::shared_ptr<StreamOutput>> open(const std::string& name);

  bool is_standard() const;

  // Fails with ErrorKind::full once the reader has taken nothing for `timeout`, and from then on
  // at once until it reads again. A text that has been begun is finished before the next one.
  Result<> write(std::string_view text);
  // Leaves the line out in that case, and later says how many are missing.
  Result<> write_or_skip(std::string_view line);

 private:
  Result<> write_whole(std::string_view text) REQUIRES(mutex_);
  Result<> write_pieces(std::string_view text, size_t& done) REQUIRES(mutex_);

  const int descriptor_;
  const Duration timeout_;
  const bool is_file_;
  Mutex mutex_;
  bool is_stalled_ GUARDED_BY(mutex_) = false;
  std::string unfinished_ GUARDED_BY(mutex_);
  size_t unfinished_done_ GUARDED_BY(mutex_) = 0;
  uint64_t skipped_ GUARDED_BY(mutex_) = 0;
};

}  // namespace alloy
