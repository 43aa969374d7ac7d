// Encoded spans in little room: those of one trace repeat most of their texts.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/error.h"

namespace alloy::otelcol::tail_sampling {

class PackedSpans {
 public:
  void add(std::string_view encoded);
  // Returns the packed bytes. Those of earlier and later packings may be concatenated.
  std::string_view bytes() const { return bytes_; }
  bool empty() const { return bytes_.empty(); }
  // Empties the object and frees its memory.
  void clear();
  // Appends the unpacked spans. Fails if the bytes have changed since they were packed.
  static Result<> unpack(std::string_view packed, std::string& out);

 private:
  std::string bytes_;
  size_t open_ = 0;  // Where the last piece begins, or would begin.
};

}  // namespace alloy::otelcol::tail_sampling
