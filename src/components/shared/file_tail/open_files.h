// Tracks which target reads which file, so that a file that is rotated from one target to another
// isn't read twice.
#pragma once

#include <functional>
#include <memory>
#include <unordered_map>

#include "base/mutex.h"
#include "components/shared/file_tail/decoding/byte_source.h"
#include "components/shared/file_tail/rotation/read_marks.h"
#include "components/shared/file_tail/rotation/rotated_files.h"

namespace alloy::file_tail {

class Tail;

inline bool is_same_file(const FoundFile& found, ReadMark mark) {
  return is_same_file(found, mark.identity());
}

// The class is thread-safe.
class OpenFiles {
 public:
  // Registers a file's reader. Unless the file is open, it may be gone and its inode reused.
  void add(ReadMark mark, std::weak_ptr<Tail> tail);
  void set_open(ReadMark mark, bool is_open);
  void remove(ReadMark mark);
  // Tells whether a target is still reading the file that `mark` describes.
  bool has(ReadMark mark);
  // Returns a target other than `tail` that reads the file with the same labels, or null.
  std::shared_ptr<Tail> find_other(const FoundFile& found, const Tail& tail);
  // Tells whether a target other than `tail` reads the file under its own path. Blocks.
  bool is_log_of_other(Inode inode, const Tail& tail);
  // Hold this lock from checking whether a file has a reader until adding one, so that two targets
  // don't both begin a file that is being renamed. Archives have their own lock, because comparing
  // them is slow.
  SerialLock lock_taking(Compression compression) {
    return SerialLock(compression == Compression::none ? taking_ : taking_archive_);
  }

 private:
  struct Reader {
    const Tail* address;
    std::weak_ptr<Tail> tail;
    ReadMark mark;
    bool is_open = false;
  };
  using Readers = std::unordered_multimap<uint64_t, Reader>;
  Readers::iterator find(ReadMark mark) REQUIRES(mutex_);
  std::vector<std::shared_ptr<Tail>> find_others(Inode inode, const Tail& tail,
                                                 const std::function<bool(const Reader&)>& is_it);

  SerialMutex taking_;
  SerialMutex taking_archive_;
  Mutex mutex_;
  Readers readers_ GUARDED_BY(mutex_);  // The files' readers, keyed by inode.
};

}  // namespace alloy::file_tail
