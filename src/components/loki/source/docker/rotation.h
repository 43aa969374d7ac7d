// Reads from a container's settings how the engine rotates its log, which decides what its answers
// may leave out.
#pragma once

#include "text/json_document.h"

namespace alloy::loki::source_docker {

struct Rotation {
  double file_bytes = 0;  // The size of a log file, or 0 if the log isn't rotated.
  bool keeps_files = false;
  bool compresses = false;
};
Rotation read_rotation(JsonNode log_config);

}  // namespace alloy::loki::source_docker
