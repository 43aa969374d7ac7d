// Disk space for data that is moved out of memory for a while. The files have no name, so a crash
// leaves nothing behind. A file is deleted when its last piece is released.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/error.h"

namespace alloy::otelcol::tail_sampling {

class DiskRoom {
  struct File;

 public:
  // A range of written bytes, which keeps its file alive.
  struct Piece {
    std::shared_ptr<const File> file;
    uint64_t offset = 0;
    uint64_t size = 0;
  };

  // The folder is made when it is needed.
  explicit DiskRoom(std::string folder) : folder_(std::move(folder)) {}

  void set_limit(uint64_t bytes_max) { bytes_max_ = bytes_max; }
  // Fails with ErrorKind::full if `bytes` more would exceed the limit. It writes nothing.
  Result<> check_room(uint64_t bytes);
  // Fails at the limit as check_room() does. All of these calls block.
  Result<Piece> write(std::string_view bytes);
  static Result<> append(const Piece& piece, std::string& out);
  // Returns the size of all files, including the holes that deleted traces have left.
  uint64_t bytes() const { return *bytes_; }

 private:
  Result<std::shared_ptr<File>> make_file() const;

  const std::string folder_;
  uint64_t bytes_max_ = 0;
  std::shared_ptr<std::atomic<uint64_t>> bytes_ = std::make_shared<std::atomic<uint64_t>>(0);
  std::shared_ptr<File> current_;  // The file for the next write.
};

}  // namespace alloy::otelcol::tail_sampling
