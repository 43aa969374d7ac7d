// The memory that a server reserves for one request, before it is allocated.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/error.h"

namespace alloy::net {

// The reservation ends when the object is destroyed. Only one thread may use it at a time.
class RequestMemory {
 public:
  virtual ~RequestMemory() = default;

  // Asks for what a request of this size needs in all, which may be less than before. An error of
  // the kind `full` is final; after any other, the sender should try again later.
  virtual Result<> reserve(uint64_t request_bytes) = 0;
  // How much of a request has arrived. expect() is like reserve() for an incomplete request.
  struct Progress {
    uint64_t arrived_bytes = 0;
    uint64_t announced_bytes = 0;
  };
  virtual Result<> expect(Progress progress) { return reserve(progress.announced_bytes); }
  // Tells whether reserve() has failed.
  virtual bool has_refused() const = 0;

  // Works like unpack_body(), and reserves the memory for the result before it is taken.
  Result<std::string> unpack(std::string_view encoding, std::string_view packed, size_t size_max);
};

}  // namespace alloy::net
