// Serves pages whose size depends on outside data: they reserve their memory and are sent in
// pieces.
#pragma once

#include <atomic>
#include <functional>
#include <string>

#include "base/memory/memory_budget.h"
#include "net/http/http_message.h"

namespace alloy {

// Counts the memory of one HTTP response. The same amount again stays reserved while this object
// lives, because strings are copied when they grow. It is thread-safe.
class PageMemory {
 public:
  // `memory` is null where the program's limit is unknown.
  explicit PageMemory(MemoryBudget* memory) : memory_(memory) {}
  ~PageMemory();
  PageMemory(const PageMemory&) = delete;
  PageMemory& operator=(const PageMemory&) = delete;

  // Takes memory for the page. After one refusal, all further calls return false.
  bool take(size_t bytes);
  // Asks for memory that is only needed for a moment, and is no part of the page.
  bool promise(size_t bytes);
  size_t bytes() const { return bytes_; }
  bool has_refused() const { return is_short_ || bytes_ > page_bytes_max; }
  std::string reason() const;
  net::ServerResponse refusal() const;

 private:
  static constexpr size_t page_bytes_max = size_t{512} << 20;
  // The first 2 MiB need no permission, so that normal pages can still report an overload.
  static constexpr size_t step_bytes = 2 << 20;

  MemoryBudget* const memory_;
  std::atomic<size_t> bytes_ = 0;
  std::atomic<size_t> promised_bytes_ = 0;
  std::atomic<bool> is_short_ = false;
};

// Returns the next part of a page, and an empty text from its end on.
using NextPiece = std::function<Result<std::string>()>;

// A small page becomes the body. A large one is only made as fast as its client reads.
net::ServerResponse answer_in_pieces(std::string content_type, NextPiece next,
                                     size_t kept_bytes = 0);

}  // namespace alloy
