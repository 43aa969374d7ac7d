// Reduces the resident memory that the program's own code takes.
#pragma once

namespace alloy {

// Drops the pages of code and constants of the program and its libraries from memory. Most ran only
// at the start; pages that are still needed come back from the system's file cache at once.
void release_program_code();

}  // namespace alloy
