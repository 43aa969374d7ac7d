// A profile in the format of pprof (github.com/google/pprof, profile.proto), looked at in place.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace alloy::pyroscope::scrape {

// A profile has thousands of samples with dozens of locations each. So nothing is allocated for one
// of them: its lists are parts of long ones. Functions and locations are named by their index here,
// and references to those that don't exist are left out.
class PprofView {
 public:
  // A range of indices in one of the lists that all samples share.
  struct Range {
    uint32_t begin = 0;
    uint32_t end = 0;
  };
  struct Function {
    std::string_view field;    // The encoded field, including its tag.
    uint64_t strings[3] = {};  // The indexes of the name, system name and file.
  };
  struct Location {
    std::string_view field;
    uint64_t hash = 0;  // The hash of its content, which is the same in each profile of a program.
    Range functions;
  };
  struct Sample {
    std::string_view message;
    uint64_t hash = 0;  // The hash of the stack and labels.
    Range locations;
    Range strings;
    Range values;
  };
  struct ValueType {
    std::string_view type;
    std::string_view unit;
  };

  // The text must outlive the view.
  static Result<PprofView> read(std::string_view profile);

  std::span<const uint32_t> functions_of(const Location& location) const {
    return part(indexes_, location.functions);
  }
  std::span<const uint32_t> locations_of(const Sample& sample) const {
    return part(indexes_, sample.locations);
  }
  // Returns the indices of the strings that the sample's labels refer to.
  std::span<const uint64_t> strings_of(const Sample& sample) const {
    return part(label_strings_, sample.strings);
  }
  // Returns the sample's values, one for each value type.
  std::span<const int64_t> values_of(const Sample& sample) const {
    return part(values_, sample.values);
  }

  std::vector<ValueType> value_types;
  std::vector<Sample> samples;
  std::vector<Location> locations;
  std::vector<Function> functions;
  std::vector<std::string_view> strings;
  // These hold all other protobuf fields unchanged, and the strings that they refer to.
  std::vector<std::string_view> other_fields;
  std::vector<uint64_t> other_strings;

 private:
  // Finds the index for an id. Profilers count ids up from 1, but the format allows any.
  class Indexes {
   public:
    static constexpr uint32_t none = UINT32_MAX;

    // Prepares a direct lookup table for the ids up to `count`.
    void expect(size_t count) { of_small_ids_.assign(count + 1, none); }
    void set(uint64_t id, size_t index);
    uint32_t find(uint64_t id) const {
      return id < of_small_ids_.size() ? of_small_ids_[id] : find_large(id);
    }

   private:
    uint32_t find_large(uint64_t id) const;

    std::vector<uint32_t> of_small_ids_;
    std::map<uint64_t, uint32_t> of_large_ids_;
  };

  template <class Item>
  static std::span<const Item> part(const std::vector<Item>& list, Range range) {
    return std::span(list).subspan(range.begin, range.end - range.begin);
  }
  std::string_view string_at(uint64_t index) const {
    return index < strings.size() ? strings[index] : std::string_view();
  }
  uint64_t hash_at(uint64_t index) const {
    return index < strings.size() ? string_hashes_[index] : 0;
  }
  // Charges memory that is about to be allocated. Returns false if it exceeds the limit.
  bool charge(size_t bytes);
  bool read_fields(std::string_view profile);
  bool read_other(std::string_view message, uint32_t field, uint64_t number);
  bool read_function(size_t index);
  bool read_location(size_t index);
  bool read_sample(Sample& sample);
  uint64_t read_label(std::string_view message, uint64_t hash);

  size_t charged_bytes_ = 0;
  std::vector<uint64_t> string_hashes_;
  std::vector<std::string_view> type_messages_;
  Indexes function_indexes_;
  Indexes location_indexes_;
  // Function indexes of locations, then location indexes of samples.
  std::vector<uint32_t> indexes_;
  std::vector<uint64_t> label_strings_;
  std::vector<int64_t> values_;
  std::vector<uint64_t> stack_;  // The ids in the sample that is being read.
};

}  // namespace alloy::pyroscope::scrape
