#include "components/otelcol/exporter/clickhouse/native_protocol.h"

#include <fmt/format.h>

#include "base/protobuf.h"
#include "base/text.h"

namespace alloy::otelcol::exporter_clickhouse {
namespace {

// Servers speak the revision of an older client. Later ones let them send their logs, for which
// we would have to read columns.
constexpr uint64_t protocol_revision = 54401;
constexpr std::string_view client_name = "Alloy";

enum class ClientCode : uint8_t { hello = 0, query = 1, data = 2 };
enum class ServerCode : uint8_t {
  hello = 0,
  data = 1,
  exception = 2,
  progress = 3,
  end_of_stream = 5,
  profile_info = 6
};

// Numbers and texts are written as in protobuf, without tags.
struct PacketWriter {
  std::string out;

  PacketWriter& code(ClientCode code) { return number(static_cast<uint64_t>(code)); }
  PacketWriter& number(uint64_t number) {
    protobuf::append_varint(out, number);
    return *this;
  }
  PacketWriter& text(std::string_view text) {
    number(text.size()).out += text;
    return *this;
  }
  PacketWriter& client() { return text(client_name).number(1).number(0).number(protocol_revision); }
};

// The bytes of an empty block: no table name, field 1 (is an overflow), field 2 (bucket -1), a 0
// that ends the fields, and zero columns and rows.
constexpr std::string_view empty_block("\0\1\0\2\xff\xff\xff\xff\0\0\0", 11);

}  // namespace

// No database is chosen, because it may not exist yet.
std::string hello_packet(const Login& login) {
  PacketWriter packet;
  packet.code(ClientCode::hello).client().text("").text(login.user).text(login.password);
  return std::move(packet.out);
}

std::string query_packets(std::string_view statement) {
  constexpr uint64_t initial_query = 1;
  constexpr uint64_t over_tcp = 1;
  constexpr uint64_t to_completion = 2;
  PacketWriter packet;
  packet.code(ClientCode::query).text("");  // The server chooses the id.
  // These would be the user, the id and the address of a query that another server passes on.
  packet.number(initial_query).text("").text("").text("0.0.0.0:0");
  // These fields are the client's user, host, version, quota key and patch version.
  packet.number(over_tcp).text("").text("").client().text("").number(0);
  // There are neither settings nor compression.
  packet.text("").number(to_completion).number(0).text(statement);
  packet.code(ClientCode::data).out += empty_block;
  return std::move(packet.out);
}

Result<std::optional<ServerPacket>> read_server_packet(std::string_view bytes) {
  ProtobufReader in(bytes);
  const auto text = [&] { return in.take(in.varint()); };
  // In `fields`, 'n' skips a number, 't' a text and 'b' a byte.
  const auto skip = [&](std::string_view fields) {
    for (const char field : fields) {
      if (field == 'n') in.varint();
      if (field == 't') text();
      if (field == 'b') in.take(1);
    }
  };
  ServerPacket packet;
  const uint64_t code = in.fixed(1);
  switch (static_cast<ServerCode>(code)) {
    case ServerCode::hello:
      packet.kind = ServerPacket::Kind::hello;
      skip("tnnnttn");  // The name, the version, the time zone, the display name and the patch.
      break;
    case ServerCode::exception:
      packet.kind = ServerPacket::Kind::exception;
      packet.code = static_cast<int32_t>(in.fixed(4));
      skip("t");
      packet.message = abridged(text());  // The connection isn't read after this error.
      break;
    case ServerCode::end_of_stream:
      packet.kind = ServerPacket::Kind::end_of_stream;
      break;
    case ServerCode::progress:
      skip("nnn");
      break;
    case ServerCode::profile_info:
      skip("nnnbnb");
      break;
    case ServerCode::data:
      if (const auto block = in.take(empty_block.size()); !block.empty() && block != empty_block)
        return fail("the server is too old: it doesn't take rows in the text of a statement");
      break;
    default:
      return fail(fmt::format("the packet {} is not of ClickHouse's protocol over TCP", code));
  }
  if (in.is_broken()) return std::nullopt;
  packet.bytes = static_cast<size_t>(in.take(0).data() - bytes.data());
  return packet;
}

}  // namespace alloy::otelcol::exporter_clickhouse
