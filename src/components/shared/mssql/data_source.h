// Parses the address of a SQL Server in the format of Go's driver:
// "sqlserver://user:password@host:1433?database=x".
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "base/log.h"

namespace alloy::mssql {

struct DataSource {
  // The client encrypts either only the login or the whole connection.
  enum class Encryption : uint8_t { login, everything };

  std::string host;
  uint16_t port = 0;  // Zero: that of the named instance.
  std::string server_instance;
  std::string user;
  std::string password;
  std::string database;
  std::string application = "alloy";
  Encryption encryption = Encryption::login;
  bool is_read_only = false;
  bool names_certificate = false;     // `certificate` or the like says how to verify the server.
  std::optional<bool> trusts_server;  // TrustServerCertificate
  std::string address;                // "host:1433", as it was written.

  static Result<DataSource> parse(std::string_view text);

  // Tells whether Go's driver would verify the server's certificate.
  bool expects_verification() const;

  // For ODBC: "DRIVER=FreeTDS;SERVER=...".
  std::string connection_string() const;
  // The driver garbles such a user, password or database.
  bool has_login_beyond_latin1() const;
};

// FreeTDS can only be told in its own configuration to verify certificates.
void warn_if_unverified(const DataSource& source, const Logger& logger);

}  // namespace alloy::mssql
