// Tells what waits in the folder of a queue. It only reads, so the queue may be in use meanwhile.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "queue/file_system.h"
#include "queue/record.h"

namespace alloy::queue {

// Tells whether a queue gives this name to one of its files.
bool is_queue_file_name(std::string_view name);

// Returns the number of items that the slowest reader hasn't finished, with those in open batches.
Result<uint64_t> count_waiting_items(FileSystem& files, const std::string& folder);
// Reads the undamaged records that the slowest reader hasn't finished, in order.
Result<> for_each_waiting(FileSystem& files, const std::string& folder,
                          const std::function<void(const Record&)>& take);

}  // namespace alloy::queue
