// The signed statement by which a client asks for a token in place of a secret (RFC 7523).
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/clock.h"
#include "components/shared/cloud_tokens/json_web_token.h"
#include "net/http/client/oauth2.h"
#include "values/value.h"

namespace alloy::otelcol::auth_oauth2 {

struct Statement {
  std::string client_id;
  std::string client_id_file;  // Files take precedence, and are read for each statement.
  std::string key;
  std::string key_file;
  std::string key_id;
  cloud_tokens::JwtAlgorithm algorithm = cloud_tokens::JwtAlgorithm::rs256;
  std::string issuer;    // If empty, the client id is used.
  std::string audience;  // Defaults to the token URL.
  std::string token_url;
  std::map<std::string, Value> claims;
  std::vector<std::string> scopes;
  net::TokenForm parameters;
};

// Returns the complete form of the request to the token endpoint.
Result<net::TokenForm> make_statement_form(const Statement& statement, WallTime now);

}  // namespace alloy::otelcol::auth_oauth2
