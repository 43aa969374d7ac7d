// Writes addresses in their canonical form (RFC 5952), as Go does.
#pragma once

#include <arpa/inet.h>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "base/memory/scratch.h"

namespace alloy::otelcol::receiver_zipkin {

// Formats an address of 4 or 16 bytes, as in "10.0.0.1". Returns "" for other sizes.
inline std::string_view keep_address(Scratch& scratch, std::string_view bytes) {
  if (bytes.size() != 4 && bytes.size() != 16) return {};
  constexpr std::string_view mapped_prefix("\0\0\0\0\0\0\0\0\0\0\xff\xff", 12);
  if (bytes.starts_with(mapped_prefix)) bytes.remove_prefix(mapped_prefix.size());
  char text[INET6_ADDRSTRLEN];
  ::inet_ntop(bytes.size() == 4 ? AF_INET : AF_INET6, bytes.data(), text, sizeof text);
  const std::string_view written(text);
  if (bytes.size() == 4 || !written.contains('.')) return scratch.keep(written);
  // inet_ntop() writes an address such as "::a00:1" as "::10.0.0.1", so it is formatted here.
  const auto group = [&](size_t at) {
    return static_cast<uint8_t>(bytes[at]) << 8 | static_cast<uint8_t>(bytes[at + 1]);
  };
  return scratch.keep(std::string_view(fmt::format("::{:x}:{:x}", group(12), group(14))));
}

// Rewrites the text of an IPv6 address in canonical form. Any other text stays as it is.
inline std::string_view keep_ipv6_text(Scratch& scratch, std::string_view text) {
  char bytes[16];
  if (text.empty() || ::inet_pton(AF_INET6, std::string(text).c_str(), bytes) != 1) return text;
  return keep_address(scratch, {bytes, sizeof bytes});
}

}  // namespace alloy::otelcol::receiver_zipkin
