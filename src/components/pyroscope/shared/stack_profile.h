// A profile under construction: stacks of named functions with values, for pprof's format
// (github.com/google/pprof, profile.proto).
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/clock.h"

namespace alloy::pyroscope {

class StackProfile {
 public:
  struct ValueType {
    std::string_view type;  // For example, "cpu".
    std::string_view unit;  // For example, "nanoseconds".
  };
  struct Frame {
    std::string_view function;
    std::string_view file = {};
    int64_t line = 0;
  };

  // `types` are the values of each sample, and `period` is the distance between samples.
  StackProfile(std::vector<ValueType> types, ValueType period_type, int64_t period)
      : types_(std::move(types)), period_type_(period_type), period_(period) {}

  // Returns the number that represents a frame in stacks.
  uint64_t locate(const Frame& frame);
  // Adds values to those of a stack, the innermost frame first. Stacks with other labels are
  // others.
  struct SampleLabel {
    std::string_view name;
    std::string_view text;
  };
  void add(std::vector<uint64_t> stack, std::span<const int64_t> values,
           std::span<const SampleLabel> labels = {});

  size_t size() const { return stacks_.size(); }
  // Returns the uncompressed pprof message.
  std::string encode(WallTime started, Duration duration) const;

 private:
  struct Location {
    uint64_t function = 0;
    int64_t line = 0;
  };
  struct Function {
    uint64_t name = 0;
    uint64_t file = 0;
  };
  struct Stack {
    std::vector<uint64_t> locations;
    std::vector<uint64_t> labels;  // Label names and values alternate.
    auto operator<=>(const Stack&) const = default;
  };
  uint64_t intern(std::string_view text);

  std::vector<ValueType> types_;
  ValueType period_type_;
  int64_t period_;
  std::vector<std::string> texts_ = {""};
  std::unordered_map<std::string, uint64_t> text_ids_ = {{"", 0}};
  std::map<std::pair<uint64_t, uint64_t>, uint64_t> function_ids_;  // The key is the name and file.
  std::vector<Function> functions_;
  // The key is the function and line.
  std::map<std::pair<uint64_t, int64_t>, uint64_t> location_ids_;
  std::vector<Location> locations_;
  std::map<Stack, std::vector<int64_t>> stacks_;
};

}  // namespace alloy::pyroscope
