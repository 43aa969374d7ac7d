// How local.file_match looks for files.
#pragma once

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/error.h"
#include "components/shared/file_tail/mounts/mount_watch.h"
#include "components/shared/file_tail/rotation/file_table.h"
#include "components/shared/file_tail/searched_folders.h"
#include "signals/targets.h"

namespace alloy::local::file_match {

struct Query {
  TargetList patterns;
  Duration ignore_older_than = Duration::zero();
  file_tail::FileTable* table = nullptr;  // The table is told which files are too old.
  StopToken stop = {};                    // A stop ends the search with a useless result.
};

// The targets of a search and what went wrong in it.
struct Found {
  std::vector<Target> targets;
  std::vector<std::pair<std::string, Error>> errors;  // The key is the pattern.
  std::set<std::string> unreadable;  // Why folders and files could not be looked at.
  file_tail::SearchedFolders folders;

  // Tells whether files may be missing because there were too few file descriptors.
  bool is_incomplete() const;
};

// Searches for files, and again if some seem to have vanished during a rotation. Targets in
// `former`, the query's last result, are kept if their mount hangs. The call blocks.
Found search(const Query& query, const TargetList& former, const file_tail::HangingMounts& hanging);

}  // namespace alloy::local::file_match
