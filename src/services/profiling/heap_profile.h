// Measures where the process has allocated its memory. About one allocation per 512 KiB from
// operator new is remembered with its stack until it is freed. Linking this file replaces operator
// new and delete in the whole program, except with sanitizers, which have their own. These
// two also keep the ceilings of base/memory/memory_ceiling.h.
#pragma once

#include <cstdint>
#include <string>

namespace alloy {

// The profile in pprof's format, with the sampled sizes scaled up to what they stand for.
std::string heap_profile();
// Returns the total bytes ever allocated by operator new. A thread adds its count at each sample.
uint64_t bytes_ever_allocated();

}  // namespace alloy
