// Tells recursions whose depth users decide when they must stop.
#pragma once

namespace alloy {

// Tells whether less than an eighth of the calling thread's stack is left.
bool is_stack_nearly_full();

}  // namespace alloy
