// Writes the log of `alloy otel` to the places that `service.telemetry.logs.output_paths` names.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "base/system/stream_output.h"
#include "text/yaml.h"

namespace alloy::app {

// Writes the log to its files, or to standard error if none is usable. It is thread-safe.
class LogOutputs {
 public:
  // Sets the output paths, and reopens the files. Returns a warning for each unusable path.
  std::vector<std::string> open(std::span<const std::string> paths);
  // Appends the members of this map to all further lines.
  void set_fields(const YamlNode& fields);
  void write(std::string_view line);

 private:
  using Stream = std::shared_ptr<StreamOutput>;

  Mutex mutex_;
  std::vector<Stream> streams_ GUARDED_BY(mutex_);
  std::string logfmt_fields_ GUARDED_BY(mutex_);
  std::string json_fields_ GUARDED_BY(mutex_);
};

}  // namespace alloy::app
