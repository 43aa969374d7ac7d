// Finds the marks that belong to the log under a path, whatever path they were made for. It
// compares files and folders, never the spellings of paths. All functions block.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "components/shared/file_tail/rotation/archives.h"
#include "components/shared/file_tail/rotation/read_marks.h"

namespace alloy::file_tail {

// Returns a hash of a path's physical location: the identity of its folder, and its name there.
// Links, mounts, moves of the folder and rotations don't change it. It is 0 if there is no such
// folder.
uint64_t place_of(const std::string& path);

// Holds the file under a path and its rotated files, which identify a log that has been moved.
class LogTraces {
 public:
  // `directories` must outlive this object.
  LogTraces(Directories& directories, const std::string& path);

  std::vector<uint64_t> inodes() const;
  // Returns the keys of the paths under which these very files were read last.
  std::set<uint64_t> find_readers(ReadMarks& marks) const;
  // Tells whether the log's files are copies of the marked files, as after a move to another disk.
  bool are_copies_of(const std::vector<ReadMark>& marks);

 private:
  bool is_at_path(const FoundFile& file) const { return file.path == around_.paths.front(); }
  bool is_rotated(const std::string& path) const;

  const RotationContext around_;
  std::vector<FoundFile> files_;
  // The archives are opened lazily.
  std::optional<std::vector<std::unique_ptr<ArchiveReader>>> archives_;
};

}  // namespace alloy::file_tail
