#include "components/pyroscope/ebpf/v8/v8_code.h"

#include <cstring>

namespace alloy::pyroscope::ebpf {
namespace {

// V8 takes memory in aligned pages of this size. Only huge functions reach beyond one.
constexpr uint64_t v8_page_bytes = 256 << 10;
constexpr uint64_t v8_header_alignment = 16;
constexpr uint64_t v8_header_bytes_max = 128;
constexpr size_t v8_mark_bytes = 48;
constexpr size_t v8_inlined_calls_max = 1024;

// V8 lists the inlined calls of a function in this form.
struct V8InlinedRecord {
  uint64_t position = 0;
  int32_t literal = 0;  // The index of the called function; negative if it calls itself.
};

}  // namespace

void V8Code::add_functions(uint64_t address, std::vector<ScriptFrame>& functions) const {
  V8Position position{origins.at(static_cast<int64_t>(address - begin)).value_or(0)};
  // A call has a lower number than the calls that were inlined into it.
  for (uint64_t limit = inlined.size(); position.inlined_call() != 0;) {
    if (position.inlined_call() > limit) {
      position = {};
      break;
    }
    limit = position.inlined_call() - 1;
    const InlinedCall& call = inlined[limit];
    if (call.function) functions.push_back({call.function, position.character()});
    position = call.position;
  }
  functions.push_back({function, position.character()});
}

const V8Code* V8CodeSpace::find(uint64_t address, uint64_t now) {
  return cache_.find(address, now, heap_.memory(), [&] { return search(address, now); });
}

uint64_t V8CodeSpace::described_at(uint64_t header) {
  const V8Layout& layout = heap_.layout();
  const uint64_t map = heap_.memory().word(header);
  const bool is_apart = layout.instructions_type != 0;
  if (header_map_ == 0 &&
      heap_.type_by_map(map) == (is_apart ? layout.instructions_type : layout.code_type))
    header_map_ = map;
  if (map != header_map_ || map == 0) return 0;
  if (!is_apart) return header + 1;
  const uint64_t object = heap_.field(header + 1, 8);
  return heap_.type_of(object) == layout.code_type ? object : 0;
}

// The closure in a frame may have moved or have other code by now, and never knows the code that
// has replaced a running loop. So the header is searched in front of the address.
V8Code V8CodeSpace::search(uint64_t address, uint64_t now) {
  const V8Layout& layout = heap_.layout();
  V8Code code;
  code.begin = address - address % v8_page_bytes;
  code.end = (address | (RemoteMemory::page_bytes - 1)) + 1;
  for (uint64_t back = address % v8_header_alignment; back <= address % v8_page_bytes;
       back += v8_header_alignment) {
    const uint64_t header = address - back;
    const uint64_t object = described_at(header);
    if (object == 0) continue;
    const uint64_t begin = layout.instructions_type != 0 ? heap_.field(object, layout.code_start)
                                                         : header + layout.code_start;
    if (begin - header > v8_header_bytes_max) continue;
    const uint64_t end = begin + (heap_.field(object, layout.code_size) & UINT32_MAX);
    if (address < begin || address >= end) {
      // The code is gone, and other code may soon be there.
      code.begin = address;
      code.end = address + 1;
      break;
    }
    code.begin = begin;
    code.end = end;
    code.mark_address = header;
    code.mark = heap_.memory().text(header, v8_mark_bytes);
    read_origin(object, now, code);
    break;
  }
  return code;
}

void V8CodeSpace::read_origin(uint64_t object, uint64_t now, V8Code& code) {
  const V8Layout& layout = heap_.layout();
  const uint64_t origin = heap_.field(object, layout.code_origin);
  const std::string table = heap_.bytes_of(heap_.field(object, layout.code_origin + 8));
  if (heap_.type_of(origin) == layout.bytecode_type) {
    code.bytecode = origin;
    const std::string bytecode = heap_.fields(origin, layout.bytecode_data,
                                              std::min(heap_.length_of(origin), v8_page_bytes));
    code.origins =
        read_v8_baseline({.table = table, .bytecode = bytecode, .sizes = layout.bytecode_sizes});
    return;
  }
  code.shared = heap_.element(origin, layout.origin_shared);
  // Newer versions of V8 wrap the shared function info in another object.
  if (heap_.type_of(code.shared) != layout.shared_type) code.shared = heap_.field(code.shared, 8);
  code.function = functions_.find(code.shared, now);
  if (!code.function) return;
  code.origins = read_v8_positions(table, layout.position_flags);
  const uint64_t literals = heap_.element(origin, layout.origin_literals);
  const std::string calls = heap_.bytes_of(heap_.element(origin, layout.origin_shared + 1));
  code.inlined.resize(std::min(calls.size() / sizeof(V8InlinedRecord), v8_inlined_calls_max));
  for (size_t i = 0; i < code.inlined.size(); ++i) {
    V8InlinedRecord call;
    std::memcpy(&call, calls.data() + i * sizeof call, sizeof call);
    code.inlined[i] = {{call.position},
                       call.literal < 0
                           ? code.function
                           : functions_.find(heap_.element(literals, call.literal), now)};
  }
}

}  // namespace alloy::pyroscope::ebpf
