// Reduces the resident memory that the program's own code takes.
#pragma once

namespace alloy {

// Lets go of the code and constants of the program and its libraries that are in memory. Most of it
// ran only once, at the start; what still runs comes back from the system's file cache at once.
void release_program_code();

}  // namespace alloy
