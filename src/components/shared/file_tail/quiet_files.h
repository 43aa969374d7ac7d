// Keeps the read marks of the logs that a search leaves out for their age. Such a log has no reader
// yet, and a local.file_match can't know who it will be. So the marks wait here, without labels,
// and the log's first target resumes from them as from those of an earlier run.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <unordered_map>

#include "base/mutex.h"
#include "components/shared/file_tail/rotation/read_marks.h"
#include "components/shared/file_tail/rotation/rotated_files.h"

namespace alloy::file_tail {

// The class is thread-safe, and its methods block.
class QuietFiles {
 public:
  // The marks are stored in `folder`. `common` may be null; it gets the marks too, so that other
  // components find them, and must outlive this object.
  explicit QuietFiles(std::string folder, QuietFiles* common = nullptr)
      : folder_(std::move(folder)), common_(common) {}

  // Marks the first `size` bytes of the log, and its rotated files, as old text.
  void note(const std::string& path, int64_t size);

  // Tells whether a target may resume reading from this stored position.
  using Filter = std::function<bool(ReadMark mark)>;
  // Copies the log's read records to its target, if a search has skipped the log since the
  // component first started. Returns whether there are copies; see ReadMarks::copy().
  bool hand_on(const PositionKey& key, ReadMarks& heir, const Filter& is_wanted);
  // Returns the marks that may describe the file: those of its inode, and those of the logs that
  // its name may have been rotated from.
  std::vector<ReadMark> find(const FoundFile& file, ReadMarks& heir);

  // Reads the file `quiet_files`, in which earlier versions kept the ends of such logs by path.
  void import(const std::string& folder);
  // Forgets the logs that searches have stopped leaving out. Call it regularly.
  void tidy();

 private:
  struct Seen {
    int64_t at_ns = 0;
    int64_t size = -1;  // The file is only looked at again when it has another size.
  };

  ReadMarks* open() REQUIRES(mutex_);
  std::vector<ReadMark> marks_of(uint64_t path_key, ReadMarks& heir) REQUIRES(mutex_);
  bool enter(const std::string& path, int64_t size);
  void enter_imported(const std::string& path);

  const std::string folder_;
  QuietFiles* const common_;
  Mutex mutex_;
  std::unique_ptr<ReadMarks> marks_ GUARDED_BY(mutex_);
  bool is_looked_for_ GUARDED_BY(mutex_) = false;
  // The keys of these two maps are ReadMarks::key_of() the paths.
  std::unordered_map<uint64_t, Seen> seen_ GUARDED_BY(mutex_);
  std::unordered_map<uint64_t, Print> imported_ GUARDED_BY(mutex_);
  std::vector<std::string> imported_files_ GUARDED_BY(mutex_);
  std::shared_ptr<Directories> directories_ GUARDED_BY(mutex_) = std::make_shared<Directories>();
  int64_t swept_ns_ GUARDED_BY(mutex_) = file_time_now();
};

}  // namespace alloy::file_tail
