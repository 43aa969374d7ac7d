#include "app/remotecfg/messages.h"

#include "base/protobuf.h"

namespace alloy::app::remotecfg {
namespace {

void put_attributes(ProtobufWriter& out, const Collector& collector) {
  for (const auto& [key, value] : collector.attributes) {
    ProtobufWriter entry;
    entry.text(1, key);
    entry.text(2, value);
    out.message(4, entry);
  }
}

ProtobufWriter encode_status(const StatusReport& report) {
  ProtobufWriter out;
  out.number(1, static_cast<uint64_t>(report.status));
  if (!report.error_message.empty()) out.text(2, report.error_message);
  return out;
}

// Encodes the configuration as a map of files with a single unnamed entry.
ProtobufWriter encode_effective_config(const std::string& text) {
  ProtobufWriter file;
  file.text(1, text);
  file.text(2, "text/plain");
  ProtobufWriter entry;
  entry.text(1, "");
  entry.message(2, file);
  ProtobufWriter map;
  map.message(1, entry);
  ProtobufWriter out;
  out.message(1, map);
  return out;
}

// Reads a message field by field.
class Reader {
 public:
  explicit Reader(std::string_view bytes) : wire_(bytes) {}

  bool at_end() const { return wire_.at_end(); }
  // Reads the next field into `number` or `text`.
  Result<> next() {
    TRY(const uint64_t key, varint());
    field = key >> 3;
    switch (key & 7) {
      case 0: {
        TRY(number, varint());
        return {};
      }
      case 1:
        return take(8);
      case 2: {
        TRY(const uint64_t size, varint());
        return take(size);
      }
      case 5:
        return take(4);
      default:
        return fail("malformed answer: unknown wire type", ErrorKind::invalid);
    }
  }

  uint64_t field = 0;
  uint64_t number = 0;
  std::string_view text;

 private:
  Result<uint64_t> varint() {
    const uint64_t value = wire_.varint();
    if (wire_.is_broken()) return fail("malformed answer: unterminated number", ErrorKind::invalid);
    return value;
  }
  Result<> take(uint64_t size) {
    text = wire_.take(size);
    if (wire_.is_broken()) return fail("malformed answer: cut off", ErrorKind::invalid);
    return {};
  }

  ProtobufReader wire_;
};

}  // namespace

std::string encode_register(const Collector& collector) {
  ProtobufWriter out;
  out.text(1, collector.id);
  if (!collector.name.empty()) out.text(3, collector.name);
  put_attributes(out, collector);
  return out.bytes();
}

std::string encode_get_config(const Collector& collector, const ConfigRequest& request) {
  ProtobufWriter out;
  out.text(1, collector.id);
  if (!request.hash.empty()) out.text(3, request.hash);
  put_attributes(out, collector);
  if (request.status) out.message(5, encode_status(*request.status));
  if (request.effective_config) out.message(6, encode_effective_config(*request.effective_config));
  return out.bytes();
}

std::string encode_unregister(const Collector& collector) {
  ProtobufWriter out;
  out.text(1, collector.id);
  return out.bytes();
}

Result<ConfigAnswer> decode_config_answer(std::string_view bytes) {
  ConfigAnswer answer;
  Reader reader(bytes);
  while (!reader.at_end()) {
    TRY(reader.next());
    if (reader.field == 1) answer.content = reader.text;
    if (reader.field == 2) answer.hash = reader.text;
    if (reader.field == 3) answer.not_modified = reader.number != 0;
  }
  return answer;
}

}  // namespace alloy::app::remotecfg
