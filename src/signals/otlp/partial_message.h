// Reads spans or log records one at a time, and decodes only the fields in use. Changed fields
// replace the old ones within the original bytes.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "signals/otlp/byte_writer.h"
#include "signals/otlp/messages.h"
#include "signals/otlp/used_fields.h"

namespace alloy::otlp {

template <class T>
class PartialMessage {
 public:
  // `used` and `scratch` must outlive this object.
  PartialMessage(const UsedFields& used, Scratch& scratch);

  // Loads another, already validated message. Returns false if its fields aren't in the usual
  // ascending order; it then has to be decoded whole.
  bool read(std::string_view encoded);
  // The fields that are not in use look as if they weren't there.
  const Lazy<T>& message() const { return message_; }
  // Returns the whole message as it is now, in the scratch memory.
  std::string_view encode();

 private:
  // The byte range of a field in use. Each field number ends with an empty range, where new fields
  // are inserted.
  struct Place {
    uint32_t number;
    const char* begin;
    const char* end;
  };

  void clear();
  void end_fields(uint32_t numbers, const char* at);

  const UsedFields& used_;
  Scratch& scratch_;
  const uint32_t attributes_number_;
  const Lazy<T> unchanged_;  // The handle as it is before anybody changes the message.
  T& content_;
  Lazy<T> message_;
  std::string_view encoded_;
  std::vector<Place> places_;  // The used fields, in the order of the encoded message.
  std::string fields_;         // The current encoding of the fields in use.
};

}  // namespace alloy::otlp
