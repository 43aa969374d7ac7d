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
  uint16_t port = 0;  // With port 0, the port of the named instance is used.
  std::string server_instance;
  std::string user;
  std::string password;
  std::string database;
  std::string application = "alloy";
  Encryption encryption = Encryption::login;
  bool is_read_only = false;
  // True if a parameter such as `certificate` asks for verification.
  bool names_certificate = false;
  std::optional<bool> trusts_server;  // The value of the parameter TrustServerCertificate.
  std::string address;                // The address as it was written, such as "host:1433".

  static Result<DataSource> parse(std::string_view text);

  // Tells whether Go's driver would verify the server's certificate.
  bool expects_verification() const;

  // Returns the ODBC connection string: "DRIVER=FreeTDS;SERVER=...".
  std::string connection_string() const;
  // Tells whether the user, password or database has non-Latin-1 characters, which FreeTDS garbles.
  bool has_login_beyond_latin1() const;
};

// Warns if the connection string expects certificate verification, which only freetds.conf can
// enable.
void warn_if_unverified(const DataSource& source, const Logger& logger);

}  // namespace alloy::mssql
