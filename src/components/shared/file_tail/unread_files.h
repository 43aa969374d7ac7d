// Finds rotated files that were never read, because they were under the path only briefly or while
// the program wasn't running. Like rotation_detector.h, it only queries and changes nothing.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "components/shared/file_tail/rotation/folder.h"

namespace alloy::file_tail {

// Returns the range of creation times of files that may have come and gone unnoticed at the path
// since `last`.
Window window_after(const KnownFile& last, int64_t before_ns, Folder& folder);
// Works like window_after() for a last file that is still under the path, but was truncated.
Window window_after_truncation(const KnownFile& last, const FileInfo& now, int64_t before_ns,
                               Folder& folder);
// Returns a new last-seen time for a file that is now found intact at its path, or nothing if
// `seen_ns` is as good.
std::optional<int64_t> later_seen_time(int64_t seen_ns, Folder& folder);

// Tells whether no target has read, is reading or will read the file.
bool is_unread(const ReadHistory& history, const FoundFile& found, Folder& folder);
// Tells whether the log was rewritten with as much text as a rotated file has, as happens with a
// job that prints no timestamps.
bool is_written_again(const FoundFile& rotated, const FoundFile& later);
// Returns how many leading bytes of a file or archive are already known from the log's other files.
int64_t known_part(const ReadHistory& history, const FoundFile& found);

// Returns the unread rotated files of a time range, older ones first. `at_path` may be null; a copy
// of it may still be in progress. It leaves out those that are `taken` already, are excluded or
// belong to another log.
std::vector<Unread> find_all_unread(const ReadHistory& history, const Window& window,
                                    const FoundFile* at_path, std::span<const FoundFile> taken,
                                    Folder& folder);

}  // namespace alloy::file_tail
