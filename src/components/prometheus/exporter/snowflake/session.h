// A session with Snowflake, over the interface that its drivers use.
#pragma once

#include <memory>
#include <string>

#include "base/clock.h"
#include "components/shared/sql/connection.h"
#include "net/http/client/http_client.h"
#include "text/json_document.h"

namespace alloy::prometheus::exporter_snowflake {

struct Login {
  std::string address;
  std::string account;  // The account id, such as "myorg-account123" or "xy12345.eu-west-1".
  std::string user;
  std::string password;     // Not needed with a private key.
  std::string private_key;  // The key is in PEM format.
  std::string key_password;
  std::string role;
  std::string warehouse;
};

// Returns a URL like "https://myorg-account123.snowflakecomputing.com". China has another domain.
std::string address_of(std::string_view account);

// Creates a token with the private key, which is valid for an hour.
Result<std::string> make_proof(const Login& login, WallTime now);

// A session must be used from one strand.
class Session {
 public:
  static Task<Result<std::shared_ptr<Session>>> open(Login login,
                                                     std::shared_ptr<net::HttpClient> client,
                                                     SteadyTime deadline, StopToken stop);

  // Aborts the query if it isn't ready by the deadline.
  Task<Result<sql::Rows>> query(std::string statement, SteadyTime deadline, StopToken stop);
  Task<> close();

 private:
  Session(std::string address, std::shared_ptr<net::HttpClient> client)
      : address_(std::move(address)), client_(std::move(client)) {}
  Task<Result<JsonDocument>> ask(std::string path, std::string body, SteadyTime deadline,
                                 StopToken stop);
  Task<Result<sql::Rows>> run(std::string id, std::string statement, SteadyTime deadline,
                              StopToken stop);
  Task<Result<>> read_chunks(JsonNode data, std::vector<sql::Rows::Value>* out, SteadyTime deadline,
                             StopToken stop);

  const std::string address_;
  const std::shared_ptr<net::HttpClient> client_;
  std::string token_;
};

}  // namespace alloy::prometheus::exporter_snowflake
