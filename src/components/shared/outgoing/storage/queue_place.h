// The folder of a queue, and the other folders whose data may belong to it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "queue/file_system.h"

namespace alloy::outgoing {

// The backlog of a removed output is kept in a folder named after the component, plus this infix
// and a hash. The name can't collide, since no label has a dash.
inline constexpr std::string_view removed_output_mark = "-removed-";

struct QueuePlace {
  std::string component;                 // The component's data folder.
  std::string inner;                     // The queue's path in the data folder: "queue/logs".
  std::string stored = {};               // The user's replacement for that folder, if any.
  std::vector<std::string> former = {};  // The queue's folders in earlier releases.

  std::string own() const { return component + "/" + inner; }
  std::string path() const { return stored.empty() ? own() : stored; }
  // Returns the folders besides path() that an earlier configuration has used for this queue.
  std::vector<std::string> other_folders(queue::FileSystem& files) const;
  // Records the path `stored` in a file beside the queue's own folder, because the next
  // configuration may not name that path.
  Result<> note_storage(queue::FileSystem& files) const;
  // Returns the storage location for the backlog of a queue reader that was removed.
  QueuePlace for_removed(std::string_view key) const;
};

}  // namespace alloy::outgoing
