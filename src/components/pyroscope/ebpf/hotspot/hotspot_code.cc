#include "components/pyroscope/ebpf/hotspot/hotspot_code.h"

#include <algorithm>

#include "components/pyroscope/ebpf/hotspot/hotspot_numbers.h"

namespace alloy::pyroscope::ebpf {
namespace {

constexpr uint64_t hotspot_heaps_max = 8;
constexpr size_t hotspot_segment_steps_max = 1024;
constexpr uint8_t hotspot_free_segment = 0xff;
constexpr uint64_t hotspot_frame_words_max = 1 << 16;
constexpr size_t hotspot_places_max = 1 << 15;
constexpr size_t hotspot_inlined_max = 64;
constexpr size_t hotspot_blob_name_bytes_max = 128;

}  // namespace

void HotSpotCodeHeaps::read_heaps() {
  std::vector<uint64_t> addresses;
  if (layout_.only_heap) {
    addresses.push_back(layout_.only_heap.in(0, memory_));
  } else {
    const uint64_t list = layout_.heaps.in(0, memory_);
    const uint64_t count = std::min(layout_.list_length.in(list, memory_), hotspot_heaps_max);
    for (uint64_t i = 0; i < count; ++i)
      addresses.push_back(memory_.word(layout_.list_data.in(list, memory_) + i * sizeof(uint64_t)));
  }
  heaps_.clear();
  for (const uint64_t address : addresses) {
    const uint64_t space = address + layout_.heap_memory.offset;
    heaps_.push_back(
        {.begin = layout_.space_begin.in(space, memory_),
         .end = layout_.space_end.in(space, memory_),
         .segments = layout_.space_begin.in(address + layout_.heap_segments.offset, memory_),
         .segment_bits = layout_.heap_segment_bits.in(address, memory_) % 64});
  }
}

const HotSpotCodeHeaps::Heap* HotSpotCodeHeaps::heap_of(uint64_t address) {
  // The heaps are complete before any code is generated, and never change afterwards.
  if (!has_found_code_) read_heaps();
  const auto heap = std::ranges::find_if(
      heaps_, [&](const Heap& each) { return address >= each.begin && address < each.end; });
  return heap == heaps_.end() ? nullptr : &*heap;
}

uint64_t HotSpotCodeHeaps::blob_at(const Heap& heap, uint64_t address) {
  uint64_t segment = (address - heap.begin) >> heap.segment_bits;
  for (size_t i = 0; i < hotspot_segment_steps_max; ++i) {
    const auto back = memory_.record<uint8_t>(heap.segments + segment);
    if (back == 0) return heap.begin + (segment << heap.segment_bits) + layout_.block_bytes.offset;
    if (back == hotspot_free_segment || back > segment) break;
    segment -= back;
  }
  return 0;
}

const HotSpotCode* HotSpotCodeHeaps::find(uint64_t address, uint64_t now) {
  const Heap* heap = heap_of(address);
  if (heap == nullptr) return nullptr;
  const HotSpotCode* code = cache_.find(address, now, memory_, [&] {
    const uint64_t blob = blob_at(*heap, address);
    return blob == 0 ? HotSpotCode() : read_blob(blob, now);
  });
  has_found_code_ = has_found_code_ || code != nullptr;
  return code;
}

HotSpotCode HotSpotCodeHeaps::read_blob(uint64_t blob, uint64_t now) {
  HotSpotCode code;
  const std::string name =
      memory_.terminated_text(layout_.blob_name.in(blob, memory_), hotspot_blob_name_bytes_max);
  if (name.empty()) return code;
  code.begin = layout_.blob_code.address_in(blob, memory_);
  code.end = layout_.blob_code_end.address_in(blob, memory_);
  if (const uint64_t words = layout_.frame_words.in(blob, memory_); words < hotspot_frame_words_max)
    code.frame_bytes = words * sizeof(uint64_t);
  // The offset at which the stack frame is fully set up is negative if it never is.
  if (const uint64_t offset = layout_.frame_complete.in(blob, memory_); offset <= INT16_MAX)
    code.frame_complete = code.begin + offset;
  HotSpotField mark = layout_.blob_name;
  if (name.ends_with("nmethod")) {
    code.kind = HotSpotCode::Kind::method;
    code.function = methods_.find(layout_.compiled_method.in(blob, memory_), now);
    if (!code.function) return {};
    read_compiled(blob, code);
    mark = layout_.compile_id;
  } else if (name == "Interpreter") {
    code.kind = HotSpotCode::Kind::interpreter;
  } else {
    code.function = std::make_shared<OneLine>(name, "", 0);
  }
  code.mark_address = blob + mark.offset;
  code.mark = memory_.text(code.mark_address, mark.bytes);
  return code;
}

void HotSpotCodeHeaps::read_compiled(uint64_t blob, HotSpotCode& code) {
  code.deoptimizer = layout_.deoptimizer.address_in(blob, memory_);
  code.original_instruction = layout_.original_instruction.in(blob, memory_);
  uint64_t place = 0;
  uint64_t places_end = 0;
  if (layout_.constant_part) {
    const uint64_t part = layout_.constant_part.in(blob, memory_);
    place = part + layout_.places.in(blob, memory_);
    places_end = code.scopes = part + layout_.scopes.in(blob, memory_);
    code.metadata = layout_.changing_part ? layout_.changing_part.in(blob, memory_) +
                                                layout_.relocation_bytes.in(blob, memory_)
                                          : code.end + layout_.metadata.in(blob, memory_);
  } else {
    place = layout_.places.address_in(blob, memory_);
    places_end = layout_.places_end.address_in(blob, memory_);
    code.scopes = layout_.scopes.address_in(blob, memory_);
    code.metadata = layout_.metadata.address_in(blob, memory_);
  }
  // Each entry describes the instructions before its offset, as return addresses follow calls.
  int64_t before = 0;
  for (size_t i = 0; place < places_end && i < hotspot_places_max; ++i) {
    const auto offset = static_cast<int32_t>(layout_.place_offset.in(place, memory_));
    if (offset > before) {
      code.places.add(before, layout_.place_scope.in(place, memory_));
      before = offset;
    }
    place += layout_.place_bytes.offset;
  }
  code.places.add(before, 0);
}

const std::vector<ScriptFrame>& HotSpotCodeHeaps::methods_at(const HotSpotCode& code,
                                                             uint64_t address, uint64_t now) {
  uint64_t scope = 0;
  if (address >= code.frame_complete)
    scope = code.places.at(static_cast<int64_t>(address - code.begin)).value_or(0);
  std::vector<ScriptFrame>& methods = code.known_scopes[scope];
  if (!methods.empty()) return methods;
  while (scope != 0 && methods.size() < hotspot_inlined_max) {
    HotSpotNumbers numbers(layout_, memory_, code.scopes + scope);
    scope = numbers.take();
    // The method's index and the bytecode offset both count from 1.
    const uint64_t index = numbers.take();
    const uint32_t offset = std::max(numbers.take(), 1U);
    auto method = methods_.find(memory_.word(code.metadata + (index - 1) * sizeof(uint64_t)), now);
    if (!method) break;
    methods.push_back({std::move(method), offset - 1});
  }
  // If the scopes don't lead to the compiled method, their memory has been reused meanwhile.
  if (methods.empty() || methods.back().function->name() != code.function->name())
    methods = {{code.function, 0}};
  return methods;
}

}  // namespace alloy::pyroscope::ebpf
