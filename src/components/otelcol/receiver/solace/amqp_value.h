// Values of AMQP 1.0 as they travel (docs.oasis-open.org/amqp/core/v1.0, part 1).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace alloy::otelcol::receiver_solace {

struct AmqpValue {
  enum class Kind : uint8_t { null, boolean, number, text, list, other };

  Kind kind = Kind::null;
  uint64_t code = 0;            // The code of its descriptor; 0 means none.
  uint64_t number = 0;          // The value of a number or a boolean.
  std::string_view text;        // The value of a string, symbol or binary.
  std::vector<AmqpValue> list;  // The elements of a list or an array.

  // An element of the list; what is not there is null.
  const AmqpValue& operator[](size_t index) const;
  bool is_null() const { return kind == Kind::null; }
};

// Takes one value off the front. Texts are borrowed.
Result<AmqpValue> read_amqp(std::string_view& bytes);

// Writes a list with a descriptor, which is the form of all AMQP performatives.
class AmqpWriter {
 public:
  explicit AmqpWriter(uint8_t code) : code_(code) {}

  AmqpWriter& null();
  AmqpWriter& boolean(bool value);
  AmqpWriter& number(uint32_t value);        // Writes an AMQP uint.
  AmqpWriter& text(std::string_view value);  // Writes an AMQP string.
  AmqpWriter& symbol(std::string_view value);
  AmqpWriter& binary(std::string_view value);
  AmqpWriter& described(const AmqpWriter& value);

  std::string bytes() const;

 private:
  AmqpWriter& sized(uint8_t type, std::string_view value);

  const uint8_t code_;
  uint32_t count_ = 0;
  std::string elements_;
};

}  // namespace alloy::otelcol::receiver_solace
