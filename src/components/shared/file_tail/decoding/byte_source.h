// Reads a file by position, either its own bytes or the decompressed ones.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include "base/error.h"
#include "components/shared/file_tail/rotation/file_identity.h"

namespace alloy::file_tail {

enum class Compression : unsigned char { none, gz, z, bz2, zstd };

// Says whether tar headers in compressed data are kept or zeroed. Zeros are skipped like a hole, so
// offsets don't change.
enum class TarHeaders : unsigned char { kept, zeroed };

class ByteSource {
 public:
  virtual ~ByteSource() = default;

  // Reads data at `position` into `into`, and only returns less at the end of the file. The call
  // blocks. It is fast if positions increase or repeat the last one.
  virtual Result<size_t> read(int64_t position, std::span<char> into) = 0;

  // For a compressed file, only the byte range `packed` is read.
  static std::unique_ptr<ByteSource> create(int descriptor, Compression compression,
                                            TarHeaders headers = TarHeaders::kept,
                                            Range packed = whole_file);
};

}  // namespace alloy::file_tail
