// Signed requests to AWS.
#include "components/discovery/shared/aws_api.h"

#include <algorithm>
#include <span>

#include "base/contains.h"
#include "base/system/environment.h"
#include "base/system/hidden_machine.h"
#include "base/text.h"
#include "components/shared/aws/endpoints.h"
#include "components/shared/clouds/retries.h"
#include "net/url.h"
#include "text/xml.h"

namespace alloy::discovery {
namespace {

// An error from AWS in XML or JSON, depending on the service.
struct Complaint {
  std::string code;
  std::string message;
};

Complaint complaint_of(const net::Response& response) {
  if (const auto root = parse_xml(response.body)) {
    // EC2 nests the error one level deeper than other services.
    const XmlElement& error = root->has("Error") ? (*root)["Error"] : (*root)["Errors"]["Error"];
    return {error["Code"].text, error["Message"].text};
  }
  if (const auto document = JsonDocument::parse(response.body)) {
    const JsonNode root = document->root();
    if (root.is_object()) {
      const std::string_view type = root["__type"].text();
      // Some services put the error's type in a header: "NotFoundException:https://…".
      const std::string_view code = type.empty() ? response.headers.get("X-Amzn-Errortype") : type;
      return {std::string(code.substr(0, code.find(':'))), std::string(root["message"].text())};
    }
  }
  return {};
}

// The credentials are missing or no longer valid.
constexpr std::string_view refusals[] = {"AuthFailure", "UnauthorizedOperation", "ExpiredToken",
                                         "ExpiredTokenException", "RequestExpired"};
// There are too many requests, whatever the status says.
constexpr std::string_view throttlings[] = {"Throttling",
                                            "ThrottlingException",
                                            "ThrottledException",
                                            "RequestThrottled",
                                            "RequestThrottledException",
                                            "RequestLimitExceeded",
                                            "SlowDown",
                                            "TooManyRequestsException",
                                            "BandwidthLimitExceeded",
                                            "EC2ThrottledException"};

}  // namespace

Result<> complete_region(std::string& region, const std::string& profile, std::string_view what) {
  if (!region.empty() || HiddenMachine::is_hidden()) return {};
  region = aws::configured_region(profile);
  if (region.empty() && !aws::has_machine_metadata())
    return fail(fmt::format("{} requires a region", what));
  return {};
}

Result<AwsApi> AwsApi::create(AwsPlace place, std::string service,
                              const DiscoveryContext& context) {
  settle_client(place.client, context);
  AwsApi api(std::move(place), std::move(service), context);
  TRY(api.client_, make_client(api.place_.client, context));
  // Requests for credentials use the same connection settings, but must not carry this client's
  // authentication or headers.
  net::HttpClientOptions internet = api.place_.client.options(context.user_agent);
  internet.basic_auth.reset();
  internet.authorization.reset();
  internet.oauth2.reset();
  internet.headers = {};
  TRY(api.credentials_,
      aws::CredentialSource::create({.access_key = api.place_.access_key,
                                     .secret_key = api.place_.secret_key.value,
                                     .profile = api.place_.profile,
                                     .role_arn = api.place_.role_arn,
                                     .external_id = api.place_.external_id,
                                     .region = api.place_.region},
                                    context.executor, context.clock, std::move(internet)));
  return api;
}

Task<Result<net::Response>> AwsApi::ask(AwsRequest request, StopToken stop) {
  CO_TRY(const auto credentials, co_await credentials_->get(stop));
  const std::string base = place_.endpoint.empty()
                               ? aws::service_url(service_, place_.region, environment)
                               : without_slashes(place_.endpoint);
  const std::string address = base + request.target;
  CO_TRY(const auto url, net::parse_url(address));
  const net::Headers proof = aws::sign({.method = request.method,
                                        .url = url,
                                        .headers = request.headers,
                                        .body = request.body,
                                        .region = place_.region,
                                        .service = service_},
                                       credentials, context_->clock.wall());
  for (const net::Header& header : proof) request.headers.set(header.name, header.value);
  co_return co_await client_->fetch({.method = std::move(request.method),
                                     .url = address,
                                     .headers = std::move(request.headers),
                                     .body = std::move(request.body)},
                                    std::move(stop));
}

Task<Result<std::string>> AwsApi::send(AwsRequest request, StopToken stop) {
  if (place_.region.empty()) {
    CO_TRY(place_.region, co_await credentials_->find_region(stop));
  }
  clouds::Retries retries(context_->clock);
  while (true) {
    auto answer = co_await ask(request, stop);
    if (answer && answer->is_success()) co_return std::move(answer->body);
    const Complaint complaint = answer ? complaint_of(*answer) : Complaint();
    const auto pause = retries.next_pause(answer, contains(throttlings, complaint.code));
    if (pause && co_await context_->clock.sleep(*pause, stop) == Wake::elapsed) continue;
    if (!answer) co_return std::unexpected(std::move(answer).error());
    if (contains(refusals, complaint.code)) credentials_->forget();
    if (complaint.code.empty())
      co_return fail("https response error StatusCode: " + std::to_string(answer->status));
    co_return fail(fmt::format("{}: {}", complaint.code, complaint.message));
  }
}

}  // namespace alloy::discovery
