// Raw bytes as a value.
#pragma once

#include <string>

#include "values/value_size.h"

namespace alloy {

// The result of decoding base64. Expressions see an array of numbers, but it can be used wherever a
// string is needed.
class Bytes final : public MeasuredArray {
 public:
  explicit Bytes(std::string bytes) : bytes_(std::move(bytes)) {}

  const std::string& bytes() const { return bytes_; }

  size_t size() const override { return bytes_.size(); }
  Value at(size_t index) const override {
    return Value::unsigned_integer(static_cast<unsigned char>(bytes_[index]));
  }
  ValueSize unshared_size() const override {
    return {.bytes = value_overhead_bytes + bytes_.size(), .depth = 1};
  }

 private:
  std::string bytes_;
};

}  // namespace alloy
