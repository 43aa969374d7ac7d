#include "app/peers/cloud_answers.h"

#include <fmt/format.h>

namespace alloy::app {

Task<Result<JsonDocument>> ask_cloud(CloudClient client, std::string url, StopToken stop) {
  CO_TRY(auto token, co_await cloud_tokens::TokenSource::get(client.tokens, stop));
  clouds::CloudRequest request{.url = std::move(url)};
  request.headers.add("Authorization", std::move(token.authorization));
  const std::string place = request.url.substr(0, request.url.find('?'));
  CO_TRY(const auto answer,
         co_await client.cloud_context->ask(std::move(request), std::move(stop)));
  if (!answer.is_success()) co_return fail(fmt::format("{} answers {}", place, answer.status_line));
  co_return JsonDocument::parse(answer.body);
}

}  // namespace alloy::app
