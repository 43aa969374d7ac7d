// The memory limit of the program: GOMEMLIMIT, or most of the limit of its container's or service's
// control group.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"

namespace alloy {

struct MemoryLimit {
  uint64_t bytes = 0;  // The limit, or 0 if there is none.
  std::string source;  // It is "GOMEMLIMIT", "cgroup" or "system", or empty without a limit.
};

// Parses GOMEMLIMIT as Go's runtime does: a number of bytes, optionally followed by B, KiB, MiB,
// GiB or TiB, or "off" (0).
Result<uint64_t> parse_memory_limit(std::string_view text);

// The places to read from; tests use their own.
struct MemoryLimitSources {
  std::function<std::optional<std::string>(const char* name)> variable;
  std::string root;  // This prefix is put before the paths /proc and /sys.
};
MemoryLimitSources memory_limit_sources();

// Returns GOMEMLIMIT if it is set. Otherwise returns the share AUTOMEMLIMIT (0.9 by default, "off"
// for no limit) of the control group's limit. If no group has a limit, the share is taken of all
// memory, but only with AUTOMEMLIMIT_EXPERIMENT=system.
Result<MemoryLimit> find_memory_limit(const MemoryLimitSources& sources);

// Returns the limit of this process, which is looked up once. It is 0 without a valid one.
uint64_t program_memory_limit();

// Returns the lowest limit of the process's control groups (version 1 or 2) and their ancestors.
std::optional<uint64_t> cgroup_memory_limit(const std::string& root);

// The resident memory of the program (VmRSS).
uint64_t resident_bytes();

}  // namespace alloy
