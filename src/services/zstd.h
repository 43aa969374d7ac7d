// Zstandard (RFC 8878) for what is written in one piece.
#pragma once

#include <string>
#include <vector>

namespace alloy {

// Compresses the concatenated pieces, favouring speed. Each piece is freed once it has been read.
std::string zstd(std::vector<std::string> pieces);

}  // namespace alloy
