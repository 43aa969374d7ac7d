#include "components/otelcol/receiver/fluentforward/events.h"

#include <algorithm>
#include <string>

#include "base/memory/memory_ceiling.h"
#include "base/memory/memory_share.h"
#include "components/otelcol/shared/receiving/packed_value.h"
#include "components/otelcol/shared/telemetry_builder.h"
#include "net/http/body_codec.h"
#include "text/big_endian.h"

namespace alloy::otelcol::receiver_fluentforward {
namespace {

using otlp::AnyValue;

constexpr size_t unpacked_bytes_max = 256 << 20;
// A small event may be unpacked to this size, and a larger one to so many times its own.
constexpr size_t unpacked_bytes_min = 32 << 20;
constexpr size_t packing_ratio_max = 200;
// The unpacked size only raises the memory budget up to this compression ratio.
constexpr size_t packing_ratio_usual = 32;

struct EventOptions {
  std::string_view chunk;
  std::string_view compressed;
};

class EventReader {
 public:
  Result<Event> read(std::string_view message, net::RequestMemory* memory) {
    budget_ = otlp::RequestBudget(message.size());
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
    TRY(budget_.check());
    EventOptions options;
    if (size == read + 1) {
      options = read_options(reader);
    } else if (size != read) {
      return fail("an event has an unexpected number of elements", ErrorKind::invalid);
    }
    if (reader.is_broken()) return fail("an event is malformed", ErrorKind::invalid);
    std::string unpacked;  // The records' texts point into this buffer.
    if (options.compressed == "gzip" || options.compressed == "zstd") {
      const size_t size_max =
          std::clamp(packed.size() * packing_ratio_max, unpacked_bytes_min, unpacked_bytes_max);
      TRY(unpacked, memory != nullptr ? memory->unpack(options.compressed, packed, size_max)
                                      : net::unpack_body(options.compressed, packed, size_max));
      budget_ = otlp::RequestBudget(std::min(unpacked.size(), packed.size() * packing_ratio_usual));
      packed = unpacked;
    }
    for (MessagePackReader entries(packed); !entries.at_end();) {
      read_entry(entries);
      TRY(budget_.check());
      if (entries.is_broken()) return fail("packed records are malformed", ErrorKind::invalid);
    }
    return Event{.logs = builder_.build(), .chunk = options.chunk};
  }

 private:
  // Reads a [time, record] pair. In version 2 of the format, the time is a list with metadata.
  void read_entry(MessagePackReader& reader) {
    if (reader.array() != 2) return reader.refuse();
    read_record(reader);
  }

  // Reads a time given as seconds, or as a MessagePack extension with nanoseconds.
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
    const uint64_t bits = from_big_endian(time.bytes);
    return (bits >> 32) * 1'000'000'000 + (bits & 0xffffffffU);
  }

  void read_record(MessagePackReader& reader) {
    if (!budget_.add_items(1) || !budget_.add_repeated(tag_.size())) return reader.refuse();
    if (scope_ == nullptr) scope_ = &builder_.add_scope(builder_.add_resource());
    otlp::LogRecord& record = builder_.add(*scope_);
    Scratch& scratch = builder_.scratch();
    record.time_unix_nano = read_time(reader);
    const uint32_t size = reader.map();
    for (uint32_t i = 0; i < size && !reader.is_broken(); ++i) {
      const std::string_view key = reader.text();
      const AnyValue value = read_packed_value(reader, scratch, budget_);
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
  otlp::RequestBudget budget_;
};

}  // namespace

Result<Event> read_event(std::string_view message, net::RequestMemory* memory) {
  // Unlike an HTTP push, a connection has no MemoryClaim. A client never splits a refused chunk, so
  // Fluentd's usual one of 8 MB must fit under any limit.
  constexpr uint64_t ceiling_bytes_min = 128 << 20;
  const uint64_t ceiling = std::max(bytes_of_share({.parts = 1}), ceiling_bytes_min);
  TRY(auto event, under_ceiling(ceiling, [&] { return EventReader().read(message, memory); }));
  return event;
}

}  // namespace alloy::otelcol::receiver_fluentforward
