// Finds the file that a position of Grafana Alloy or Promtail belongs to. It names only a path, and
// the log may have been rotated since it was written.
#pragma once

#include "components/shared/file_tail/rotation/disk_folder.h"

namespace alloy::file_tail {

// Converts a position of Grafana Alloy or Promtail into our own saved read position. Returns false
// if there is none, or if it simply belongs to `at_path`, which may be null. Blocks.
bool mark_inherited_position(Turn& turn, const FoundFile* at_path, DiskFolder& folder);

}  // namespace alloy::file_tail
