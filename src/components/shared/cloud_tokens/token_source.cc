#include "components/shared/cloud_tokens/token_source.h"

#include <algorithm>
#include <charconv>

#include "net/url.h"
#include "text/json_document.h"

namespace alloy::cloud_tokens {
namespace {

// A token is renewed when it has less time left than this, but not before half of its time is over.
constexpr Duration renewal_margin = 3min;

// Returns the member "expires_on" (a number or string) in seconds since 1970, or 0 if it is
// missing.
int64_t expiry_of(std::string_view json) {
  const auto document = JsonDocument::parse(json);
  if (!document || !document->root().is_object()) return 0;
  const std::string text = document->root()["expires_on"].scalar_text();
  int64_t seconds = 0;
  std::from_chars(text.data(), text.data() + text.size(), seconds);
  return seconds;
}

}  // namespace

Task<Result<OAuth2Token>> TokenSource::get(std::shared_ptr<TokenSource> self, StopToken stop) {
  const SteadyTime now = self->clock_.steady();
  {
    const MutexLock lock(self->mutex_);
    if (now < self->renew_at_) co_return self->token_;
  }
  // Concurrent callers may each fetch a token, which is harmless.
  auto fresh = co_await self->fetch_(std::move(stop));
  const MutexLock lock(self->mutex_);
  if (!fresh) {
    // If the renewal fails, the old token is used until it expires.
    const bool has_token = !self->token_.authorization.empty();
    if (has_token && self->clock_.steady() < self->token_.expires) co_return self->token_;
    co_return std::unexpected(std::move(fresh).error());
  }
  self->token_ = *fresh;
  self->renew_at_ = SteadyTime::max();
  if (fresh->expires != SteadyTime::max()) {
    const SteadyTime got_at = self->clock_.steady();
    self->renew_at_ =
        std::max(fresh->expires - renewal_margin, got_at + (fresh->expires - got_at) / 2);
  }
  co_return fresh;
}

Result<OAuth2Token> read_token(const net::Response& answer, const Clock& clock) {
  TRY(auto token,
      net::parse_token_answer(answer.status, answer.status_line, answer.headers.get("Content-Type"),
                              answer.body, clock.steady()));
  if (token.expires != SteadyTime::max()) return token;
  if (const int64_t seconds = expiry_of(answer.body); seconds > 0) {
    const WallTime expires{std::chrono::seconds(std::min<int64_t>(seconds, 1LL << 33))};
    token.expires = clock.steady() + (expires - clock.wall());
  }
  return token;
}

Task<Result<OAuth2Token>> ask_for_token(std::shared_ptr<CloudContext> cloud_context,
                                        CloudRequest request, StopToken stop) {
  CO_TRY(const auto answer, co_await cloud_context->ask(std::move(request), std::move(stop)));
  co_return read_token(answer, cloud_context->clock());
}

CloudRequest form_request(std::string url, const std::multimap<std::string, std::string>& form) {
  return {.method = "POST",
          .url = std::move(url),
          .headers = {{"Content-Type", "application/x-www-form-urlencoded"}},
          .body = net::encode_query(form)};
}

}  // namespace alloy::cloud_tokens
