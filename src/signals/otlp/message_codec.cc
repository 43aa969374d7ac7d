// Decodes and encodes every message of messages.h by its visit().
#include <type_traits>
#include <utility>

#include "base/error.h"
#include "base/protobuf.h"
#include "signals/otlp/byte_writer.h"
#include "signals/otlp/first_field.h"
#include "signals/otlp/messages.h"
#include "signals/otlp/partial_message.h"

namespace alloy::otlp {
namespace {

// Gives absent singular message fields the scratch memory in which edit() would create them.
struct PrepareFields {
  Scratch& scratch;

  template <class T>
  void message(uint32_t, const char*, Lazy<T>& into) const {
    into = Lazy<T>(scratch);
  }
  void messages(auto&&...) const {}
};

// A field as it stands in a message.
struct PresentField {
  uint32_t number;
  bool is_bytes;
  uint64_t value;  // Either `value` or `bytes` is set.
  std::string_view bytes;
};

// The state shared by all fields of a message while it is decoded.
struct Decoding {
  Scratch& scratch;
  std::string_view encoded;  // The whole message.
  uint64_t joined = 0;       // One bit per field that was merged from several parts.
};

// Decodes the field with the number `present`, if the message has one. The number is a constant, so
// the compiler omits the code for all other fields.
template <uint32_t present>
struct DecodeField {
  const PresentField field;
  Decoding& decoding;
  bool is_known = false;

  bool is(uint32_t number) {
    if (present != number) return false;
    is_known = true;
    return true;
  }

  void text(uint32_t number, const char*, std::string_view& into) {
    if (is(number)) into = field.bytes;
  }
  void id(uint32_t number, const char*, std::string_view& into) {
    if (is(number)) into = field.bytes;
  }
  void fixed64(uint32_t number, const char*, uint64_t& into) {
    if (is(number)) into = field.value;
  }
  void fixed32(uint32_t number, const char*, uint32_t& into) {
    if (is(number)) into = static_cast<uint32_t>(field.value);
  }
  void number(uint32_t number, const char*, uint32_t& into) {
    if (is(number)) into = static_cast<uint32_t>(field.value);
  }
  void choice(uint32_t number, const char*, Temporality& into) {
    if (is(number)) into = static_cast<Temporality>(field.value);
  }
  void flag(uint32_t number, const char*, bool& into) {
    if (is(number)) into = field.value != 0;
  }
  void zigzag(uint32_t number, const char*, int32_t& into) {
    if (is(number)) into = static_cast<int32_t>(ProtobufReader::decode_zigzag(field.value));
  }
  void real(uint32_t number, const char*, double& into) {
    if (is(number)) into = std::bit_cast<double>(field.value);
  }
  void optional_real(uint32_t number, const char*, std::optional<double>& into) {
    if (is(number)) into = std::bit_cast<double>(field.value);
  }
  void real_or_integer(uint32_t real_number, const char*, uint32_t integer_number, const char*,
                       NumberValue& into) {
    if (is(real_number)) into = NumberValue::of(std::bit_cast<double>(field.value));
    if (is(integer_number)) into = NumberValue::of(static_cast<int64_t>(field.value));
  }
  void value(uint32_t number, const char*, AnyValue& into) {
    if (is(number)) into = decode_any_value(field.bytes, decoding.scratch);
  }
  void attributes(uint32_t number, const char*, Attributes& into) {
    constexpr uint32_t usual_size = 8;
    if (!is(number)) return;
    if (into.empty()) into.reserve(decoding.scratch, usual_size);
    into.push_back(decoding.scratch, decode_key_value(field.bytes, decoding.scratch));
  }
  template <class T>
  void message(uint32_t number, const char*, Lazy<T>& into) {
    if (!is(number)) return;
    if (!into.exists()) {
      into = Lazy<T>(field.bytes, decoding.scratch);
      return;
    }
    // Protobuf merges repeated occurrences of a message field, and later values win. They are
    // joined only once, since a sender may split a message into millions.
    const uint64_t bit = uint64_t{1} << (number % 64);
    if ((decoding.joined & bit) != 0) return;
    decoding.joined |= bit;
    std::string whole;
    for (ProtobufReader parts(decoding.encoded); parts.next();) {
      if (parts.field() == number) whole += parts.bytes();
    }
    into = Lazy<T>(decoding.scratch.keep(std::string_view(whole)), decoding.scratch);
  }
  template <class T>
  void messages(uint32_t number, const char*, Messages<T>& into) {
    if (is(number)) into.push_back(decoding.scratch, Lazy<T>(field.bytes, decoding.scratch));
  }
  // Senders may pack numbers or not.
  template <class T, class Read>
  void packed(uint32_t number, List<T>& into, Read read) {
    if (!is(number)) return;
    if (!field.is_bytes) {
      into.push_back(decoding.scratch, std::bit_cast<T>(field.value));
      return;
    }
    ProtobufReader numbers(field.bytes);
    while (!numbers.at_end()) into.push_back(decoding.scratch, std::bit_cast<T>(read(numbers)));
  }
  void packed_fixed64(uint32_t number, const char*, List<uint64_t>& into) {
    packed(number, into, [](ProtobufReader& numbers) { return numbers.fixed(8); });
  }
  void packed_reals(uint32_t number, const char*, List<double>& into) {
    packed(number, into, [](ProtobufReader& numbers) { return numbers.fixed(8); });
  }
  void packed_varints(uint32_t number, const char*, List<uint64_t>& into) {
    packed(number, into, [](ProtobufReader& numbers) { return numbers.varint(); });
  }
};

template <uint32_t number, class T>
bool decode_field(const PresentField& field, Decoding& decoding, T& message) {
  DecodeField<number> decode{field, decoding};
  T::visit(message, decode);
  return decode.is_known;
}

// False if the message has no such field.
template <class T, uint32_t... numbers>
bool decode_any_field(const PresentField& field, Decoding& decoding, T& message,
                      std::integer_sequence<uint32_t, numbers...>) {
  bool is_known = false;
  (void)((field.number == numbers
              ? (is_known = decode_field<numbers>(field, decoding, message), true)
              : false) ||
         ...);
  return is_known;
}

constexpr uint32_t field_number_max = 16;  // The highest field number in any message.
constexpr auto all_field_numbers = std::make_integer_sequence<uint32_t, field_number_max + 1>();

// Reads the content of the field that was found at `at`.
[[gnu::always_inline]] inline PresentField present_field(const char* at, const FoundField& found) {
  const auto type = static_cast<WireType>(*at & 7);
  if (type == WireType::bytes)
    return {.number = found.number, .is_bytes = true, .bytes = found.bytes()};
  if (type == WireType::fixed64) return {.number = found.number, .value = found.fixed64()};
  ProtobufReader reader({at, found.end});
  reader.varint();  // Skips the field's tag.
  return {.number = found.number,
          .value = type == WireType::varint ? reader.varint() : reader.fixed(sizeof(uint32_t))};
}

// Defaults are left out, as proto3 wants it.
struct EncodeField {
  ByteWriter& out;

