// Collects the response body of a probe. A hundred probes may be downloading at once.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"
#include "base/memory/memory_limit.h"

namespace alloy::net {

// Fails if a large body would take the program beyond its memory limit.
inline Result<> append_within_memory(std::string& body, std::string_view piece) {
  constexpr size_t step_bytes = 256 << 10;
  const size_t size = body.size() + piece.size();
  const size_t copied = size > body.capacity() ? body.size() : 0;
  const bool is_due = size / step_bytes != body.size() / step_bytes || copied > step_bytes;
  if (is_due && program_memory_limit() > 0) {
    if (resident_bytes() + copied + step_bytes > program_memory_limit())
      return fail("the body doesn't fit below the memory limit", ErrorKind::full);
  }
  body += piece;
  return {};
}

}  // namespace alloy::net
