// The folder of a sending queue, and the folders in which it was with an earlier configuration.
#pragma once

#include <string>
#include <vector>

#include "base/log.h"
#include "queue/log.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol {

// The name of the only reader of an exporter's queue.
inline constexpr const char* exporter_reader = "exporter";

struct QueueFolder {
  queue::FileSystem& files;
  std::string own;                  // The one in the component's data folder.
  std::string stored;               // The one in an otelcol.storage.file; empty if there is none.
  std::vector<std::string> former;  // Others whose data belongs to this queue.

  const std::string& path() const { return stored.empty() ? own : stored; }
  // Tells whether an earlier run may have left something.
  bool exists() const;
  // Moves what waits in other folders into the log, which is in path() and has its readers. A file
  // beside the own folder remembers the storage, which the next configuration may not name.
  void take_over(queue::Log& log, otlp::Signal signal, const Logger& logger) const;
  // Removes the queue with whatever is in it.
  Result<> destroy() const;
};

}  // namespace alloy::otelcol
