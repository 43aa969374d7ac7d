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
  // Skips the line if the reader has stalled, and later reports how many were skipped.
  Result<> write_or_skip(std::string_view line);

 private:
  // All writers of one pipe, even successive ones, share this state so that their texts never mix.
  struct Stream {
    Mutex mutex;
    bool is_stalled GUARDED_BY(mutex) = false;
    std::string unfinished GUARDED_BY(mutex);
    size_t unfinished_done GUARDED_BY(mutex) = 0;
    uint64_t skipped GUARDED_BY(mutex) = 0;
  };

  static std::shared_ptr<Stream> stream_of(int descriptor);
  Result<> write_whole(std::string_view text) REQUIRES(stream_->mutex);
  Result<> write_pieces(std::string_view text, size_t& done) REQUIRES(stream_->mutex);

  const int descriptor_;
  const Duration timeout_;
  const bool is_file_;
  const std::shared_ptr<Stream> stream_;
};

}  // namespace alloy
