// Sends the HTTP requests of discoverers.
#include "components/discovery/shared/http_refresh.h"

#include "base/text.h"
#include "components/shared/clouds/retries.h"

namespace alloy::discovery {

void settle_client(HttpClientArguments& arguments, const DiscoveryContext& context) {
  if (const auto settled = arguments.settle(); !settled)
    context.logger.warn("the settings of the HTTP client contradict each other",
                        {{"err", settled.error()}});
}

Result<ClientPointer> make_client(const HttpClientArguments& arguments,
                                  const DiscoveryContext& context) {
  return net::HttpClient::create(context.executor.any(), arguments.options(context.user_agent));
}

Task<Result<net::Response>> HttpRefreshDiscoverer::fetch(net::Request request,
                                                         StopToken stop) const {
  constexpr Duration timeout_min = 10s;
  request.timeout = std::max(interval(), timeout_min);
  co_return co_await send(std::move(request), std::move(stop));
}

Task<Result<net::Response>> HttpRefreshDiscoverer::send(net::Request request,
                                                        StopToken stop) const {
  co_return co_await client_->fetch(std::move(request), std::move(stop));
}

Task<Result<net::Response>> CloudDiscoverer::send(net::Request request, StopToken stop) const {
  Clock& clock = context().clock;
  clouds::Retries retries(clock);
  while (true) {
    auto answer = co_await client()->fetch(request, stop);
    const auto pause = retries.next_pause(answer);
    if (!pause || co_await clock.sleep(*pause, stop) != Wake::elapsed) co_return answer;
  }
}

Result<std::shared_ptr<clouds::CloudContext>> make_cloud_context(const DiscoveryContext& context) {
  return clouds::make_context(
      context.executor, context.clock,
      {.proxy = {.from_environment = true}, .user_agent = context.user_agent});
}

Task<Result<net::Response>> HttpRefreshDiscoverer::fetch_good(net::Request request,
                                                              StopToken stop) const {
  CO_TRY(auto response, co_await fetch(std::move(request), std::move(stop)));
  if (response.is_success()) co_return response;
  constexpr size_t shown_max = 200;
  const auto body = trim(std::string_view(response.body).substr(0, shown_max));
  co_return fail(fmt::format("server returned HTTP status {}{}{}", response.status_line,
                             body.empty() ? "" : ": ", body));
}

Task<Result<JsonDocument>> HttpRefreshDiscoverer::fetch_json(std::string url, net::Headers headers,
                                                             StopToken stop) const {
  net::Request request{.url = std::move(url), .headers = std::move(headers)};
  CO_TRY(const auto response, co_await fetch_good(std::move(request), std::move(stop)));
  co_return JsonDocument::parse(response.body);
}

std::string without_slashes(std::string url) {
  while (url.ends_with('/')) url.pop_back();
  return url;
}

}  // namespace alloy::discovery
