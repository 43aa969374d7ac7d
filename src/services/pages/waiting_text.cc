#include "services/pages/waiting_text.h"

#include <algorithm>
#include <atomic>

#include "base/memory/memory_limit.h"

namespace alloy::pages {
namespace {

constexpr uint64_t waiting_bytes_min = 16 << 20;
constexpr uint64_t waiting_bytes_max = 256 << 20;
// Slow senders of large bodies can't shut out small ones.
constexpr size_t small_body_bytes = 16 << 10;

std::atomic<uint64_t> all_waiting_bytes = 0;

uint64_t room_for_waiting_texts() {
  const uint64_t limit = program_memory_limit();
  return limit == 0 ? waiting_bytes_max
                    : std::clamp(limit / 8, waiting_bytes_min, waiting_bytes_max);
}

}  // namespace

// A body that finds no room is still read to its end, since many clients only then read the answer.
Task<Result<>> WaitingText::read(net::BodyReader* body, size_t bytes_max) {
  for (size_t bytes = 0;;) {
    CO_TRY(const std::string piece, co_await body->read());
    if (piece.empty()) break;
    bytes += piece.size();
    if (bytes > bytes_max) {
      lacks_room_ = false;
      co_return fail("http: request body too large", ErrorKind::full);
    }
    if (lacks_room_) continue;
    text_ += piece;
    const uint64_t all = all_waiting_bytes += piece.size();
    lacks_room_ = all > room_for_waiting_texts() && all > bytes && bytes > small_body_bytes;
    if (lacks_room_) release();
  }
  if (lacks_room_) co_return fail("too many large requests wait, try again later", ErrorKind::full);
  co_return Result<>();
}

void WaitingText::release() {
  all_waiting_bytes -= text_.size();
  std::string().swap(text_);
}

}  // namespace alloy::pages
