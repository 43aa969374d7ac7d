// Finds out whether another target has read, or still reads, a file that has come under a path.
#pragma once

#include <optional>

#include "components/shared/file_tail/rotation/file_chain.h"

namespace alloy::file_tail {

// Watches a file that may be becoming the copy of another one.
class GrowthWatch {
 public:
  // The wait ends after this time, even if the file keeps growing.
  static constexpr Duration wait_max = 10s;

  // Tells whether to keep waiting for the file: it has grown within `timeout`.
  bool is_growing(const FileInfo& file, Duration timeout, SteadyTime now);
  void reset() { watched_.reset(); }

  // Tells whether the log's reader has fully checked its path since this was first asked for
  // `file`.
  bool is_seen_by(const TargetState& log, const FileInfo& file);
  void forget_look() { asked_.reset(); }

  // The plain file that has the content of the watched archive, and is still being read.
  std::optional<ReadMark> original;
  bool awaits_log = false;  // This is the last answer of awaits_its_log().

 private:
  struct Watched {
    Inode inode;
    int64_t size = 0;
    SteadyTime found_at;
    SteadyTime grown_at;
  };
  std::optional<Watched> watched_;
  struct Asked {
    const TargetState* log;
    FileInfo file;
    uint64_t look;
  };
  std::optional<Asked> asked_;
};

struct Takeover {
  bool has_to_wait = false;  // Another target has to finish the file first, and has been asked to.
  std::optional<ReadMark> read = std::nullopt;  // How far another target has read the file.
  int64_t content_read = 0;  // The bytes that were read before the file was compressed.
};

// Tells whether the path is clearly a rotated name of another target, which has the same labels or
// is excluded.
bool is_past_of_a_target(const Turn& turn);
// Tells whether the path may be a rotated file of another target, including names like app-2.log.
bool may_be_past_of_a_target(const Turn& turn);
// Tells whether the file has a rotated name, and the target of its log has read its text before.
bool is_known_to_its_log(ReadMark file, const Turn& turn);
// Tells whether a file with a rotated name has to wait for the reader of the original log, which
// knows best how much of it has been read. Blocks.
bool awaits_its_log(const FoundFile& found, Turn& turn, GrowthWatch& growth);

// The caller holds OpenFiles::lock_taking() until it has added the file. Blocks.
Takeover take_over(const FoundFile& found, Turn& turn, const FileChain& own, GrowthWatch& growth);

}  // namespace alloy::file_tail
