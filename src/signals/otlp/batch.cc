#include "signals/otlp/batch.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/formats/unicode.h"
#include "base/protobuf.h"
#include "base/text.h"
#include "signals/otlp/any_value.h"
#include "signals/otlp/bucket_limit.h"
#include "signals/otlp/field_table.h"
#include "signals/otlp/pieces.h"
#include "signals/otlp/request_budget.h"

namespace alloy::otlp {
namespace {

using namespace field_table;

// The check's action for a field. For a nested message, it is `check_message` plus its shape.
enum Step : uint8_t {
  refuse,
  skip_varint,
  skip_fixed64,
  skip_fixed32,
  skip_bytes,
  check_text,
  check_packed_fixed64,
  check_packed_varint,
  check_message,
};

constexpr uint8_t step_of(Shape shape, WireType type) {
  const bool is_anything = shape == unknown_field;
  switch (type) {
    case WireType::varint:
      return is_anything || shape == varint || shape == packed_varint ? skip_varint : refuse;
    case WireType::fixed64:
      return is_anything || shape == fixed64 || shape == packed_fixed64 ? skip_fixed64 : refuse;
    case WireType::fixed32:
      return is_anything || shape == fixed32 ? skip_fixed32 : refuse;
    case WireType::bytes:
      return is_anything || shape == binary ? skip_bytes
             : shape == text                ? check_text
             : shape == packed_fixed64      ? check_packed_fixed64
             : shape == packed_varint       ? check_packed_varint
             : shape >= any_value           ? static_cast<uint8_t>(check_message + unsigned{shape})
                                            : refuse;
  }
  return refuse;
}

constexpr uint8_t step_of(Shape message, uint64_t tag) {
  const uint64_t number = tag >> 3;
  if (number == 0 || tag >> 32 != 0) return refuse;
  const Fields& fields = fields_of[message];
  return step_of(number < fields.size() ? fields[number] : unknown_field,
                 static_cast<WireType>(tag & 7));
}

// A table of the actions for one-byte tags, which nearly all tags are.
constexpr auto steps = [] {
  std::array<std::array<uint8_t, 128>, shape_count> all = {};
  for (unsigned shape = any_value; shape < shape_count; ++shape) {
    for (unsigned tag = 0; tag < 128; ++tag) {
      all[shape][tag] = step_of(static_cast<Shape>(shape), tag);
    }
  }
  return all;
}();

constexpr int depth_max = 3 * any_value_depth_max + 10;

// A decoded varint and the address after it, which is null if the message is truncated.
struct Varint {
  const char* next;
  uint64_t value;
};

Varint read_long_varint(const char* at, const char* end) {
  uint64_t value = 0;
  for (unsigned shift = 0; shift < 64 && at != end; shift += 7) {
    const auto byte = static_cast<unsigned char>(*at++);
    value |= uint64_t{byte & 0x7fU} << shift;
    if (byte < 0x80) return {at, value};
  }
  return {nullptr, 0};
}

// Returns by value, so that the read position stays in a register.
[[gnu::always_inline]] inline Varint read_varint(const char* at, const char* end) {
  if (at != end && static_cast<unsigned char>(*at) < 0x80) [[likely]]
    return {at + 1, static_cast<unsigned char>(*at)};
  return read_long_varint(at, end);
}

// Reads eight bytes at a time. The last word may overlap the one before.
inline bool is_ascii_text(const char* at, size_t size) {
  uint64_t all = 0;
  uint64_t word = 0;
  if (size < sizeof word) {
    for (size_t i = 0; i < size; ++i) all |= static_cast<unsigned char>(at[i]);
  } else {
    std::memcpy(&all, at + size - sizeof word, sizeof word);
    for (size_t i = 0; i + sizeof word < size; i += sizeof word) {
      std::memcpy(&word, at + i, sizeof word);
      all |= word;
    }
  }
  return (all & 0x8080808080808080) == 0;
}

// Recognises the most common form of an attribute: a short key with a short text, a small number or
// a double as its value. If it returns false, the attribute may still be valid.
inline bool is_plain_attribute(const char* at, size_t size) {
  constexpr char key_tag = 0x0a;
  constexpr char value_tag = 0x12;
  const auto byte = [at](size_t place) { return static_cast<unsigned char>(at[place]); };
  if (size < 6 || size >= 0x80 || at[0] != key_tag) return false;
  const size_t value = size_t{2} + byte(1);
  if (value + 4 > size || at[value] != value_tag || value + 2 + byte(value + 1) != size)
    return false;
  const size_t content = value + 4;
  const char type = at[value + 2];
  if (type == 0x0a) [[likely]]  // The value is a string.
    return content + byte(value + 3) == size && is_ascii_text(at, size);
  if (!is_ascii_text(at, value)) return false;
  if (type == 0x21) return value + 3 + sizeof(double) == size;
  // The remaining fast cases are a boolean or an integer of one byte.
  return (type == 0x10 || type == 0x18) && content == size && byte(value + 3) < 0x80;
}

struct Tally {
  size_t items = 0;
  size_t messages = 0;      // Plain attributes aren't counted.
  size_t bucket_bytes = 0;  // The bucket bytes of the current item, over all its parts.
  size_t bucket_bytes_max = 0;
  size_t parts = 0;  // The current item's events, links, exemplars and unusual attributes.
  size_t parts_max = 0;
  bool are_texts_valid = true;

