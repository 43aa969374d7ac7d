// A file to which whole records are appended, and which is rotated when it is full.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/error.h"
#include "base/system/stream_output.h"

namespace alloy::otelcol::exporter_file {

// Decides when a file is rotated, and how long rotated files are kept. As in Grafana Alloy, their
// names contain the time: out-2026-01-31T12-00-00.000-size.json beside out.json.
struct Rotation {
  uint64_t bytes_max = 0;
  int64_t days_max = 0;     // 0 means no age limit.
  int64_t backups_max = 0;  // 0 keeps all rotated files.
  bool uses_local_time = false;
};

// The class isn't thread-safe.
class RotatedFile {
 public:
  enum class Start : uint8_t { empty, append };

  static Result<std::unique_ptr<RotatedFile>> open(std::string path, Start start,
                                                   std::optional<Rotation> rotation, Clock& clock);
  ~RotatedFile();
  RotatedFile(const RotatedFile&) = delete;
  RotatedFile& operator=(const RotatedFile&) = delete;

  // After an error nothing of the record is in the file. A pipe gets the rest of it later.
  Result<> write(std::string_view record);
  // Does the same for a record of this size, which `make` passes on piece by piece.
  using Make = std::function<void(const std::function<void(std::string_view)>& take)>;
  Result<> write(size_t size, const Make& make);
  // Returns the descriptors of this file and of rotated files that may have unsynced data. The
  // caller syncs and closes them elsewhere, while writing continues.
  std::vector<int> take_unsynced();

  void set_rotation(std::optional<Rotation> rotation) { rotation_ = rotation; }
  const std::string& path() const { return path_; }

 private:
  RotatedFile(std::string path, std::optional<Rotation> rotation, Clock& clock)
      : path_(std::move(path)), rotation_(rotation), clock_(clock) {}

  Result<> open_file(Start start);
  Result<> write_to_stream(size_t size, const Make& make);
  // Rotates the file. Blocks if earlier rotated files still wait for take_unsynced().
  Result<> put_aside();
  void remove_old() const;

  const std::string path_;
  std::optional<Rotation> rotation_;
  Clock& clock_;
  int file_ = -1;
  std::optional<StreamOutput> stream_;  // Set if the file is a pipe or a terminal.
  uint64_t size_ = 0;
  bool is_synced_ = true;
  std::vector<int> put_aside_;  // Rotated files that aren't synced yet.
};

// Syncs the file to disk and closes it. The call blocks.
Result<> sync_and_close(int file);

}  // namespace alloy::otelcol::exporter_file
