// OAuth2 client credentials: gets a token, keeps it until shortly before it expires.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/task.h"
#include "net/http/client/http_client_options.h"

namespace alloy::net {

class HttpClient;

struct OAuth2Token {
  std::string authorization;  // A header value such as "Bearer abc".
  SteadyTime expires = SteadyTime::max();
};

// Parses the response of a token endpoint (RFC 6749, section 5). The errors are the same as in
// golang.org/x/oauth2.
Result<OAuth2Token> parse_token_answer(int status, std::string_view status_line,
                                       std::string_view content_type, std::string_view body,
                                       SteadyTime now);

// The form parameters of a request to a token endpoint.
using TokenForm = std::multimap<std::string, std::string>;

// Settings that only some users of tokens need.
struct OAuth2Details {
  // A token is not used in its last moments: it might expire on the way.
  Duration expiry_margin = 10s;
  std::string client_id_file;  // Takes precedence over the configured client id.
  // If set, builds the whole token request instead of the client credentials grant.
  std::function<Result<TokenForm>()> make_form;
  TokenForm parameters;  // Extra form parameters; a name may have several values.
};

// All methods must be called on one strand.
class OAuth2TokenSource {
 public:
  OAuth2TokenSource(AnyExecutor executor, OAuth2 options, std::string user_agent,
                    OAuth2Details details = {});
  ~OAuth2TokenSource();

  // The Authorization field. Callers that come while a token is being fetched wait for it.
  Task<Result<std::string>> authorization(Duration timeout, StopToken stop);

 private:
  struct Client {
    std::string id;
    std::string secret;
    bool operator==(const Client&) const = default;
  };

  Result<Client> read_client() const;
  TokenForm client_credentials_form() const;
  Task<Result<OAuth2Token>> fetch_token(Client client, Duration timeout, StopToken stop);
  Task<Result<OAuth2Token>> ask_as(Client client, Duration timeout, StopToken stop);
  Task<Result<OAuth2Token>> ask(TokenForm form, std::string authorization, Duration timeout,
                                StopToken stop);

  AnyExecutor executor_;
  OAuth2 options_;
  std::string user_agent_;
  OAuth2Details details_;
  std::unique_ptr<HttpClient> client_;
  OAuth2Token token_;
  Client token_client_;  // The client that token_ belongs to.
  bool has_token_ = false;
  bool is_fetching_ = false;
  std::vector<std::shared_ptr<Event>> waiting_;
  // Tells whether the endpoint expects the client's credentials in the header, once this is known.
  std::optional<bool> credentials_in_header_;
};

}  // namespace alloy::net
