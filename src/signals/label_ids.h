// Stores the label pairs of a series compactly. Each id is a varint, and the pairs that most series
// have were created early, so their ids are small.
#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <span>
#include <vector>

#include "signals/label_pool.h"

namespace alloy {

// A view of the bytes, which belong to the series.
class LabelIds {
 public:
  class Iterator {
   public:
    using value_type = LabelId;
    using difference_type = std::ptrdiff_t;

    Iterator() = default;
    explicit Iterator(const uint8_t* at) : at_(at) {}
    LabelId operator*() const {
      const uint8_t* at = at_;
      return read(at);
    }
    Iterator& operator++() {
      (void)read(at_);
      return *this;
    }
    Iterator operator++(int) {
      const Iterator before = *this;
      ++*this;
      return before;
    }
    bool operator==(const Iterator&) const = default;

   private:
    const uint8_t* at_ = nullptr;
  };

  // `at` points to an encoded size in bytes, which is followed by the label ids.
  explicit LabelIds(const uint8_t* at) {
    const uint32_t size = read(at);
    bytes_ = {at, size};
  }

  Iterator begin() const { return Iterator(bytes_.data()); }
  Iterator end() const { return Iterator(bytes_.data() + bytes_.size()); }
  bool empty() const { return bytes_.empty(); }
  // Returns the encoded ids. Equal id lists have equal bytes.
  std::span<const uint8_t> bytes() const { return bytes_; }

  // Returns the ids as an array, for which `room` grows if necessary.
  std::span<const LabelId> unpack(std::vector<LabelId>& room) const {
    if (room.size() < bytes_.size()) room.resize(bytes_.size());
    LabelId* out = room.data();
    const uint8_t* const end = bytes_.data() + bytes_.size();
    for (const uint8_t* at = bytes_.data(); at != end;) *out++ = read(at);
    return {room.data(), out};
  }

 private:
  // Reads a varint and moves `at` behind it.
  static uint32_t read(const uint8_t*& at) {
    uint32_t value = 0;
    for (unsigned shift = 0;; shift += 7) {
      const uint8_t byte = *at++;
      value |= uint32_t{byte & 0x7fU} << shift;
      if (byte < 0x80) return value;
    }
  }

  std::span<const uint8_t> bytes_;
};

}  // namespace alloy
