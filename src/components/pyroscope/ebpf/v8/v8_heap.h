// Reads the objects of V8 in another process. A value is a small integer in the upper half of a
// word, or the address of an object plus one.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "components/pyroscope/ebpf/v8/v8_layout.h"

namespace alloy::pyroscope::ebpf {

class V8Heap {
 public:
  // A placeholder type that no heap object has.
  static constexpr uint32_t no_type = UINT32_MAX;

  V8Heap(V8Layout layout, RemoteMemory memory)
      : layout_(std::move(layout)), memory_(std::move(memory)) {}

  const V8Layout& layout() const { return layout_; }
  RemoteMemory& memory() { return memory_; }

  static bool is_object(uint64_t value) { return (value & 7) == 1 && value >> 47 == 0; }
  static bool is_integer(uint64_t value) { return (value & UINT32_MAX) == 0; }
  static int32_t integer(uint64_t value) { return static_cast<int32_t>(value >> 32); }

  // Reads a field of a heap object. Returns 0 if the value is no object.
  uint64_t field(uint64_t object, uint64_t offset) {
    return is_object(object) ? memory_.word(object - 1 + offset) : 0;
  }
  // Returns some bytes of an object as they are, or nothing.
  std::string fields(uint64_t object, uint64_t offset, size_t size) {
    return is_object(object) ? memory_.text(object - 1 + offset, size) : std::string();
  }
  // Returns the type of all objects that begin with this map.
  uint32_t type_by_map(uint64_t map);
  uint32_t type_of(uint64_t object) { return type_by_map(field(object, 0)); }

  // Returns the number of elements or bytes in an array.
  uint64_t length_of(uint64_t array);
  // Returns an array element, or 0 beyond the end. A weak reference is returned as a strong one.
  uint64_t element(uint64_t array, uint64_t index);
  // Returns the content of an array of bytes, or nothing if it is implausibly large.
  std::string bytes_of(uint64_t array);

  // Returns a short string in UTF-8, or nothing if the value is something else.
  std::string text_of(uint64_t string);
  // Calls `visit` for each UTF-16 unit. Returns false if the string is too long or unreadable.
  bool visit_text(uint64_t string, uint64_t length_max, const std::function<void(char16_t)>& visit);

 private:
  struct TextPart {
    uint64_t string = 0;
    uint64_t begin = 0;
    uint64_t length = 0;
  };
  uint32_t text_length_of(uint64_t string);
  // Works like visit_text() for a flat string, which has its own characters.
  bool visit_flat(const TextPart& part, uint32_t type, const std::function<void(char16_t)>& visit);

  V8Layout layout_;
  RemoteMemory memory_;
};

}  // namespace alloy::pyroscope::ebpf
