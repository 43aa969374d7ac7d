// Writes the questions of the DNS, and reads the fields of its messages (RFC 1035, section 4).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace alloy::net {

struct DnsQuestion {
  uint16_t id = 0;
  std::string name;  // The name may have a final dot.
  uint16_t type = 0;
  uint16_t number = 1;  // The DNS class; 1 is IN.
  bool asks_recursion = true;
};

Result<std::string> write_dns_question(const DnsQuestion& question);

// Reads a message front to back. After a failure, everything that it returns is empty.
class DnsReader {
 public:
  explicit DnsReader(std::string_view message) : message_(message) {}

  bool is_broken() const { return is_broken_; }
  size_t at() const { return at_; }
  // The position must lie within the message.
  void jump(size_t at) { at_ = at; }

  std::string_view bytes(size_t size);
  std::string_view until(size_t end) { return bytes(end < at_ ? SIZE_MAX : end - at_); }
  uint32_t number(size_t size);
  uint16_t u16() { return static_cast<uint16_t>(number(2)); }
  // Reads a name, which may be compressed. The root has no labels.
  std::vector<std::string> labels();

 private:
  std::string_view message_;  // The caller owns the message.
  size_t at_ = 0;
  bool is_broken_ = false;
};

}  // namespace alloy::net
