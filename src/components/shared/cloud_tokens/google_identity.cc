// Requests Google Cloud id tokens and projects, which describe an identity instead of its
// permissions.
#include <fmt/format.h>

#include "base/text.h"
#include "components/shared/cloud_tokens/google.h"
#include "net/url.h"

namespace alloy::cloud_tokens {
namespace {

// Id tokens are valid for an hour (cloud.google.com/docs/authentication/token-types).
constexpr Duration identity_lifetime = 1h;

Result<> check_answer(const net::Response& answer) {
  if (answer.is_success()) return {};
  return fail(fmt::format("google: status code {}: {}", answer.status, answer.body));
}

OAuth2Token identity_token(std::string_view text, const Clock& clock) {
  return {.authorization = "Bearer " + std::string(trim(text)),
          .expires = clock.steady() + identity_lifetime};
}

Task<Result<OAuth2Token>> ask_for_identity(std::shared_ptr<CloudContext> cloud_context,
                                           std::string audience, StopToken stop) {
  CO_TRY(const auto found, co_await find_google_credentials(cloud_context));
  if (!found) {
    const std::string query = net::encode_query({{"audience", audience}, {"format", "full"}});
    CloudRequest request =
        ask_google_machine(*cloud_context, "/instance/service-accounts/default/identity?" + query);
    CO_TRY(const auto answer, co_await cloud_context->ask(std::move(request), std::move(stop)));
    CO_TRY(check_answer(answer));
    co_return identity_token(answer.body, cloud_context->clock());
  }
  CO_TRY(const auto document, JsonDocument::parse(found->json));
  const JsonNode key = document.root();
  const std::string kind(key["type"].text());
  if (kind != "service_account") {
    co_return fail(
        fmt::format("{}: credentials of type {} give no ID token", found->file, quote(kind)));
  }
  CO_TRY(auto request,
         ask_as_service_account(key, "target_audience", audience, cloud_context->clock().wall()));
  CO_TRY(document.check());
  CO_TRY(const auto answer, co_await cloud_context->ask(std::move(request), std::move(stop)));
  CO_TRY(check_answer(answer));
  CO_TRY(const auto given, JsonDocument::parse(answer.body));
  const std::string token(given.root()["id_token"].text());
  CO_TRY(given.check());
  if (token.empty()) co_return fail("google: the answer has no ID token");
  co_return identity_token(token, cloud_context->clock());
}

}  // namespace

std::shared_ptr<TokenSource> google_identity_tokens(std::shared_ptr<CloudContext> cloud_context,
                                                    std::string audience) {
  Clock& clock = cloud_context->clock();
  return std::make_shared<TokenSource>(
      [cloud_context = std::move(cloud_context), audience = std::move(audience)](StopToken stop) {
        return ask_for_identity(cloud_context, audience, std::move(stop));
      },
      clock);
}

Task<Result<GoogleProjects>> find_google_projects(std::shared_ptr<CloudContext> cloud_context,
                                                  StopToken stop) {
  GoogleProjects projects;
  CO_TRY(const auto found, co_await find_google_credentials(cloud_context));
  if (!found) {
    CO_TRY(const auto answer,
           co_await cloud_context->ask(ask_google_machine(*cloud_context, "/project/project-id"),
                                       std::move(stop)));
    CO_TRY(check_answer(answer));
    projects.project = trim(answer.body);
    co_return projects;
  }
  CO_TRY(const auto document, JsonDocument::parse(found->json));
  projects.project = document.root()["project_id"].text();
  projects.quota_project = document.root()["quota_project_id"].text();
  CO_TRY(document.check());
  co_return projects;
}

}  // namespace alloy::cloud_tokens
