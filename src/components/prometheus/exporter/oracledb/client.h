// A connection to an Oracle database through Oracle's client library (libclntsh.so, from the
// Instant Client), which is loaded when the first exporter needs it.
#pragma once

#include <memory>
#include <string>

#include "components/shared/sql/connection.h"

namespace alloy::prometheus::exporter_oracledb {

struct Database {
  std::string user;
  std::string password;
  std::string address;  // "host:1521/service", a name of tnsnames.ora, or a whole descriptor.
};

class Client : public sql::Connection {
 public:
  // Sets the timeout of later queries; it can't exceed the connection's limits.
  virtual void set_timeout(Duration timeout) = 0;
};

// Says why the client library can't be used.
Result<> check_library();

// Connects and logs in with a single attempt, within `limits`.
Result<std::unique_ptr<Client>> connect(const Database& database, sql::Limits limits);

// Turns "host:1521/service" into a connect descriptor with a timeout. Other addresses are returned
// unchanged.
std::string describe(const std::string& address, Duration timeout);

}  // namespace alloy::prometheus::exporter_oracledb
