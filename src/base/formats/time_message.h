// Handles google.protobuf.Timestamp and Duration, which have the same fields.
#pragma once

#include "base/protobuf.h"

namespace alloy {

inline ProtobufWriter time_message(uint64_t nanoseconds) {
  constexpr uint64_t second = 1'000'000'000;
  ProtobufWriter message;
  message.number(1, nanoseconds / second);
  message.number(2, nanoseconds % second);
  return message;
}

}  // namespace alloy
