// Finds the file that a position of Grafana Alloy or Promtail belongs to. It names only a path, and
// the log may have been rotated since it was written.
#pragma once

#include "components/shared/file_tail/rotation/disk_folder.h"

namespace alloy::file_tail {

// Adds the mark that this program would have left in place of the position. Returns false if there
// is no such position, or if it simply belongs to `at_path`, which may be null. Blocks.
bool mark_inherited_position(Turn& turn, const FoundFile* at_path, DiskFolder& folder);

}  // namespace alloy::file_tail
