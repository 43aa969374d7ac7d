// The table of the files that all components of the program read or ask for. A target consults it
// before it takes a file for its own past, so that it sends no other log under its labels.
//
// The marks stay with their components: two of them may send one file to different places.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "components/shared/file_tail/rotation/read_marks.h"
#include "components/shared/file_tail/rotation/rotated_files.h"
#include "signals/targets.h"

namespace alloy::file_tail {

// Thread-safe.
class FileTable {
 public:
  // A component's part of the table.
  struct Section {
    std::shared_ptr<ReadMarks> marks;
    // Tells whether its targets name the path. It may be called after the component has ended.
    std::function<bool(const std::string& path)> asks_for;
  };
  // The section stays in the table as long as the result lives.
  [[nodiscard]] std::shared_ptr<const Section> add(Section section);

  // The same for the patterns of a local.file_match, whose targets only name files that exist.
  [[nodiscard]] std::shared_ptr<const TargetList> add_patterns(TargetList patterns);
  std::vector<TargetList> patterns() const;

  // The target that asks.
  struct Log {
    const ReadMarks& marks;
    const std::vector<std::string>& paths;  // As in RotationContext.
    Inode last;                             // It has read this file last.
  };
  // Tells whether the file, which may be compressed, is known as that of another log. Blocks.
  bool is_of_other_log(const FoundFile& file, const Log& log) const;

 private:
  std::vector<std::shared_ptr<const Section>> sections() const;

  mutable Mutex mutex_;
  std::vector<std::weak_ptr<const Section>> sections_ GUARDED_BY(mutex_);
  std::vector<std::weak_ptr<const TargetList>> patterns_ GUARDED_BY(mutex_);
};

}  // namespace alloy::file_tail
