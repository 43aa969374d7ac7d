// Finds a ClickHouse server by the arguments, and runs statements there, over HTTP or TCP.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "component/component.h"
#include "components/otelcol/exporter/clickhouse/arguments.h"
#include "components/otelcol/exporter/clickhouse/native_protocol.h"
#include "signals/delivery.h"

namespace alloy::otelcol::exporter_clickhouse {

// The connection settings, merged from the endpoint and the other arguments.
struct Address {
  bool is_http = false;
  std::string host;  // The host may include a port.
  std::optional<TlsClientArguments> tls;
  Login login;
  std::string database;
  std::map<std::string, std::string> settings;  // The settings for inserts.
  std::vector<std::string> ignored;             // Parameters that only the Collector's driver uses.
};
Result<Address> address_of(const Arguments& arguments);

struct StatementFailure {
  int32_t code = 0;  // ClickHouse's error code, or 0 if it has sent none.
  std::string message;
  bool is_too_large = false;  // A proxy has refused the request as too large.
};

class Server {
 public:
  static Result<std::unique_ptr<Server>> create(const Address& address, const Arguments& arguments,
                                                const Options& component);
  virtual ~Server() = default;
  // Runs a statement, which must stay valid until the end. Several calls may run concurrently.
  virtual Task<std::optional<StatementFailure>> run(std::string_view statement, StopToken stop) = 0;
};

}  // namespace alloy::otelcol::exporter_clickhouse
