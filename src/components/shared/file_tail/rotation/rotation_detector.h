// Finds out what has happened to a target's files: whether they were renamed, copied, truncated,
// rewritten or replaced, and what is left to read. These functions look at the marks and ask the
// folder. They change nothing and make no system call; path_follower.h acts on what they find.
#pragma once

#include <optional>
#include <vector>

#include "components/shared/file_tail/unread_files.h"

namespace alloy::file_tail {

struct Finding {
  // Says how the file under the path relates to the last file that was read.
  enum class Kind : unsigned char {
    unknown,          // The relation isn't clear yet, so the caller must ask again.
    same_file,        // It is the same file, or a copy that has replaced it since the last run.
    copy,             // The file is a rewritten version, as editors and sync tools make.
    unfinished_copy,  // The file may become a full copy if it keeps growing.
    new_content,      // The file has other content, or there is no file.
  };
  Kind kind = Kind::unknown;

  // For new content, the following three fields list the files to read, in order.
  std::optional<FoundFile> rest = std::nullopt;  // This file has the unread rest of the last one.
  std::vector<FoundFile> rewritten = {};         // These files have lost the content that was read.
  std::vector<Unread> unread = {};
  // These times go into the stored read position of the new content.
  int64_t begun_ns = 0;
  std::optional<int64_t> seen_ns = std::nullopt;
  // If `rest` is empty, copies made until this time only have data that was read already.
  int64_t copies_read_until_ns = 0;
  bool has_copies = false;  // The last file was copied at some time.
};

// Says whether to wait for a copy that may still appear or grow.
enum class WaitMode : unsigned char { wait, none };

// Examines the last file, given as `at_path`, after it has lost the content that was read. With
// WaitMode::wait, the result is `unknown` as long as there is no copy.
Finding after_truncation(ReadHistory history, const FoundFile& at_path, WaitMode wait_mode,
                         Folder& folder);
// Examines a new file under the path. With WaitMode::none, the result is never `unfinished_copy`.
Finding after_replacement(ReadHistory history, const FoundFile& at_path, WaitMode wait_mode,
                          Folder& folder);
// Examines the path after a restart. `at_path` may be null; find_rotated_file() fills `rewritten`.
Finding after_restart(ReadHistory history, const FoundFile* at_path,
                      std::vector<FoundFile> rewritten, Folder& folder);

// Finds a file that an earlier run had not finished when another one replaced it, or its copy. If
// the file itself has other content by now, it is added to `rewritten`.
std::optional<FoundFile> find_rotated_file(const ReadHistory& history, const KnownFile& file,
                                           std::vector<FoundFile>& rewritten, Folder& folder);
// Finds the rest of a deleted file in a copy with a rotated name. There is one if the folder is
// synchronised with another one.
std::optional<FoundFile> find_continuation(const ReadHistory& history, const KnownFile& file,
                                           Inode at_path, Folder& folder);
// Finds the copies of a file that were made before `before_ns` and only have data already read.
std::vector<FoundFile> find_read_copies(const ReadHistory& history, const KnownFile& file,
                                        int64_t before_ns, Folder& folder);

// Tells whether only a header was read, and the file under the path is a new one with the same
// header. The proof is a rotated file that has the header too, but continues differently.
bool has_begun_alike(const ReadHistory& history, const FoundFile& at_path, Folder& folder);
// Tells whether the found file continues where the other one stopped.
bool is_continued_by(const KnownFile& file, const FoundFile& found);
// Tells whether `info` describes another file than the identity, even if the inode was reused.
bool is_other_file(const FileInfo& info, const Identity& identity);

}  // namespace alloy::file_tail
