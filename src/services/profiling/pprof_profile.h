// A profile of this process in pprof's format (profile.proto): stacks with values, function names,
// and the memory mappings that let tools resolve the remaining addresses.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/clock.h"

namespace alloy {

struct ProfileValueType {
  std::string_view type;  // The type of the samples, such as "cpu".
  std::string_view unit;  // For example "nanoseconds".
};

class PprofProfile {
 public:
  // `types` are the values of each sample, and `period` is the distance between samples.
  PprofProfile(std::vector<ProfileValueType> types, ProfileValueType period_type, uint64_t period);

  // Adds values to those of a stack: return addresses, the innermost first.
  void add(std::span<void* const> stack, std::span<const uint64_t> values);

  // Returns the profile as a gzipped protobuf message.
  std::string encode(WallTime started, Duration duration) const;

 private:
  std::vector<ProfileValueType> types_;
  ProfileValueType period_type_;
  uint64_t period_;
  std::map<std::vector<void*>, std::vector<uint64_t>> stacks_;
};

}  // namespace alloy
