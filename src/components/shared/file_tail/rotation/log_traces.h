// Finds the marks that belong to the log under a path, whatever path they were made for. It never
// compares the spellings of paths, only what they lead to. Everything blocks.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "components/shared/file_tail/rotation/archives.h"
#include "components/shared/file_tail/rotation/read_marks.h"

namespace alloy::file_tail {

// Returns a hash of where the file of a path really lies, or would: the identity of its folder, and
// its name there. Links, mounts, moves of the folder and rotations don't change it. It is 0 if
// there is no such folder.
uint64_t place_of(const std::string& path);

// The file under a path and its rotated files. They identify a log that has come to another place.
class LogTraces {
 public:
  // `directories` outlives it.
  LogTraces(Directories& directories, const std::string& path);

  std::vector<uint64_t> inodes() const;
  // Returns the keys of the paths under which these very files were read last.
  std::set<uint64_t> find_readers(ReadMarks& marks) const;
  // Tells whether they are copies of the files of these marks, as after a move to another disk.
  bool are_copies_of(const std::vector<ReadMark>& marks);

 private:
  bool is_at_path(const FoundFile& file) const { return file.path == around_.paths.front(); }
  bool is_rotated(const std::string& path) const;

  const RotationContext around_;
  std::vector<FoundFile> files_;
  std::optional<std::vector<std::unique_ptr<ArchiveReader>>> archives_;  // They are opened late.
};

}  // namespace alloy::file_tail
