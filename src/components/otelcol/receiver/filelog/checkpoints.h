// Reads how far Grafana Alloy or a Collector has got in its files. They keep that in a database of
// the library bbolt, in the folder of their storage.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "components/shared/file_tail/decoding/byte_source.h"

namespace alloy::otelcol::receiver_filelog {

struct Checkpoint {
  std::string beginning;  // The file's first bytes, which identify it.
  int64_t offset = 0;
};

Result<std::vector<Checkpoint>> parse_checkpoints(std::string_view database);

// Returns the position in the text of the file, if a checkpoint fits it. Blocks.
std::optional<int64_t> find_checkpoint(std::span<const Checkpoint> checkpoints,
                                       const std::string& path, file_tail::Compression compression);

}  // namespace alloy::otelcol::receiver_filelog
