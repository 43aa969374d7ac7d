// ASN.1's basic encoding rules (X.690), as far as SNMP uses them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace alloy::net {

// An object id such as "1.3.6.1", as a list of numbers.
using ObjectId = std::vector<uint32_t>;

namespace ber {

inline constexpr uint8_t integer = 0x02;
inline constexpr uint8_t octets = 0x04;
inline constexpr uint8_t null = 0x05;
inline constexpr uint8_t object_id = 0x06;
inline constexpr uint8_t sequence = 0x30;

// Encodes a BER element: the tag, the length and the content.
std::string write(uint8_t tag, std::string_view content);
std::string write_integer(int64_t value);
std::string write_object_id(const ObjectId& id);

struct Element {
  uint8_t tag = 0;
  std::string_view content;
};

// Reads a sequence of BER elements.
class Reader {
 public:
  explicit Reader(std::string_view bytes) : rest_(bytes) {}

  bool at_end() const { return rest_.empty(); }
  std::string_view rest() const { return rest_; }
  Result<Element> next();
  // The content of the next element, which has to have the tag.
  Result<std::string_view> next(uint8_t tag);
  Result<int64_t> next_integer();

 private:
  std::string_view rest_;
};

// The content of an integer; signed, as all are but counters.
Result<int64_t> read_integer(std::string_view content);
Result<uint64_t> read_unsigned(std::string_view content);
Result<ObjectId> read_object_id(std::string_view content);

}  // namespace ber
}  // namespace alloy::net
