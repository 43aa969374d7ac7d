// Knows where the files end that a search leaves out for their age. Such a file only becomes a
// target after it has got new lines, which `tail_from_end` must not skip.
#pragma once

#include <map>
#include <string>

#include "base/mutex.h"
#include "components/shared/file_tail/rotation/rotated_files.h"

namespace alloy::file_tail {

// The class is thread-safe.
class QuietFiles {
 public:
  // The call blocks.
  void note(const std::string& path, int64_t size);
  // Returns how much of the file was there when it was last noted, if that was after `since_ns`.
  // The call blocks.
  std::optional<int64_t> old_bytes(const FoundFile& file, int64_t since_ns) const;

  // A source with `tail_from_end` stores this text, and restores it before it begins any file.
  std::string text() const;
  void restore(const std::string& text);

 private:
  struct End {
    Print print;
    int64_t seen_ns = 0;
  };

  mutable Mutex mutex_;
  std::map<uint64_t, End> ends_ GUARDED_BY(mutex_);  // The key is ReadMarks::key_of() the path.
  int64_t swept_ns_ GUARDED_BY(mutex_) = 0;
  bool is_needed_ GUARDED_BY(mutex_) = false;  // No file is opened before restore().
};

}  // namespace alloy::file_tail
