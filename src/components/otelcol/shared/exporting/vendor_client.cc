#include "components/otelcol/shared/exporting/vendor_client.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "components/otelcol/shared/exporting/otlp_answer.h"
#include "components/shared/outgoing/http_destination.h"
#include "components/shared/outgoing/storage/owners.h"
#include "net/http/client/retry_after.h"

namespace alloy::otelcol {

Result<net::HttpClientOptions> VendorClientArguments::options(std::string user_agent) const {
  net::HttpClientOptions options;
  if (tls) {
    TRY(options.tls, tls->options());
    options.checks_tls_at_once = true;
  }
  options.tls.insecure_skip_verify |= insecure_skip_verify;
  options.proxy.url = proxy_url;
  options.proxy.from_environment = proxy_url.empty();
  for (const auto& [name, secret] : headers) options.headers.add(name, secret.value);
  options.user_agent = std::move(user_agent);
  if (disable_keep_alives) options.headers.add("Connection", "close");
  return options;
}

// Adds the tenant and account from the headers as owners: earlier releases didn't store them.
void VendorClientArguments::identify(outgoing::DestinationIdentity& destination) const {
  outgoing::DestinationIdentity named;
  for (const auto& [name, value] : headers) named.add_header(name, value.value);
  add_owner(destination, {named.tenant});
  add_owner(destination, {named.account});
  if (tls) add_certificate(destination, tls->settings);
}

Refusal refusal_of(const Error& error) { return {.message = error.message()}; }

std::optional<Refusal> judge_vendor_answer(const Result<net::Response>& response,
                                           std::span<const int> permanent, WallTime now) {
  if (!response) return refusal_of(response.error());
  // A response from a login page after a redirect doesn't mean that the data has arrived.
  if (const auto arrived = outgoing::check_not_diverted(*response); !arrived)
    return refusal_of(arrived.error());
  if (response->is_success()) return std::nullopt;
  const int status = response->status;
  const bool is_about_tenant = outgoing::answer_for_status(status).is_about_tenant;
  Refusal refusal{.code = is_about_tenant ? code_of_status(status) : StatusCode::unavailable,
                  .message = fmt::format("the server answered {}: {}", response->status_line,
                                         abridged(trim(response->body))),
                  .is_permanent = std::ranges::find(permanent, status) != permanent.end(),
                  .is_too_large = status == 413};
  const Duration wait = net::parse_retry_after(response->headers.get("Retry-After"), now);
  if (refusal.is_permanent) {
    refusal.code = StatusCode::invalid_argument;
  } else if (wait > 0s) {
    refusal.retry_after = wait;
  }
  return refusal;
}

}  // namespace alloy::otelcol
