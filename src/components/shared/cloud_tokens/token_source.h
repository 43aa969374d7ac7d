// Bearer tokens of clouds, each kept until shortly before it expires.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/mutex.h"
#include "components/shared/clouds/cloud_context.h"
#include "net/http/client/oauth2.h"

namespace alloy::cloud_tokens {

using clouds::CloudContext;
using clouds::CloudRequest;
using clouds::Whom;
using net::OAuth2Token;

// The methods may be called from any thread.
class TokenSource {
 public:
  // Fetches a new token. It runs for every renewal, because the credentials may have changed.
  using Fetch = std::function<Task<Result<OAuth2Token>>(StopToken)>;

  TokenSource(Fetch fetch, Clock& clock) : fetch_(std::move(fetch)), clock_(clock) {}

  // Returns the cached token, or fetches a new one if a renewal is due.
  static Task<Result<OAuth2Token>> get(std::shared_ptr<TokenSource> self, StopToken stop);

 private:
  const Fetch fetch_;
  Clock& clock_;
  Mutex mutex_;
  OAuth2Token token_ GUARDED_BY(mutex_);
  SteadyTime renew_at_ GUARDED_BY(mutex_){};
};

// Requests a token from an OAuth 2.0 endpoint or an Azure identity service. Azure's services return
// the time of expiry instead of the lifetime.
Task<Result<OAuth2Token>> ask_for_token(std::shared_ptr<CloudContext> cloud_context,
                                        CloudRequest request, StopToken stop);
Result<OAuth2Token> read_token(const net::Response& answer, const Clock& clock);

// Creates a POST request with a body of type "application/x-www-form-urlencoded".
CloudRequest form_request(std::string url, const std::multimap<std::string, std::string>& form);

}  // namespace alloy::cloud_tokens
