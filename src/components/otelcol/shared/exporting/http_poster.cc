#include "components/otelcol/shared/exporting/http_poster.h"

#include "components/shared/outgoing/http_destination.h"
#include "net/http/body_codec.h"

namespace alloy::otelcol {

Result<std::unique_ptr<HttpPoster>> HttpPoster::create(const HttpClientArguments& arguments,
                                                       const Options& component) {
  TRY(auto options, arguments.options(component.services.get<Identity>()));
  TRY(auto encoding, arguments.content_encoding());
  TRY(auto client, net::HttpClient::create(component.executor.any(), std::move(options)));
  return std::unique_ptr<HttpPoster>(
      new HttpPoster(std::move(client), arguments, std::move(encoding)));
}

Task<Result<net::Response>> HttpPoster::send(Post post, StopToken stop) {
  net::Request request{.method = "POST", .url = post.url, .timeout = arguments_.timeout};
  request.headers.set("Content-Type", post.content_type);
  std::string memory;
  if (content_encoding_.empty()) {
    request.body = post.body.joined(memory);
  } else {
    const auto& parameters = arguments_.compression_params;
    CO_TRY(memory, net::pack_body(content_encoding_, post.body,
                                  parameters ? static_cast<int>(parameters->level) : 0));
    request.body = memory;
    request.headers.add("Content-Encoding", content_encoding_);
  }
  request.success_has_errors = true;
  request.expect_receipt(post.further_receipt_bytes);
  // The user's headers replace the usual ones. Credentials come later, because some are signatures.
  for (const auto& [name, value] : arguments_.headers) request.headers.set(name, value);
  cookies_.add_to(request.headers);
  if (const auto& auth = arguments_.auth) {
    CO_TRY(co_await auth->authorize(
        request.headers, {.url = post.url, .body = request.body, .client = post.client}, stop));
  }
  CO_TRY(auto response, co_await client_->fetch(std::move(request), std::move(stop)));
  CO_TRY(outgoing::check_not_diverted(response));
  if (arguments_.cookies && arguments_.cookies->enabled) cookies_.take(response.headers);
  co_return response;
}

}  // namespace alloy::otelcol
