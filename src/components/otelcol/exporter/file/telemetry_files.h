// The file, or the files by group, that telemetry is written to.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <unordered_set>
#include <vector>

#include "base/mutex.h"
#include "components/otelcol/exporter/file/arguments.h"
#include "components/otelcol/exporter/file/rotated_file.h"
#include "components/otelcol/shared/exporting/output_budget.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol::exporter_file {

// The class is thread-safe.
class TelemetryFiles {
 public:
  TelemetryFiles(Clock& clock, const OutputLimits& limits) : clock_(clock), limits_(limits) {}

  // Opens the file, unless there is one per group. After an error, nothing has changed.
  Result<> configure(const Arguments& arguments);

  struct Outcome {
    size_t written = 0;  // The number of items written.
    size_t dropped = 0;  // Items whose resource lacks the attribute to group by.
    size_t failed = 0;   // Items of groups whose file couldn't be written while others could.
    std::string problem;
  };
  // Fails if nothing of the batch was written that should have been.
  Result<Outcome> write(const otlp::Batch& batch);
  // Syncs the written data to disk. This blocks the caller, but not the writers.
  Result<> sync();
  void close();

 private:
  struct Open {
    std::unique_ptr<RotatedFile> file;
    uint64_t used_at = 0;
  };
  struct Group {
    std::string encoded;
    size_t items = 0;
  };

  Result<std::string> path_of(std::string_view group) const REQUIRES(mutex_);
  Result<RotatedFile*> file_at(const std::string& path) REQUIRES(mutex_);
  Result<> write_to(const std::string& path, otlp::Signal signal, std::string_view encoded)
      REQUIRES(mutex_);

  Clock& clock_;
  const OutputLimits limits_;
  Mutex mutex_;
  Arguments arguments_ GUARDED_BY(mutex_);
  std::optional<Rotation> rotation_ GUARDED_BY(mutex_);
  std::map<std::string, Open> files_ GUARDED_BY(mutex_);
  // Hashes of the paths opened so far. A file is only truncated when it is first opened.
  std::unordered_set<size_t> begun_ GUARDED_BY(mutex_);
  uint64_t uses_ GUARDED_BY(mutex_) = 0;
  bool is_open_ GUARDED_BY(mutex_) = false;
};

}  // namespace alloy::otelcol::exporter_file
