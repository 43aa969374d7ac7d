#include "app/remotecfg/client.h"

#include <fmt/format.h>

#include "base/clock.h"
#include "base/text.h"
#include "net/http/client/connect_error.h"
#include "net/url.h"

namespace alloy::app::remotecfg {
namespace {

constexpr Duration call_timeout = 30s;
constexpr Duration unregister_timeout = 1s;
constexpr size_t answer_bytes_max = 64 << 20;

// Replaces the `Post "url": ` in front of an error with Connect's error code.
Error unavailable(const Error& error) {
  std::string_view message = error.message();
  if (message.starts_with("Post \""))
    if (const size_t end = message.find("\": "); end != message.npos)
      message.remove_prefix(end + 3);
  const auto code = error.kind() == ErrorKind::timeout ? "deadline_exceeded" : "unavailable";
  return Error(fmt::format("{}: {}", code, message), error.kind());
}

// Tells whether the URL has no scheme, like a gRPC address.
bool lacks_scheme(const std::string& url) {
  const auto parsed = net::parse_url(url);
  return !url.contains("://") && (!parsed || parsed->scheme.empty());
}

}  // namespace

Client::Client(std::unique_ptr<net::HttpClient> http, std::string url, Histogram& request_seconds)
    : http_(std::move(http)), url_(std::move(url)), request_seconds_(request_seconds) {
  while (url_.ends_with('/')) url_.pop_back();
}

Task<Result<std::string>> Client::call(std::string procedure, std::string body, Duration timeout,
                                       StopToken stop) {
  net::Request request{
      .method = "POST",
      .url = fmt::format("{}/collector.v1.CollectorService/{}", url_, procedure),
      .headers = {{"Content-Type", "application/proto"}, {"Connect-Protocol-Version", "1"}},
      .body = body,
      .timeout = timeout,
      .body_size_max = answer_bytes_max};
  if (lacks_scheme(request.url))
    co_return fail(
        fmt::format("unavailable: URL {} missing scheme: use http:// or https:// (unlike grpc-go)",
                    quote(request.url)));
  auto response = co_await http_->fetch(std::move(request), stop);
  if (!response) co_return std::unexpected(unavailable(response.error()));
  if (response->status != 200) co_return fail(net::read_connect_error(*response).to_string());
  // An empty page of a proxy would be read as an empty configuration.
  if (response->body.empty() && response->headers.get("Content-Type").starts_with("text/html"))
    co_return fail("unknown: the answer is a web page, not a message of the API");
  co_return std::move(response->body);
}

Task<Result<>> Client::register_collector(Collector collector, StopToken stop) {
  CO_TRY(co_await call("RegisterCollector", encode_register(collector), call_timeout, stop));
  co_return Result<>();
}

Task<Result<ConfigAnswer>> Client::get_config(Collector collector, ConfigRequest request,
                                              StopToken stop) {
  const SteadyTime began = real_clock().steady();
  auto answer =
      co_await call("GetConfig", encode_get_config(collector, request), call_timeout, stop);
  request_seconds_.observe(std::chrono::duration<double>(real_clock().steady() - began).count());
  if (!answer) co_return std::unexpected(std::move(answer).error());
  co_return decode_config_answer(*answer);
}

Task<Result<>> Client::unregister_collector(Collector collector, StopToken stop) {
  CO_TRY(
      co_await call("UnregisterCollector", encode_unregister(collector), unregister_timeout, stop));
  co_return Result<>();
}

}  // namespace alloy::app::remotecfg
