// Keeps a character whole that lies in two parts of a container's line.
#pragma once

#include <array>
#include <string>

#include "base/formats/unicode.h"
#include "base/text.h"
#include "components/otelcol/shared/operators/chain.h"

namespace alloy::otelcol::receiver_filelog {

// A container runtime may cut a long line within a character. The character's first bytes are kept
// in `cut` for the next part of that stream.
inline void move_cut_character(std::string& line, const operators::Chain& chain,
                               std::array<std::string, 2>& cut) {
  const size_t stream = line.find(' ') + 1;
  const size_t begin = stream + std::string_view("stdout P ").size();
  if (line.size() <= begin) return;
  std::string& kept = cut[line.compare(stream, 6, "stderr") == 0 ? 1 : 0];
  const auto top_bits = [&](size_t at) { return static_cast<unsigned char>(line[at]) & 0xC0; };
  if (top_bits(begin) == 0x80) line.insert(begin, kept);
  kept.clear();
  size_t last = line.size() - 1;
  while (last + 3 > line.size() && top_bits(last) == 0x80) --last;
  if (top_bits(last) != 0xC0 || is_utf8(line.substr(last)) || !chain.is_cut_line(line)) return;
  kept = line.substr(last);
  line.resize(last);
}

}  // namespace alloy::otelcol::receiver_filelog
