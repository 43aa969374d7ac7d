#include "components/pyroscope/ebpf/v8/v8_heap.h"

#include <algorithm>
#include <vector>

#include "base/text.h"

namespace alloy::pyroscope::ebpf {
namespace {

constexpr uint64_t v8_array_bytes_max = 256 << 10;
constexpr uint64_t v8_name_length_max = 4096;
constexpr size_t v8_text_parts_max = 256;

// These offsets are the same in all versions of V8.
constexpr uint64_t v8_map_type = 12;
constexpr uint64_t v8_array_length = 8;
constexpr uint64_t v8_array_data = 16;
constexpr uint64_t v8_string_length = 12;
constexpr uint64_t v8_string_first = 16;   // Offset of the characters or the underlying string.
constexpr uint64_t v8_string_second = 24;  // A string's second part, offset or address.

// The type of a string consists of these bits.
constexpr uint32_t v8_form_mask = 7;
constexpr uint32_t v8_one_byte_flag = 8;
constexpr uint32_t v8_no_address_flag = 16;
enum V8StringForm : uint8_t {
  v8_sequence = 0,
  v8_pair = 1,
  v8_external = 2,
  v8_slice = 3,
  v8_forwarded = 5,
};

}  // namespace

uint32_t V8Heap::type_by_map(uint64_t map) {
  return is_object(field(map, 0)) ? memory_.record<uint16_t>(map - 1 + v8_map_type) : no_type;
}

uint64_t V8Heap::length_of(uint64_t array) {
  const uint64_t length = field(array, v8_array_length);
  return is_integer(length) ? length >> 32 : length & UINT32_MAX;
}

uint64_t V8Heap::element(uint64_t array, uint64_t index) {
  if (index >= length_of(array)) return 0;
  constexpr uint64_t weak_flag = 2;
  return field(array, v8_array_data + index * sizeof(uint64_t)) & ~weak_flag;
}

std::string V8Heap::bytes_of(uint64_t array) {
  const uint64_t size = length_of(array);
  return size <= v8_array_bytes_max ? fields(array, v8_array_data, size) : std::string();
}

uint32_t V8Heap::text_length_of(uint64_t string) {
  return is_object(string) ? memory_.record<uint32_t>(string - 1 + v8_string_length) : 0;
}

bool V8Heap::visit_flat(const TextPart& part, uint32_t type,
                        const std::function<void(char16_t)>& visit) {
  uint64_t address = part.string - 1 + v8_string_first;
  if ((type & v8_form_mask) == v8_external) {
    if ((type & v8_no_address_flag) != 0) return false;
    address = field(part.string, v8_string_second);
  }
  const size_t width = (type & v8_one_byte_flag) != 0 ? 1 : 2;
  for (uint64_t done = 0; done < part.length; done += RemoteMemory::page_bytes) {
    const size_t count = std::min<uint64_t>(part.length - done, RemoteMemory::page_bytes);
    const std::string bytes = memory_.text(address + (part.begin + done) * width, count * width);
    if (bytes.empty()) return false;
    for (size_t at = 0; at < bytes.size(); at += width) {
      const unsigned high = width == 2 ? static_cast<uint8_t>(bytes[at + 1]) : 0;
      visit(static_cast<char16_t>(high << 8 | static_cast<uint8_t>(bytes[at])));
    }
  }
  return true;
}

bool V8Heap::visit_text(uint64_t string, uint64_t length_max,
                        const std::function<void(char16_t)>& visit) {
  // A stack of the parts to visit.
  std::vector<TextPart> parts = {{string, 0, text_length_of(string)}};
  if (parts.back().length > length_max) return false;
  for (size_t i = 0; !parts.empty() && i < v8_text_parts_max; ++i) {
    const TextPart part = parts.back();
    parts.pop_back();
    const uint32_t type = type_of(part.string);
    if (type >= layout_.first_other_type) return false;
    const uint32_t form = type & v8_form_mask;
    if (form == v8_sequence || form == v8_external) {
      if (!visit_flat(part, type, visit)) return false;
      continue;
    }
    const uint64_t first = field(part.string, v8_string_first);
    const uint64_t second = field(part.string, v8_string_second);
    if (form == v8_pair) {
      const uint64_t middle = text_length_of(first);
      const uint64_t front = std::min(part.length, middle - std::min(middle, part.begin));
      parts.push_back({second, part.begin - std::min(middle, part.begin), part.length - front});
      parts.push_back({first, part.begin, front});
    } else {
      parts.push_back({first, part.begin + (form == v8_slice ? second >> 32 : 0), part.length});
    }
  }
  return parts.empty();
}

std::string V8Heap::text_of(uint64_t string) {
  std::u16string units;
  if (!visit_text(string, v8_name_length_max, [&](char16_t unit) { units += unit; })) return {};
  std::string text;
  for (size_t i = 0; i < units.size(); ++i) {
    char32_t character = units[i];
    if (character >> 10 == 0xd800 >> 10 && i + 1 < units.size() &&
        units[i + 1] >> 10 == 0xdc00 >> 10)
      character = 0x10000 + ((character & 0x3ff) << 10 | (units[++i] & 0x3ff));
    append_utf8(text, character >> 11 == 0xd800 >> 11 ? U'\ufffd' : character);
  }
  return text;
}

}  // namespace alloy::pyroscope::ebpf
