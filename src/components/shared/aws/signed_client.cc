#include "components/shared/aws/signed_client.h"

#include <fmt/format.h>

#include "base/system/environment.h"
#include "components/shared/aws/endpoints.h"
#include "text/digest.h"
#include "text/json_document.h"
#include "text/xml.h"

namespace alloy::aws {
namespace {

struct SaidError {
  std::string code;
  std::string message;
};

SaidError said_in(std::string_view body) {
  if (const auto root = parse_xml(body)) {
    const XmlElement& error = root->has("Errors")  ? (*root)["Errors"]["Error"]
                              : root->has("Error") ? (*root)["Error"]
                                                   : *root;
    return {error["Code"].text, error["Message"].text};
  }
  if (const auto document = JsonDocument::parse(body); document && document->root().is_object()) {
    const JsonNode root = document->root();
    std::string code(root["__type"].text());
    code.erase(0, code.find('#') + 1);
    return {std::move(code), std::string(root["message"].text())};
  }
  return {};
}

bool is_about_credentials(std::string_view code) {
  return code.starts_with("ExpiredToken") || code == "RequestExpired" || code == "AuthFailure" ||
         code == "InvalidAccessKeyId" || code == "UnrecognizedClientException" ||
         code == "InvalidClientTokenId";
}

}  // namespace

bool is_throttling(std::string_view code) {
  return code.contains("Throttl") || code == "SlowDown" || code == "RequestLimitExceeded" ||
         code == "TooManyRequestsException";
}

Result<> check_answer(const net::Response& response) {
  if (response.is_success()) return {};
  const SaidError said = said_in(response.body);
  const ErrorKind kind = response.status == 404 ? ErrorKind::not_found : ErrorKind::failed;
  return fail(said.code.empty() ? "AWS answered " + response.status_line
                                : fmt::format("AWS answered {}: {}: {}", response.status, said.code,
                                              said.message),
              kind);
}

Result<std::unique_ptr<SignedClient>> SignedClient::create(Options options, Executor& executor,
                                                           Clock& clock) {
  if (!options.endpoint.empty()) TRY(net::parse_url(options.endpoint));
  if (options.region.empty()) options.region = configured_region(options.credentials.profile);
  options.credentials.region = options.region;
  std::unique_ptr<SignedClient> client(
      new SignedClient(std::move(options), executor.strand(), clock));
  client->region_ = client->options_.region;
  TRY(client->client_, net::HttpClient::create(executor.any(), client->options_.http));
  TRY(client->credentials_,
      CredentialSource::create(client->options_.credentials, executor, clock));
  return client;
}

Task<Result<std::string>> SignedClient::find_region(SignedClient* self, StopToken stop) {
  if (self->region_.empty()) {
    if (!has_machine_metadata()) co_return fail("no region of AWS is configured");
    CO_TRY(self->region_, co_await self->credentials_->find_region(std::move(stop)));
  }
  co_return self->region_;
}

Task<Result<Credentials>> SignedClient::find_credentials(SignedClient* self, StopToken stop) {
  co_return co_await self->credentials_->get(std::move(stop));
}

Task<> SignedClient::forget_credentials(SignedClient* self) {
  self->credentials_->forget();
  co_return;
}

Task<Result<std::string>> SignedClient::region(StopToken stop) {
  co_return co_await boost::asio::co_spawn(strand_, find_region(this, std::move(stop)),
                                           boost::asio::use_awaitable);
}

Task<Result<std::string>> SignedClient::url(StopToken stop) {
  std::string url = options_.endpoint;
  if (url.empty()) {
    CO_TRY(const std::string region, co_await this->region(std::move(stop)));
    url =
        service_url(options_.host.empty() ? options_.service : options_.host, region, environment);
  }
  while (url.ends_with('/')) url.pop_back();
  co_return url;
}

Task<Result<net::Response>> SignedClient::send(net::Request request, StopToken stop) {
  CO_TRY(const net::Url url, net::parse_url(request.url));
  CO_TRY(const std::string region, co_await this->region(stop));
  // S3 requires the hash of the body in a header.
  if (options_.service == "s3") {
    request.headers.set("X-Amz-Content-Sha256", sha256_hex(request.body));
  }
  clouds::Retries retries(clock_, options_.retry_policy);
  while (true) {
    CO_TRY(const Credentials credentials,
           co_await boost::asio::co_spawn(strand_, find_credentials(this, stop),
                                          boost::asio::use_awaitable));
    net::Request attempt = request;
    for (const net::Header& field : sign({.method = request.method,
                                          .url = url,
                                          .headers = request.headers,
                                          .body = request.body,
                                          .region = region,
                                          .service = options_.service},
                                         credentials, clock_.wall())) {
      attempt.headers.set(field.name, field.value);
    }
    auto answer = co_await client_->fetch(std::move(attempt), stop);
    if (answer && answer->is_success()) co_return answer;
    const SaidError said = answer ? said_in(answer->body) : SaidError();
    if (is_about_credentials(said.code)) {
      co_await boost::asio::co_spawn(strand_, forget_credentials(this), boost::asio::use_awaitable);
    }
    const auto pause = retries.next_pause(answer, is_throttling(said.code));
    if (!pause || co_await clock_.sleep(*pause, stop) != Wake::elapsed) co_return answer;
  }
}

}  // namespace alloy::aws
