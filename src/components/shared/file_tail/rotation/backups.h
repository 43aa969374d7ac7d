// Recognises the copies that people and tools make of a log beside it, under names that no rotation
// gives.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "components/shared/file_tail/directories.h"
#include "components/shared/file_tail/rotation/file_identity.h"

namespace alloy::file_tail {

struct PossibleOriginal {
  std::string path;
  bool is_called_backup = false;  // The name suggests a backup, as app.log.bak does.
};

// Returns the logs to whose name something was added to get this one, longest first.
std::vector<PossibleOriginal> possible_originals(const std::string& path);

// Returns the logs that may have been copied into the file's folder, if that is named for rotated
// files or by a date. They are in the folder above, or in one beside it.
std::vector<std::string> distant_originals(Directories& directories, const std::string& path);

// Returns the path that a tool is about to give this file, or "" if its name doesn't say so.
std::string final_path_of(const std::string& path, const FileInfo& file);

// Tells whether the file has got all of its text right after its creation, as a copy does.
bool is_written_at_once(const FileInfo& file);

// Tells whether a file was begun together with a log and then written bit by bit, unlike a copy.
bool has_grown_beside(const FileInfo& file, const FileInfo& log);

// Tells whether a file that has the beginning of a log was copied from it. Another log may have the
// same header, or get the same lines at the same time.
bool is_made_by_copying(const FileInfo& copy, const FileInfo& log);

// Tells whether a file may be a copy of all of a log, made before that log was renamed. The next
// run of a job may have the same text, but a rotation moves its file after the older one.
bool may_be_whole_copy(const FileInfo& copy, const FileInfo& renamed);

}  // namespace alloy::file_tail
