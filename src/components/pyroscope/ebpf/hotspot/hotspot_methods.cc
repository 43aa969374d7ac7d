#include "components/pyroscope/ebpf/hotspot/hotspot_methods.h"

#include <algorithm>

#include "components/pyroscope/ebpf/hotspot/hotspot_numbers.h"
#include "components/pyroscope/ebpf/hotspot/java_names.h"

namespace alloy::pyroscope::ebpf {
namespace {

constexpr size_t hotspot_lines_max = 1 << 14;
constexpr uint64_t hotspot_symbol_bytes_max = 4096;
constexpr uint64_t hotspot_body_bytes_max = 256;
constexpr uint64_t hotspot_has_lines_flag = 1;

}  // namespace

std::shared_ptr<const HotSpotMethod> HotSpotMethods::find(uint64_t method, uint64_t now) {
  uint64_t body = 0;
  const auto identify = [&] {
    body = layout_.method_body.in(method, memory_);
    return memory_.text(body, std::min(layout_.body_bytes.offset, hotspot_body_bytes_max));
  };
  return methods_.find(method, now, identify, [&] { return read_method(body); });
}

std::string HotSpotMethods::symbol_at(uint64_t symbol) {
  const uint64_t length = layout_.symbol_length.in(symbol, memory_);
  if (length > hotspot_symbol_bytes_max) return {};
  return memory_.text(symbol + layout_.symbol_text.offset, length);
}

std::string HotSpotMethods::constant_in(uint64_t pool, uint64_t index) {
  if (index == 0) return {};
  const uint64_t entry = memory_.word(pool + layout_.pool_bytes.offset + index * sizeof(uint64_t));
  return symbol_at(entry & ~uint64_t{1});  // Some versions keep a flag in the lowest bit.
}

// Most entries are one byte, with five bits for the step in the bytecode and three for the lines.
OffsetTable HotSpotMethods::read_lines(uint64_t table) {
  constexpr uint8_t long_entry = 0xff;
  HotSpotNumbers numbers(layout_, memory_, table);
  OffsetTable lines;
  int64_t offset = 0;
  int64_t line = 0;
  for (size_t i = 0; i < hotspot_lines_max; ++i) {
    const uint8_t entry = numbers.take_byte();
    if (entry == 0) break;
    offset += entry == long_entry ? numbers.take_signed() : entry >> 3;
    line += entry == long_entry ? numbers.take_signed() : entry & 7;
    lines.add(offset, static_cast<uint64_t>(line));
  }
  return lines;
}

std::shared_ptr<const HotSpotMethod> HotSpotMethods::read_method(uint64_t body) {
  const uint64_t pool = layout_.body_pool.in(body, memory_);
  const uint64_t owner = layout_.pool_class.in(pool, memory_);
  std::string name =
      java_name_of({.owner = symbol_at(layout_.class_name.in(owner, memory_)),
                    .name = constant_in(pool, layout_.body_name.in(body, memory_)),
                    .signature = constant_in(pool, layout_.body_signature.in(body, memory_))});
  if (name.empty()) return nullptr;
  const uint64_t file = layout_.pool_file ? layout_.pool_file.in(pool, memory_)
                                          : layout_.class_file.in(owner, memory_);
  const uint64_t bytecode = body + layout_.body_bytes.offset;
  OffsetTable lines;
  if ((layout_.body_flags.in(body, memory_) & hotspot_has_lines_flag) != 0)
    lines = read_lines(bytecode + layout_.body_code_bytes.in(body, memory_));
  return std::make_shared<HotSpotMethod>(std::move(name), constant_in(pool, file), bytecode,
                                         std::move(lines));
}

}  // namespace alloy::pyroscope::ebpf
