#include "components/otelcol/shared/exporting/google_client.h"

#include <fmt/format.h>

#include "components/otelcol/shared/exporting/otlp_answer.h"
#include "services/identity.h"
#include "text/json_document.h"

namespace alloy::otelcol {
namespace {

constexpr std::string_view metadata_host = "169.254.169.254";
constexpr Duration machine_timeout = 5s;

std::string with_version(std::string text, const std::string& version) {
  constexpr std::string_view place = "{{version}}";
  for (size_t at = text.find(place); at != std::string::npos; at = text.find(place, at)) {
    text.replace(at, place.size(), version);
    at += version.size();
  }
  return text;
}

std::shared_ptr<cloud_tokens::TokenSource> impersonated_tokens(
    std::shared_ptr<clouds::CloudContext> cloud_context, const GoogleClientOptions& options,
    Clock& clock) {
  cloud_tokens::Impersonation wanted{
      .url = fmt::format("https://iamcredentials.googleapis.com/v1/projects/-/serviceAccounts/{}:"
                         "generateAccessToken",
                         options.impersonated),
      .scope = options.scope,
      .delegates = options.delegates};
  struct Fetch {
    static Task<Result<net::OAuth2Token>> run(std::shared_ptr<clouds::CloudContext> cloud_context,
                                              cloud_tokens::Impersonation wanted, StopToken stop) {
      CO_TRY(auto own, co_await cloud_tokens::ask_google(cloud_context, "", wanted.scope, stop));
      co_return co_await cloud_tokens::impersonate(cloud_context, std::move(wanted), std::move(own),
                                                   std::move(stop));
    }
  };
  return std::make_shared<cloud_tokens::TokenSource>(
      [cloud_context = std::move(cloud_context), wanted = std::move(wanted)](StopToken stop) {
        return Fetch::run(cloud_context, wanted, std::move(stop));
      },
      clock);
}

}  // namespace

Result<std::shared_ptr<GoogleClient>> GoogleClient::create(GoogleClientOptions options,
                                                           const Options& component) {
  auto client = std::make_shared<GoogleClient>();
  net::grpc::ClientOptions grpc;
  grpc.target = options.endpoint;
  if (!options.is_plain) grpc.tls.emplace();
  grpc.user_agent = with_version(options.user_agent, component.services.get<Identity>().version);
  grpc.keepalive = options.keepalive;
  grpc.compression = options.compression;
  grpc.message_bytes_max = options.message_bytes_max;
  TRY(client->client_,
      net::grpc::Client::create(component.executor, std::move(grpc), component.clock));
  client->quota_project_ = options.quota_project;
  if (options.is_plain) return client;
  TRY(auto cloud_context, clouds::make_context(component.executor, component.clock));
  client->tokens_ = options.impersonated.empty()
                        ? cloud_tokens::google_tokens(std::move(cloud_context), "", options.scope)
                        : impersonated_tokens(std::move(cloud_context), options, component.clock);
  return client;
}

Task<Result<net::Headers>> GoogleClient::metadata(StopToken stop) {
  net::Headers headers;
  if (tokens_) {
    CO_TRY(const auto token, co_await cloud_tokens::TokenSource::get(tokens_, std::move(stop)));
    headers.add("authorization", token.authorization);
  }
  if (!quota_project_.empty()) headers.add("x-goog-user-project", quota_project_);
  co_return headers;
}

Task<net::grpc::Response> GoogleClient::call(std::string method, std::string_view message,
                                             Duration timeout, StopToken stop) {
  auto headers = co_await metadata(stop);
  if (!headers) {
    co_return net::grpc::Response{
        .status = {.code = net::grpc::Code::unavailable, .message = headers.error().message()}};
  }
  co_return co_await client_->call(std::move(method), message,
                                   {.metadata = *std::move(headers), .timeout = timeout},
                                   std::move(stop));
}

Task<Result<std::string>> find_google_project(std::shared_ptr<clouds::CloudContext> cloud_context,
                                              StopToken stop) {
  for (const char* name : {"GOOGLE_CLOUD_PROJECT", "GCLOUD_PROJECT"}) {
    if (std::string project = cloud_context->variable(name); !project.empty()) co_return project;
  }
  const std::string path = cloud_context->variable("GOOGLE_APPLICATION_CREDENTIALS");
  if (!path.empty()) {
    CO_TRY(const std::string text, co_await cloud_context->read(path));
    CO_TRY(const auto document, JsonDocument::parse(text));
    std::string project(document.root()["project_id"].text());
    if (!project.empty()) co_return project;
  }
  std::string host = cloud_context->variable("GCE_METADATA_HOST");
  if (host.empty()) host = metadata_host;
  const auto answer = co_await cloud_context->ask_once(
      {.url = fmt::format("http://{}/computeMetadata/v1/project/project-id", host),
       .headers = {{"Metadata-Flavor", "Google"}},
       .whom = clouds::Whom::machine,
       .timeout = machine_timeout},
      std::move(stop));
  if (answer && answer->is_success()) co_return answer->body;
  co_return fail("no project is given, and neither the credentials nor the machine name one");
}

}  // namespace alloy::otelcol
