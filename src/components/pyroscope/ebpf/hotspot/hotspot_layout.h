// The layout of HotSpot's structures. HotSpot describes them for debuggers in the tables
// gHotSpotVMStructs and gHotSpotVMTypes, so nothing here depends on a version number.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "components/pyroscope/ebpf/native/elf_lookup.h"
#include "components/pyroscope/ebpf/remote_memory.h"

namespace alloy::pyroscope::ebpf {

struct HotSpotField {
  uint64_t offset = 0;  // The field's offset, a static field's address, or a type's size.
  uint8_t bytes = 0;    // The field's size; 0 if this version lacks the field.

  explicit operator bool() const { return bytes != 0; }
  // Returns the field's value in an object, as an unsigned number.
  uint64_t in(uint64_t object, RemoteMemory& memory) const;
  // Returns an address that some versions store as it is, and others as a distance from the object.
  uint64_t address_in(uint64_t object, RemoteMemory& memory) const {
    return in(object, memory) + (bytes == sizeof(uint64_t) ? 0 : object);
  }
};

struct HotSpotLayout {
  // Java 8 has one heap for generated code, and later versions have a list.
  HotSpotField only_heap, heaps, list_length, list_data;
  HotSpotField heap_memory, heap_segments, heap_segment_bits, space_begin, space_end, block_bytes;
  // A blob is a piece of generated code.
  HotSpotField blob_name, blob_code, blob_code_end, frame_words, frame_complete;
  // These are in the blob of a compiled method. Newer versions keep parts of it elsewhere.
  HotSpotField compiled_method, compile_id, deoptimizer, original_instruction;
  HotSpotField metadata, scopes, places, places_end, constant_part, changing_part, relocation_bytes;
  HotSpotField place_bytes, place_offset, place_scope;
  // The body is the part of a method that never changes. Its bytecode follows it.
  HotSpotField method_body, body_bytes, body_pool, body_flags, body_code_bytes, body_name,
      body_signature;
  HotSpotField pool_bytes, pool_class, pool_file, class_file, class_name;
  HotSpotField symbol_length, symbol_text, version;

  // From Java 20 on, compressed numbers contain no zeroes.
  bool has_numbers_without_zero = false;
};

// The symbols that hotspot_layout() needs.
std::span<const std::string_view> hotspot_names();
// `addresses` are those of hotspot_names(). Returns nothing if the tables lack something.
std::optional<HotSpotLayout> hotspot_layout(std::span<const NamedAddress> addresses,
                                            RemoteMemory& memory);

}  // namespace alloy::pyroscope::ebpf
