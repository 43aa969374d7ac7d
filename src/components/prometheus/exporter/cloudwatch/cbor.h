// CBOR (RFC 8949) as CloudWatch speaks it: maps, arrays, texts, numbers and times.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace alloy::prometheus::exporter_cloudwatch {

class CborWriter {
 public:
  // Begins a map or list with this many members. In a map, each member has a name.
  CborWriter& map(size_t members) { return head(5, members); }
  CborWriter& array(size_t elements) { return head(4, elements); }
  CborWriter& text(std::string_view value) {
    head(3, value.size());
    bytes_ += value;
    return *this;
  }
  CborWriter& integer(uint64_t value) { return head(0, value); }
  CborWriter& boolean(bool value) {
    bytes_ += static_cast<char>(value ? 0xf5 : 0xf4);
    return *this;
  }
  // Seconds since the epoch.
  CborWriter& time(int64_t seconds) {
    head(6, 1);
    return seconds < 0 ? head(1, static_cast<uint64_t>(-1 - seconds))
                       : head(0, static_cast<uint64_t>(seconds));
  }

  const std::string& bytes() const { return bytes_; }

 private:
  CborWriter& head(unsigned major, uint64_t size);

  std::string bytes_;
};

struct CborValue {
  enum class Kind : uint8_t { null, boolean, number, text, array, map };

  Kind kind = Kind::null;
  double number = 0;                // The number; also used for booleans and times.
  std::string text;                 // The string; also used for byte strings.
  std::vector<CborValue> elements;  // In a map, names and values alternate.

  // A member of a map; null if it isn't there.
  const CborValue& operator[](std::string_view name) const;
};

Result<CborValue> parse_cbor(std::string_view bytes);

}  // namespace alloy::prometheus::exporter_cloudwatch
