// Finds out what has happened to a target's files: whether they were renamed, copied, truncated,
// rewritten or replaced, and what is left to read. These functions look at the marks and ask the
// folder. They change nothing and make no system call; path_follower.h acts on what they find.
#pragma once

#include <optional>
#include <vector>

#include "components/shared/file_tail/unread_files.h"

namespace alloy::file_tail {

struct Finding {
  // What the file under the path is to the last one that was read.
  enum class Kind : unsigned char {
    unknown,          // It can't be told yet, so the question has to be asked again.
    same_file,        // It is that file, or a copy that has taken its place since the last run.
    copy,             // It is a rewritten version, as editors and synchronisation make them.
    unfinished_copy,  // It may become one if it keeps growing.
    new_content,      // It has nothing of it, or there is no file.
  };
  Kind kind = Kind::unknown;

  // The following are for new content, in the order in which they are read.
  std::optional<FoundFile> rest = std::nullopt;  // The last file goes on in this one.
  std::vector<FoundFile> rewritten = {};         // They have other content than what was read.
  std::vector<Unread> unread = {};
  // These are for the mark of the new content.
  int64_t begun_ns = 0;
  std::optional<int64_t> seen_ns = std::nullopt;
  // Without a rest: the copies that were made until then have been read with the last file.
  int64_t copies_read_until_ns = 0;
  bool has_copies = false;  // The last file was copied at some time.
};

// Says whether to wait for something that may still come.
enum class WaitMode : unsigned char { wait, none };

// The last file, which is `at_path` now, no longer has what was read of it. With WaitMode::wait,
// the answer is `unknown` as long as there is no copy.
Finding after_truncation(ReadHistory history, const FoundFile& at_path, WaitMode wait_mode,
                         Folder& folder);
// Another file than the last one is under the path. With WaitMode::none, no copy is unfinished.
Finding after_replacement(ReadHistory history, const FoundFile& at_path, WaitMode wait_mode,
                          Folder& folder);
// The program has started again. `at_path` may be null, and `rewritten` is from
// find_rotated_file().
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
// Finds the copies that were made of a file before a moment, and have only what was read of it.
std::vector<FoundFile> find_read_copies(const ReadHistory& history, const KnownFile& file,
                                        int64_t before_ns, Folder& folder);

// Tells whether all that was read is a header, with which the file under the path begins again. A
// rotated file then has it as well, and goes on differently.
bool has_begun_alike(const ReadHistory& history, const FoundFile& at_path, Folder& folder);
// Tells whether the found file continues where the other one stopped.
bool is_continued_by(const KnownFile& file, const FoundFile& found);
// Tells whether it is another file than that of the identity, because inodes are reused.
bool is_other_file(const FileInfo& info, const Identity& identity);

}  // namespace alloy::file_tail
