// Reads what Apache Thrift wrote, in place: its binary and its compact protocol
// (github.com/apache/thrift, doc/specs/thrift-binary-protocol.md, thrift-compact-protocol.md).
//
//   ThriftReader reader(ThriftReader::Protocol::compact, bytes);
//   reader.read_struct([&](const ThriftField& field) {
//     if (field.is(1, ThriftType::text)) return name = reader.text(), true;
//     return false;  // Skipped.
//   });
//   if (reader.is_broken()) ...
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "signals/otlp/request_budget.h"

namespace alloy::otelcol {

enum class ThriftType : uint8_t {
  stop,
  boolean,
  byte,
  real,
  i16,
  i32,
  i64,
  text,  // A string or binary data.
  structure,
  map,
  set,
  list,
  unknown,
};

struct ThriftField {
  int16_t id = 0;
  ThriftType type = ThriftType::stop;

  bool is(int16_t wanted_id, ThriftType wanted) const { return id == wanted_id && type == wanted; }
};

class ThriftReader {
 public:
  enum class Protocol : uint8_t { binary, compact };

  ThriftReader(Protocol protocol, std::string_view bytes)
      : protocol_(protocol), rest_(bytes), budget_(bytes.size()) {}

  // Calls `on_field(field)` for each field. The callback returns false if it didn't read the field.
  template <class OnField>
  void read_struct(const OnField& on_field) {
    if (++depth_ > depth_max) return fail();
    int16_t id = 0;
    for (ThriftField field = next_field(id); field.type != ThriftType::stop;
         field = next_field(id)) {
      if (!on_field(field)) skip(field.type);
    }
    --depth_;
  }
  // Calls `on_element()` for each element of a list or set of this type; one of another type is
  // skipped.
  template <class OnElement>
  void read_list(ThriftType type, const OnElement& on_element) {
    if (++depth_ > depth_max) return fail();
    const ListHead head = list_head();
    for (uint32_t i = 0; i < head.size && !is_broken_; ++i) {
      if (head.type == type) {
        on_element();
      } else {
        skip(head.type);
      }
    }
    --depth_;
  }

  // These read the current value, whose type must be known. number() reads integers of any size.
  int64_t number(ThriftType type);
  double real();
  bool boolean();
  std::string_view text();
  void skip(ThriftType type);

  // Reads the header of a remote call and returns the method's name. The arguments follow as a
  // struct.
  std::string_view read_call();

  bool is_broken() const { return is_broken_; }
  bool at_end() const { return rest_.empty(); }

 private:
  static constexpr int depth_max = 32;
  struct ListHead {
    ThriftType type = ThriftType::stop;
    uint32_t size = 0;
  };

  void fail() {
    is_broken_ = true;
    rest_ = {};
  }
  ThriftField next_field(int16_t& last_id);
  ListHead list_head();
  void skip_map();
  uint64_t big_endian(size_t size);
  uint64_t varint();
  int64_t zigzag();
  std::string_view take(uint64_t size);

  const Protocol protocol_;
  std::string_view rest_;
  otlp::RequestBudget budget_;  // Limits the number of structs in all lists.
  int depth_ = 0;
  bool is_broken_ = false;
  std::optional<bool> field_boolean_;  // The compact protocol puts booleans in the field header.
};

}  // namespace alloy::otelcol
