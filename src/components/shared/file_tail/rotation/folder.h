// Abstracts the folder around a target's path for the detection of rotations. disk_folder.h has the
// real implementation; tests have one in memory.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "components/shared/file_tail/rotation/read_history.h"

namespace alloy::file_tail {

// A Window is the time range in which unread rotated files may have been created.
struct Window {
  int64_t begun_ns = 0;  // Files created from this time to `after_ns` may continue another file.
  int64_t after_ns = 0;
  int64_t before_ns = 0;
  int64_t written_ns = 0;  // Archives last modified up to this time have been read.
};

struct Unread {
  FoundFile file;
  int64_t offset = 0;  // The data before this offset was read from another file.
};

using FileFilter = std::function<bool(const FoundFile&)>;
// Returns the offset from which a file is to be read, or nothing if it isn't.
using UnreadPart = std::function<std::optional<int64_t>(const FoundFile&)>;

class Folder {
 public:
  virtual ~Folder() = default;

  // Returns the log's file name, and the name of the link's target if it is a symbolic link.
  virtual std::vector<std::string> own_names() const = 0;
  // Returns a name under which the log's own text has turned up, and that nothing else shows to be
  // rotated, such as app.1.log or 20240131-app.log. It is empty if there is none.
  virtual std::string proven_name() const { return {}; }
  // The three find functions work like those of the same name in rotated_files.h.
  virtual std::optional<FoundFile> find_renamed(const Identity& identity) = 0;
  virtual std::optional<FoundFile> find_copy(
      const CopyWanted& wanted, const std::function<bool(const FoundFile&)>& is_alike) = 0;
  virtual std::vector<FoundFile> find_between(int64_t after_ns, int64_t before_ns) = 0;
  // If the log is a hard link that has moved on from `last` within a ring of reused files (whose
  // birth times never change), returns the files written after the given time.
  virtual std::vector<FoundFile> find_in_ring(const FoundFile& /*log*/, Inode /*last*/, int64_t) {
    return {};
  }
  // If the log has a 0 in its name and is rotated to higher numbers, as by java.util.logging,
  // returns the files between `last` and the log, oldest first.
  virtual std::vector<FoundFile> find_in_row(const FoundFile& /*log*/, const Identity& /*last*/) {
    return {};
  }
  // Returns the counters in the names of the log's rotated files and archives.
  virtual std::vector<Counter> counters() = 0;
  // Tells whether the file is left to a target of its own, or another target reads it.
  virtual bool is_read_elsewhere(const FoundFile& found) = 0;
  // Tells whether the configuration excludes the file, or gives it to another log.
  virtual bool is_excluded(const FoundFile& found) = 0;
  // Tells whether a process is known to have the file open for writing.
  virtual bool is_being_written(const FoundFile& found) = 0;
  // Tells the user that a file with a rotated name is taken for another log.
  virtual void report_neighbour(const FoundFile& found) = 0;
  // Excludes a file from later searches, which may not know how the log is rotated.
  virtual void note_other_log(const FoundFile&) {}
  // Warns about a file that may as well be another log, and counts it as lost.
  virtual void count_doubtful(const FoundFile&) {}
  // Warns about files that may have been rotated since `last` without proof, and counts their
  // unread bytes as lost.
  virtual void count_unattributed(const KnownFile& last, const Window& window,
                                  const UnreadPart& part) = 0;

  virtual bool has_archives(int64_t written_after_ns) = 0;
  // Returns the path of the archive that the file has become.
  virtual std::optional<std::string> find_archive_of(const KnownFile& file) = 0;
  // These functions unpack archives, oldest first. unpack_rest() returns the rest of a file that
  // has been compressed, and unpack_unread() the files that were never read.
  virtual std::optional<FoundFile> unpack_rest(const KnownFile& file, const FileFilter& is_it) = 0;
  virtual std::vector<Unread> unpack_unread(const Window& window, const UnreadPart& part) = 0;
  // Works like unpack_rest() for a file that was appended to an older archive.
  virtual std::optional<FoundFile> unpack_appended(const KnownFile&, const FileFilter&) {
    return std::nullopt;
  }

  // These functions return the folder's last change time, if known, and the current file time.
  virtual std::optional<int64_t> changed_ns() = 0;
  virtual int64_t now_ns() = 0;
  // Tells whether a search couldn't be completed. Its results must then be ignored.
  virtual bool is_cut_short() = 0;
};

}  // namespace alloy::file_tail
