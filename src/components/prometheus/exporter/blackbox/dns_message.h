// Reads a reply of the DNS (RFC 1035), and spells its records as zone files do. That is what users
// match expressions against.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace alloy::prometheus::exporter_blackbox {

struct DnsRecord {
  std::string text;                // For example, "example.com.\t300\tIN\tA\t192.0.2.1".
  std::optional<uint32_t> serial;  // Only for SOA records.
};

struct DnsReply {
  uint16_t id = 0;
  int answer_code = 0;
  bool is_truncated = false;
  std::vector<DnsRecord> answer;
  std::vector<DnsRecord> authority;
  std::vector<DnsRecord> additional;
};

Result<DnsReply> read_dns_reply(std::string_view bytes);

}  // namespace alloy::prometheus::exporter_blackbox
