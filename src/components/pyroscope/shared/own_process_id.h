// Processes have another id in a container than outside.
#pragma once

namespace alloy::pyroscope {

// Returns the id that the process `pid` has in its own PID namespace.
int own_process_id(int pid);

}  // namespace alloy::pyroscope