  void add(Shape message, size_t bytes) {
    ++messages;
    if (is_item(message)) {
      ++items;
      bucket_bytes = parts = 0;
    } else if (message == resource) {
      parts = 0;
    } else if (message == span_event || message == span_link || message == exemplar ||
               message == key_value) {
      parts_max = std::max(parts_max, ++parts);
    } else if (message == exponential_buckets) {
      bucket_bytes_max = std::max(bucket_bytes_max, bucket_bytes += bytes);
    }
  }
};

// Goes through a message and what is in it. False if it is broken. Every byte that arrives passes
// here, so it reads by itself instead of through a ProtobufReader.
bool check(Shape shape, const char* at, const char* end, int depth, Tally& tally) {
  if (depth > depth_max) return false;
  const auto& steps_here = steps[shape];
  while (at != end) {
    const Varint tag = read_varint(at, end);
    if (tag.next == nullptr) return false;
    const uint8_t step =
        tag.value < steps_here.size() ? steps_here[tag.value] : step_of(shape, tag.value);
    if (step < skip_bytes) {
      if (step == refuse) return false;
      if (step == skip_varint) {
        at = read_varint(tag.next, end).next;
        if (at == nullptr) return false;
        continue;
      }
      const size_t size = step == skip_fixed64 ? 8 : 4;
      if (size > static_cast<size_t>(end - tag.next)) return false;
      at = tag.next + size;
      continue;
    }
    const Varint size = read_varint(tag.next, end);
    if (size.next == nullptr || size.value > static_cast<size_t>(end - size.next)) return false;
    const char* const content = size.next;
    at = content + size.value;
    if (step == skip_bytes) continue;
    if (step == check_text) {
      if (!is_ascii_text(content, size.value) && !is_utf8({content, size.value}))
        tally.are_texts_valid = false;
    } else if (step > check_message) {
      const auto message = static_cast<Shape>(step - check_message);
      if (message == key_value && is_plain_attribute(content, size.value)) continue;
      tally.add(message, size.value);
      if (!check(message, content, at, depth + 1, tally)) return false;
    } else if (step == check_packed_fixed64) {
      if (size.value % 8 != 0) return false;
    } else {
      for (const char* each = content; each != at;) {
        each = read_varint(each, at).next;
        if (each == nullptr) return false;
      }
    }
  }
  return true;
}

Result<Tally> examine(Signal signal, std::string_view encoded) {
  Tally tally;
  if (!check(shape_of(signal), encoded.data(), encoded.data() + encoded.size(), 0, tally)) {
    return fail("malformed protobuf message", ErrorKind::invalid);
  }
  if (tally.bucket_bytes_max > point_buckets_max) {
    return std::unexpected(Error::too_large(
        fmt::format("the request is too large to process: the buckets of an exponential histogram "
                    "take more than {} KiB",
                    point_buckets_max >> 10)));
  }
  // An empty message takes two bytes on the wire, but far more once it is decoded.
  RequestBudget budget(encoded.size());
  budget.add_items(tally.items);
  budget.add_bytes(tally.messages * RequestBudget::part_bytes * 2);
  TRY(budget.check());
  return tally;
}

// A decoded request holds all its items at once. Only a nearly empty item is below 16 bytes.
Result<Tally> examine_incoming(Signal signal, std::string_view encoded) {
  TRY(const Tally found, examine(signal, encoded));
  const uint64_t limit = RequestBudget::memory_limit();
  // Exporters halve a request whose output grows too much, but can't halve an item.
  if (limit > 0 && found.parts_max > limit / 1024)
    return std::unexpected(Error::too_large(
        "the request is too large to process: an item has too many parts for the memory limit"));
  if (limit > 0 && found.items > limit / 1024 + encoded.size() / 16)
    return std::unexpected(Error::too_large(
        "the request is too large to process: it has too many items for the memory limit"));
  return found;
}

// Returns a message that was checked, with U+FFFD for the bytes of its texts that are no UTF-8.
std::string with_valid_texts(Shape shape, std::string_view message) {
  std::string repaired;
  for (ProtobufReader reader(message); reader.next();) {
    const Shape field = shape_of(shape, reader.field());
    if (field != text && field < any_value) {
      repaired += reader.whole_field();
      continue;
    }
    ProtobufWriter written;
    written.text(reader.field(), field == text ? valid_utf8(reader.bytes())
                                               : with_valid_texts(field, reader.bytes()));
    repaired += written.bytes();
  }
  return repaired;
}

// Counts without looking into items.
size_t count(Shape shape, std::string_view message) {
  size_t items = 0;
  ProtobufReader reader(message);
  while (reader.next()) {
    const Shape field = shape_of(shape, reader.field());
    if (is_item(field)) {
      ++items;
    } else if (field >= traces_data) {
      items += count(field, reader.bytes());
    }
  }
  return items;
}

}  // namespace

std::string_view name_of(Signal signal) {
  constexpr std::array<std::string_view, signal_count> names = {"traces", "metrics", "logs"};
  return names[static_cast<size_t>(signal)];
}

std::string_view items_name_of(Signal signal) {
  constexpr std::array<std::string_view, signal_count> names = {"spans", "metric_points",
                                                                "log_records"};
  return names[static_cast<size_t>(signal)];
}

Result<size_t> check_and_count(Signal signal, std::string_view encoded) {
  TRY(const Tally found, examine_incoming(signal, encoded));
  return found.items;
}

Result<size_t> check_accepted(Signal signal, std::string_view encoded) {
  TRY(const Tally found, examine(signal, encoded));
  return found.items;
}

Result<size_t> check_and_repair(Signal signal, std::string& encoded) {
  TRY(const Tally found, examine_incoming(signal, encoded));
  if (!found.are_texts_valid) encoded = with_valid_texts(shape_of(signal), encoded);
  return found.items;
}

std::optional<std::string> repair_texts(Signal signal, std::string_view encoded) {
  const auto found = examine(signal, encoded);
  if (!found || found->are_texts_valid) return std::nullopt;
  return with_valid_texts(shape_of(signal), encoded);
}

size_t count_items(Signal signal, std::string_view encoded) {
  return count(shape_of(signal), encoded);
}

std::vector<Part> split(Signal signal, std::string_view encoded, size_t items_max) {
  return split(signal, encoded, items_max, items_max);
}

std::vector<Part> split(Signal signal, std::string_view encoded, size_t first_items_max,
                        size_t items_max) {
  std::vector<Part> parts;
  PieceLimits limits{.first_items = first_items_max, .items = items_max};
  // All parts are in memory at once, so their repeated bytes are limited.
  if (const uint64_t limit = RequestBudget::memory_limit(); limit > 0)
    limits.repeated_bytes = limit / 8;
  for_each_piece(signal, encoded, limits, [&](Part part) {
    parts.push_back(std::move(part));
    return true;
  });
  return parts;
}

}  // namespace alloy::otlp
