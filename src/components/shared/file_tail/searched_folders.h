// Notices that a search for files would give another result now. The log of a container that
// crashes, or of a short job, may come and go between two searches at the usual interval.
//
// It compares the times of folders. That takes no inotify instance, of which a user has few, and
// it also works for folders that don't exist yet.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/clock.h"
#include "base/executor.h"
#include "text/patterns/glob.h"

namespace alloy::file_tail {

// In the table of files, this label of a pattern has its ignore_older_than in nanoseconds.
inline constexpr std::string_view age_max_label = "__age_max_ns__";

// The class is not thread-safe.
class SearchedFolders {
 public:
  // Returns the handler for FileQuery::on_folder, which blocks.
  FolderHandler recorder();
  // Counts the files found, because larger searches are repeated less often.
  void add_files(size_t count) { files_ += count; }

  struct Wait {
    Clock& clock;
    Executor& executor;

    Duration period;
  };
  // Returns when a folder has changed, after the period, or when it is asked to stop.
  Task<> wait_for_change(Wait wait, StopToken stop) const;

 private:
  bool has_changed() const;

  std::map<std::string, int64_t> changed_ns_;  // The key is the folder.
  size_t files_ = 0;
};

}  // namespace alloy::file_tail
