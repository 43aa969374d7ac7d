// Parses the address and login of a PostgreSQL server: a URL
// (postgresql://user:password@host:5432/database?sslmode=disable) or "host=… dbname=…".
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/error.h"

namespace alloy::postgres {

class DataSource {
 public:
  // Errors never show the text, which may hold a password.
  static Result<DataSource> parse(std::string_view text);

  // Returns the instance label "postgresql://host:5432/database", without user and password.
  std::string instance() const;
  // Returns the address in the form "host:5432".
  std::string server() const;
  std::string_view get(std::string_view keyword) const;
  // Returns a copy of this data source for another database.
  DataSource with_database(std::string name) const;

  using Options = std::map<std::string, std::string, std::less<>>;
  // Returns the connection options for libpq, including the defaults of Go's driver where they
  // differ from libpq's.
  Options connection_options() const;
  // Returns the file with the CA certificates that verify the server, "system", or nothing.
  std::string ca_certificates() const;

 private:
  // Returns an option, or else the variable of the environment that stands for it.
  std::string setting(std::string_view keyword, const char* variable) const;
  void set(std::string_view keyword, std::string value);

  Options options_;
};

}  // namespace alloy::postgres
