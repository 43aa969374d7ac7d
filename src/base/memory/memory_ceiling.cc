#include "base/memory/memory_ceiling.h"

#include <exception>

#include <fmt/format.h>

namespace alloy {

Error MemoryCeiling::refusal(uint64_t bytes_max) {
  return Error(fmt::format("the work takes more than {} MiB of memory", bytes_max >> 20),
               ErrorKind::invalid);
}

// Small allocations get a reserve, since destructors and libraries make them where nothing may
// throw. So the work nearly always fails where a string, a list or an arena grows.
void MemoryCeiling::refuse(size_t bytes) {
  constexpr size_t small_bytes_max = 32 << 10;
  constexpr int64_t reserve_bytes = 16 << 20;
  constexpr int64_t reporting_bytes = 1 << 20;
  if (std::uncaught_exceptions() > 0) return;
  if (bytes <= small_bytes_max && held_ <= end_ + reserve_bytes) return;
  // The failed work may keep its memory, so leave a little room for the code that catches Reached.
  end_ = std::max(end_, held_ - reserve_bytes + reporting_bytes);
  throw Reached();
}

void MemoryCeiling::pass_threshold() {
  threshold_ = none;
  notice_();
}

}  // namespace alloy
