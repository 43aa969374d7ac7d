// `alloy run` asks the system for limits and protection here, before it begins.
#pragma once

#include <cstdint>

namespace alloy::app {

// Allows as many open files as the system lets it; makes new files unreadable for other users; has
// crashes leave no core file, which would hold every secret of the configuration, unless
// GOTRACEBACK=crash asks for one. Fits the budgets of requests to the memory limit, 0 for none.
void set_up_process(uint64_t memory_limit);

// Returns the number of cores, which is at least 1.
unsigned core_count();

}  // namespace alloy::app
