// Cuts a large batch of lines for a receiver that makes many times as much of it. Its memory then
// follows from the size of a part, and not from what a client has put into one request.
#pragma once

#include <functional>

#include "signals/log_batch.h"

namespace alloy {

// Returns the bytes of an entry, with its line and metadata. Its labels are shared with others.
size_t bytes_of_entry(const LogEntry& entry);

// Gives the batch to `take` in parts, or as it is if it is small. The result is one of receive():
// if a part is refused and the batch comes again, the earlier parts are left out. `weigh` returns
// the bytes of an entry, and the same ones each time.
Result<> take_in_parts(const void* receiver, const LogBatch& batch,
                       const std::function<size_t(const LogEntry&)>& weigh,
                       const std::function<Result<>(const LogBatch&)>& take);

}  // namespace alloy
