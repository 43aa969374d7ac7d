#include "components/otelcol/receiver/fluentforward/events.h"

#include <string>

#include "components/otelcol/shared/receiving/message_pack.h"
#include "components/otelcol/shared/telemetry_builder.h"
#include "net/http/body_codec.h"

namespace alloy::otelcol::receiver_fluentforward {
namespace {

using otlp::AnyValue;

constexpr size_t unpacked_bytes_max = 256 << 20;

struct EventOptions {
  std::string_view chunk;
  std::string_view compressed;
};

class EventReader {
 public:
  Result<Event> read(std::string_view message) {
    MessagePackReader reader(message);
    const uint32_t size = reader.array();
    tag_ = reader.text();
    std::string_view packed;
    const PackedType second = reader.peek();
    if (second == PackedType::array) {
      const uint32_t entries = reader.array();
      for (uint32_t i = 0; i < entries && !reader.is_broken(); ++i) read_entry(reader);
    } else if (second == PackedType::text) {
      packed = reader.text();
    } else {
      read_record(reader);
    }
    const uint32_t read = second == PackedType::array || second == PackedType::text ? 2 : 3;
    EventOptions options;
    if (size == read + 1) {
      options = read_options(reader);
    } else if (size != read) {
      return fail("an event has an unexpected number of elements", ErrorKind::invalid);
    }
    if (reader.is_broken()) return fail("an event is malformed", ErrorKind::invalid);
    std::string unpacked;  // Texts of records lie in it.
    if (options.compressed == "gzip" || options.compressed == "zstd") {
      TRY(unpacked, net::unpack_body(options.compressed, packed, unpacked_bytes_max));
      packed = unpacked;
    }
    for (MessagePackReader entries(packed); !entries.at_end();) {
      read_entry(entries);
      if (entries.is_broken()) return fail("packed records are malformed", ErrorKind::invalid);
    }
    return Event{.logs = builder_.build(), .chunk = options.chunk};
  }

 private:
  // Time and record. In version 2 of the format the time is in a list, with metadata behind it.
  void read_entry(MessagePackReader& reader) {
    if (reader.array() != 2) return reader.refuse();
    read_record(reader);
  }

  // Seconds, or an extension with nanoseconds.
  static uint64_t read_time(MessagePackReader& reader) {
    const bool has_metadata = reader.peek() == PackedType::array;
    if (has_metadata && reader.array() != 2) reader.refuse();
    const uint64_t time = read_plain_time(reader);
    if (has_metadata) reader.skip();
    return time;
  }

  static uint64_t read_plain_time(MessagePackReader& reader) {
    if (reader.peek() != PackedType::extension)
      return static_cast<uint64_t>(reader.integer()) * 1'000'000'000;
    const auto time = reader.extension();
    if (time.bytes.size() != 8) return 0;
    uint64_t bits = 0;
    for (const char c : time.bytes) bits = bits << 8 | static_cast<uint8_t>(c);
    return (bits >> 32) * 1'000'000'000 + (bits & 0xffffffffU);
  }

  void read_record(MessagePackReader& reader) {
    if (scope_ == nullptr) scope_ = &builder_.add_scope(builder_.add_resource());
    otlp::LogRecord& record = builder_.add(*scope_);
    Scratch& scratch = builder_.scratch();
    record.time_unix_nano = read_time(reader);
    const uint32_t size = reader.map();
    for (uint32_t i = 0; i < size && !reader.is_broken(); ++i) {
      const std::string_view key = reader.text();
      const AnyValue value = reader.value(scratch);
      // Fluentd says "message", Fluent Bit "log".
      if (key == "message" || key == "log") {
        record.body = value;
      } else {
        put(scratch, record.attributes, key, value);
      }
    }
    put(scratch, record.attributes, "fluent.tag", AnyValue::text(tag_));
  }

  static EventOptions read_options(MessagePackReader& reader) {
    EventOptions options;
    const uint32_t size = reader.map();
    for (uint32_t i = 0; i < size && !reader.is_broken(); ++i) {
      const std::string_view key = reader.text();
      if (reader.peek() != PackedType::text) {
        reader.skip();
        continue;
      }
      const std::string_view value = reader.text();
      if (key == "chunk") options.chunk = value;
      if (key == "compressed") options.compressed = value;
    }
    return options;
  }

  TelemetryBuilder<otlp::LogRecord> builder_;
  TelemetryBuilder<otlp::LogRecord>::ScopeItems* scope_ = nullptr;
  std::string_view tag_;
};

}  // namespace

Result<Event> read_event(std::string_view message) { return EventReader().read(message); }

}  // namespace alloy::otelcol::receiver_fluentforward
