// Reads recordings of Java's Flight Recorder (JFR), as async-profiler writes them. A recording says
// itself what its events have; there is no specification, but OpenJDK's jdk.jfr.internal.consumer.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/error.h"

namespace alloy::pyroscope::java {

// One value: a number, a text, or what an object or array consists of.
struct RecordedValue {
  int64_t number = 0;
  std::string text;
  std::vector<RecordedValue> parts;
};

class Chunk;

struct RecordedFrame {
  std::string_view class_name;  // For example, "java/lang/Thread".
  std::string_view method;
  int64_t line = 0;
};

// An event is only valid during the callback that receives it.
class RecordedEvent {
 public:
  RecordedEvent(const Chunk& chunk, uint64_t type, const RecordedValue& value)
      : chunk_(chunk), type_(type), value_(value) {}

  std::string_view name() const;  // For example, "jdk.ExecutionSample".
  // Returns a numeric field, or 0 if it doesn't exist.
  int64_t number(std::string_view field) const;
  int64_t nanoseconds(std::string_view field) const;
  // The text of a field, or the name of what it refers to, such as a state.
  std::string_view name_in(std::string_view field) const;
  // The name of the thread that the event is about, or "".
  std::string_view thread_name() const;
  // The innermost frame first.
  std::vector<RecordedFrame> stack() const;

 private:
  const Chunk& chunk_;
  const uint64_t type_;
  const RecordedValue& value_;
};

Result<> read_flight_recording(std::string_view file,
                               const std::function<void(const RecordedEvent&)>& visit);

}  // namespace alloy::pyroscope::java