  void text(uint32_t field, const char*, std::string_view value) const {
    if (!value.empty()) out.bytes_field(field, value);
  }
  void id(uint32_t field, const char* name, std::string_view value) const {
    text(field, name, value);
  }
  void fixed64(uint32_t field, const char*, uint64_t value) const {
    if (value != 0) out.fixed_field(field, value);
  }
  void fixed32(uint32_t field, const char*, uint32_t value) const {
    if (value != 0) out.fixed_field(field, value);
  }
  void number(uint32_t field, const char*, uint32_t value) const {
    if (value != 0) out.varint_field(field, value);
  }
  void choice(uint32_t field, const char* name, Temporality value) const {
    number(field, name, static_cast<uint32_t>(value));
  }
  void flag(uint32_t field, const char* name, bool value) const { number(field, name, value); }
  void zigzag(uint32_t field, const char*, int32_t value) const {
    if (value != 0) out.varint_field(field, protobuf::zigzag(value));
  }
  void real(uint32_t field, const char*, double value) const {
    if (std::bit_cast<uint64_t>(value) != 0) out.fixed_field(field, value);
  }
  void optional_real(uint32_t field, const char*, std::optional<double> value) const {
    if (value) out.fixed_field(field, *value);
  }
  void real_or_integer(uint32_t real_field, const char*, uint32_t integer_field, const char*,
                       const NumberValue& value) const {
    if (value.kind == NumberValue::Kind::real) {
      out.fixed_field(real_field, value.real);
    } else if (value.kind == NumberValue::Kind::integer) {
      out.fixed_field(integer_field, value.integer);
    }
  }
  void value(uint32_t field, const char*, const AnyValue& value) const {
    if (value.is(AnyKind::none)) return;
    // With too little room for its length, a long text would have to be moved.
    const size_t size_expected = value.is(AnyKind::text) ? value.as_text().size() + 2 : 0;
    out.message_field(field, size_expected, [&] { encode_any_value(value, out); });
  }
  void attributes(uint32_t field, const char*, const Attributes& attributes) const {
    for (const KeyValue& pair : attributes) encode_key_value_field(field, pair, out);
  }
  template <class T>
  void message(uint32_t field, const char*, const Lazy<T>& value) const {
    if (!value.exists()) return;
    if (!value.is_changed()) return out.bytes_field(field, value.encoded());
    out.message_field(field, value.encoded().size(), [&] { Codec<T>::encode(value.read(), out); });
  }
  template <class T>
  void messages(uint32_t field, const char* name, const Messages<T>& values) const {
    for (const Lazy<T>& each : values) {
      if (out.is_too_long()) return;
      message(field, name, each);
    }
  }
  void packed_fixed64(uint32_t field, const char*, const List<uint64_t>& values) const {
    if (values.empty()) return;
    out.bytes_field(field, {reinterpret_cast<const char*>(values.begin()), values.size() * 8ULL});
  }
  void packed_reals(uint32_t field, const char*, const List<double>& values) const {
    if (values.empty()) return;
    out.bytes_field(field, {reinterpret_cast<const char*>(values.begin()), values.size() * 8ULL});
  }
  void packed_varints(uint32_t field, const char*, const List<uint64_t>& values) const {
    if (values.empty()) return;
    out.message_field(field, values.size(), [&] {
      for (const uint64_t value : values) out.varint(value);
    });
  }
};

// Looks for changes in messages that were decoded.
struct FindChange {
  bool found = false;

