// The packets of ClickHouse's protocol over TCP, as far as statements without a result need them
// (clickhouse.com/docs/native-protocol). Rows travel in the text of their statement.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"

namespace alloy::otelcol::exporter_clickhouse {

struct Login {
  std::string user = "default";
  std::string password;
};

std::string hello_packet(const Login& login);
// Returns the packet of the statement, and the one that says that no tables come with it.
std::string query_packets(std::string_view statement);

struct ServerPacket {
  enum class Kind : unsigned char { hello, exception, end_of_stream, other };
  Kind kind = Kind::other;
  size_t bytes = 0;
  int32_t code = 0;  // The code and the message are only set for an exception.
  std::string message = {};
};

// Reads the first packet. Returns nothing if the bytes end before it does.
Result<std::optional<ServerPacket>> read_server_packet(std::string_view bytes);

}  // namespace alloy::otelcol::exporter_clickhouse
