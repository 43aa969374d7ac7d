// Parses the address and login of a MySQL or MariaDB server in the format of Go's driver:
// user:password@tcp(127.0.0.1:3306)/database?tls=true
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/error.h"

namespace alloy::mysql {

struct DataSource {
  enum class Tls : unsigned char { off, preferred, unverified, verified };

  std::string user;
  std::string password;
  std::string network = "tcp";
  std::string address = "127.0.0.1:3306";  // For the network "unix", this is the path of a socket.
  std::string database;
  Tls tls = Tls::off;
  bool allows_cleartext = false;
  bool allows_native_passwords = true;
  bool allows_old_passwords = false;
  std::map<std::string, std::string> variables;  // The session variables to set after connecting.

  // Errors never show the text, which may hold a password.
  static Result<DataSource> parse(std::string_view text);

  // Returns the instance label "tcp(127.0.0.1:3306)/database", without user and password.
  std::string instance() const;
};

}  // namespace alloy::mysql