  template <class T>
  void message(uint32_t, const char*, const Lazy<T>& value) {
    found = found || value.is_changed();
  }
  template <class T>
  void messages(uint32_t, const char*, const Messages<T>& values) {
    for (const Lazy<T>& each : values) {
      if (found) return;
      found = each.is_changed();
    }
  }
};

// Lets a visitor name only the kinds of fields that it cares for.
template <class Inner>
struct Only : Inner {
  using Inner::message;
  using Inner::messages;
  void text(auto&&...) {}
  void id(auto&&...) {}
  void fixed64(auto&&...) {}
  void fixed32(auto&&...) {}
  void number(auto&&...) {}
  void choice(auto&&...) {}
  void flag(auto&&...) {}
  void zigzag(auto&&...) {}
  void real(auto&&...) {}
  void optional_real(auto&&...) {}
  void real_or_integer(auto&&...) {}
  void value(auto&&...) {}
  void attributes(auto&&...) {}
  void packed_fixed64(auto&&...) {}
  void packed_reals(auto&&...) {}
  void packed_varints(auto&&...) {}
};

}  // namespace

template <class T>
void Codec<T>::decode(std::string_view encoded, Scratch& scratch, T& message) {
  T::visit(message, Only<PrepareFields>{{scratch}});
  std::string unknown;
  Decoding decoding{.scratch = scratch, .encoded = encoded};
  const char* const end = encoded.data() + encoded.size();
  for (const char* at = encoded.data(); at != end;) {
    const FoundField field = first_field(at, end);
    if (field.end == nullptr) break;
    if (!decode_any_field(present_field(at, field), decoding, message, all_field_numbers))
      unknown.append(at, field.end);
    at = field.end;
  }
  if (!unknown.empty()) message.unknown = scratch.keep(std::string_view(unknown));
}

template <class T>
void Codec<T>::encode(const T& message, ByteWriter& out) {
  T::visit(message, EncodeField{out});
  out.append(message.unknown);
}

template <class T>
void Codec<T>::encode(const T& message, std::string& out, size_t bytes_max) {
  ByteWriter writer(out, bytes_max);
  encode(message, writer);
}

template <class T>
bool Codec<T>::has_changes(const T& message) {
  Only<FindChange> search;
  T::visit(message, search);
  return search.found;
}

template <class T>
PartialMessage<T>::PartialMessage(const UsedFields& used, Scratch& scratch)
    : used_(used),
      scratch_(scratch),
      attributes_number_(field_number(&T::attributes)),
      unchanged_(std::string_view("", 0), scratch),
      content_(const_cast<T&>(unchanged_.read())) {
  constexpr size_t places_usual = 16;
  places_.reserve(places_usual);
}

template <class T>
void PartialMessage<T>::clear() {
  message_ = unchanged_;
  // This is a shortcut for the usual case that only the attributes were decoded.
  if (used_.numbers() == 1U << attributes_number_) return content_.attributes.clear();
  Attributes attributes = content_.attributes;
  attributes.clear();
  content_ = T();
  content_.attributes = attributes;  // Reuses the list's memory.
  T::visit(content_, Only<PrepareFields>{{scratch_}});
}

// Records `at` as the insertion point for new fields with these numbers, as none follow it.
template <class T>
void PartialMessage<T>::end_fields(uint32_t numbers, const char* at) {
  for (; numbers != 0; numbers &= numbers - 1) {
    places_.emplace_back(static_cast<uint32_t>(std::countr_zero(numbers)), at, at);
  }
}

template <class T>
bool PartialMessage<T>::read(std::string_view encoded) {
  clear();
  encoded_ = encoded;
  places_.clear();
  uint32_t expected = used_.numbers();
  uint32_t last = 0;
  Decoding decoding{.scratch = scratch_, .encoded = encoded};
  const char* const end = encoded.data() + encoded.size();
  for (const char* at = encoded.data(); at != end;) {
    const FoundField field = first_field(at, end);
    if (field.end == nullptr || field.number < last) return false;
    last = field.number;
    const char* const begin = std::exchange(at, field.end);
    const uint32_t bit = last <= field_number_max ? uint32_t{1} << last : 0;
    if (const uint32_t over = expected & (bit - 1)) {
      end_fields(over, begin);
      expected &= ~over;
    }
    if ((expected & bit) == 0) continue;
    if (last != attributes_number_) {
      decode_any_field(present_field(begin, field), decoding, content_, all_field_numbers);
    } else if (used_.has_attribute(key_of_attribute(field.bytes()))) {
      KeyValue& pair = content_.attributes.push_back(scratch_, {});
      // Built in place to avoid a copy.
      new (&pair) KeyValue(decode_key_value(field.bytes(), scratch_));
      // encode() identifies attributes by their key's address, so a missing key is given one.
      if (pair.key.empty()) pair.key = {begin, 0};
    } else {
      continue;
    }
    places_.emplace_back(last, begin, at);
  }
  end_fields(expected, end);
  return true;
}

template <class T>
std::string_view PartialMessage<T>::encode() {
  fields_.clear();
  Codec<T>::encode(content_, fields_);
  size_t size = encoded_.size() + fields_.size();
  for (const Place& place : places_) size -= static_cast<size_t>(place.end - place.begin);
  char* const whole = scratch_.allocate_text(size);
  char* at = whole;
  const char* rest = encoded_.data();  // The input before this is already processed.
  const KeyValue* attribute = content_.attributes.begin();
  const char* const fields_end = fields_.data() + fields_.size();
  const char* field_begin = fields_.data();
  const auto find_field = [&] {
    return field_begin != fields_end ? first_field(field_begin, fields_end) : FoundField();
  };
  FoundField field = find_field();
  const auto write_field = [&] {
    at = ByteWriter::write(at, {std::exchange(field_begin, field.end), field.end});
    field = find_field();
  };
  for (const Place& place : places_) {
    at = ByteWriter::write(at, {rest, place.begin});
    rest = place.end;
    if (place.begin == place.end) {
      while (field.end != nullptr && field.number == place.number) write_field();
    } else if (place.number == attributes_number_ && attribute != content_.attributes.end() &&
               attribute->key.data() >= place.begin && attribute->key.data() <= place.end) {
      // An attribute that wasn't removed keeps its position among the undecoded ones.
      ++attribute;
      write_field();
    }
  }
  at = ByteWriter::write(at, {rest, encoded_.data() + encoded_.size()});
  ASSERT(at == whole + size);
  return {whole, size};
}

template class PartialMessage<Span>;
template class PartialMessage<LogRecord>;

template struct Codec<Resource>;
template struct Codec<Scope>;
template struct Codec<SpanEvent>;
template struct Codec<SpanLink>;
template struct Codec<Status>;
template struct Codec<Span>;
template struct Codec<LogRecord>;
template struct Codec<Exemplar>;
template struct Codec<NumberDataPoint>;
template struct Codec<HistogramDataPoint>;
template struct Codec<ExponentialBuckets>;
template struct Codec<ExponentialHistogramDataPoint>;
template struct Codec<ValueAtQuantile>;
template struct Codec<SummaryDataPoint>;
template struct Codec<Gauge>;
template struct Codec<Histogram>;
template struct Codec<ExponentialHistogram>;
template struct Codec<Summary>;
template struct Codec<Metric>;
template struct Codec<ScopeItems<Span>>;
template struct Codec<ResourceItems<Span>>;
template struct Codec<Telemetry<Span>>;
template struct Codec<ScopeItems<LogRecord>>;
template struct Codec<ResourceItems<LogRecord>>;
template struct Codec<Telemetry<LogRecord>>;
template struct Codec<ScopeItems<Metric>>;
template struct Codec<ResourceItems<Metric>>;
template struct Codec<Telemetry<Metric>>;

}  // namespace alloy::otlp
