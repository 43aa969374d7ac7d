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

// From any thread.
class TokenSource {
 public:
  // Gets a new one. Called again and again: what it reads may change.
  using Fetch = std::function<Task<Result<OAuth2Token>>(StopToken)>;

  TokenSource(Fetch fetch, Clock& clock) : fetch_(std::move(fetch)), clock_(clock) {}

  // The one that is kept, or a new one.
  static Task<Result<OAuth2Token>> get(std::shared_ptr<TokenSource> self, StopToken stop);

 private:
  const Fetch fetch_;
  Clock& clock_;
  Mutex mutex_;
  OAuth2Token token_ GUARDED_BY(mutex_);
  SteadyTime renew_at_ GUARDED_BY(mutex_){};
};

// Requests a token from an OAuth 2.0 endpoint, or from a service of an Azure machine. The latter
// return the time of expiry instead of the lifetime.
Task<Result<OAuth2Token>> ask_for_token(std::shared_ptr<CloudContext> cloud_context,
                                        CloudRequest request, StopToken stop);
Result<OAuth2Token> read_token(const net::Response& answer, const Clock& clock);

// "application/x-www-form-urlencoded" in a POST.
CloudRequest form_request(std::string url, const std::multimap<std::string, std::string>& form);

}  // namespace alloy::cloud_tokens
