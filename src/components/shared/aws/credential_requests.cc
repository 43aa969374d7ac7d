#include "components/shared/aws/credential_requests.h"

#include <fmt/format.h>

#include "base/text.h"
#include "base/time/time_text.h"
#include "components/shared/aws/endpoints.h"
#include "net/address.h"
#include "net/url.h"
#include "text/json_document.h"
#include "text/xml.h"

namespace alloy::aws {
namespace {

using clouds::CloudContext;
using clouds::CloudRequest;
using clouds::Whom;

constexpr std::string_view sts_version = "2011-06-15";
constexpr std::string_view region_of_the_world = "us-east-1";
constexpr std::string_view container_address = "http://169.254.170.2";
constexpr Duration answer_timeout = 10s;

std::string sts_url(const Sts& sts) {
  const auto variable = [&](const char* name) { return sts.cloud_context->variable(name); };
  const std::string url = service_url("sts", sts.region, variable);
  if (!url.starts_with("https://sts.")) return url + "/";  // A custom endpoint is used unchanged.
  if (sts.region.empty()) return "https://sts.amazonaws.com/";
  if (sts.use_fips) return fmt::format("https://{}/", fips_host("sts", sts.region));
  return url + "/";
}

std::multimap<std::string, std::string> form_of(std::string_view action, const Role& role) {
  std::multimap<std::string, std::string> form = {
      {"Action", std::string(action)},
      {"Version", std::string(sts_version)},
      {"RoleArn", role.arn},
      {"RoleSessionName", role.session_name.empty() ? "alloy" : role.session_name}};
  if (!role.external_id.empty()) form.emplace("ExternalId", role.external_id);
  if (!role.duration_seconds.empty()) form.emplace("DurationSeconds", role.duration_seconds);
  return form;
}

Result<TimedCredentials> read_sts_answer(const net::Response& response, std::string_view action) {
  const auto root = parse_xml(response.body);
  if (!response.is_success()) {
    if (!root) return fail(fmt::format("{}: {}", action, response.status_line));
    const XmlElement& error = (*root)["Error"];
    return fail(fmt::format("{}: {}: {}", action, error["Code"].text, error["Message"].text));
  }
  if (!root) return std::unexpected(root.error());
  const XmlElement& found = (*root)[fmt::format("{}Result", action)]["Credentials"];
  if (found["AccessKeyId"].text.empty())
    return fail(fmt::format("{}: the answer has no credentials", action));
  return TimedCredentials{{.access_key = found["AccessKeyId"].text,
                           .secret_key = found["SecretAccessKey"].text,
                           .session_token = found["SessionToken"].text},
                          parse_rfc3339(found["Expiration"].text)};
}

// Plain HTTP is only allowed to loopback addresses and to the credential services of ECS and EKS.
Result<> check_container_url(const std::string& address) {
  TRY(const net::Url url, net::parse_url(address));
  if (url.scheme == "https") return {};
  const std::string host = url.host_name();
  const bool is_here = host == "localhost" || net::is_loopback_ip(host) ||
                       host == "169.254.170.2" || host == "169.254.170.23" ||
                       host == "fd00:ec2::23";
  if (is_here) return {};
  return fail(fmt::format(
      "invalid endpoint host, {}, only host resolving to loopback addresses, ECS or EKS are "
      "allowed",
      quote(host)));
}

}  // namespace

Result<TimedCredentials> read_credentials(std::string_view json) {
  TRY(const auto document, JsonDocument::parse(json));
  const JsonNode root = document.root();
  const JsonNode token = root["Token"] ? root["Token"] : root["SessionToken"];
  TimedCredentials found{{.access_key = std::string(root["AccessKeyId"].text()),
                          .secret_key = std::string(root["SecretAccessKey"].text()),
                          .session_token = std::string(token.text())},
                         parse_rfc3339(root["Expiration"].text())};
  const std::string problem(root["message"].text());
  TRY(document.check());
  if (found.credentials.access_key.empty() || found.credentials.secret_key.empty())
    return fail(problem.empty() ? "the answer has no credentials" : problem);
  return found;
}

Task<Result<TimedCredentials>> assume_role(Sts sts, Role role, Credentials own, StopToken stop) {
  CloudRequest cloud_request{.method = "POST",
                             .url = sts_url(sts),
                             .headers = {{"Content-Type", "application/x-www-form-urlencoded"}},
                             .body = net::encode_query(form_of("AssumeRole", role)),
                             .timeout = answer_timeout};
  CO_TRY(const auto url, net::parse_url(cloud_request.url));
  const SignableRequest request{
      .method = cloud_request.method,
      .url = url,
      .headers = cloud_request.headers,
      .body = cloud_request.body,
      .region = sts.region.empty() ? region_of_the_world : std::string_view(sts.region),
      .service = "sts"};
  const net::Headers proof = sign(request, own, sts.cloud_context->clock().wall());
  for (const net::Header& header : proof) cloud_request.headers.set(header.name, header.value);
  CO_TRY(const auto answer,
         co_await sts.cloud_context->ask(std::move(cloud_request), std::move(stop)));
  co_return read_sts_answer(answer, "AssumeRole");
}

Task<Result<TimedCredentials>> assume_role_with_token(Sts sts, Role role, std::string token_file,
                                                      StopToken stop) {
  constexpr std::string_view action = "AssumeRoleWithWebIdentity";
  if (role.arn.empty()) co_return fail("role ARN is not set");
  CO_TRY(const auto token, co_await sts.cloud_context->read(token_file));
  auto form = form_of(action, role);
  form.emplace("WebIdentityToken", std::string(trim(token)));
  CloudRequest cloud_request{.method = "POST",
                             .url = sts_url(sts),
                             .headers = {{"Content-Type", "application/x-www-form-urlencoded"}},
                             .body = net::encode_query(form),
                             .timeout = answer_timeout};
  CO_TRY(const auto answer,
         co_await sts.cloud_context->ask(std::move(cloud_request), std::move(stop)));
  co_return read_sts_answer(answer, action);
}

std::optional<std::string> container_url(const CloudContext& cloud_context) {
  if (const auto path = cloud_context.variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
      !path.empty())
    return std::string(container_address) + path;
  if (const auto url = cloud_context.variable("AWS_CONTAINER_CREDENTIALS_FULL_URI"); !url.empty())
    return url;
  return std::nullopt;
}

Task<Result<TimedCredentials>> ask_container(std::shared_ptr<CloudContext> cloud_context,
                                             std::string url, StopToken stop) {
  CO_TRY(check_container_url(url));
  CloudRequest cloud_request{
      .url = std::move(url), .whom = Whom::machine, .timeout = answer_timeout};
  std::string token = cloud_context->variable("AWS_CONTAINER_AUTHORIZATION_TOKEN");
  const std::string file = cloud_context->variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
  if (!file.empty()) {
    CO_TRY(token, co_await cloud_context->read(file));
  }
  if (!token.empty()) cloud_request.headers.add("Authorization", std::string(trim(token)));
  CO_TRY(const auto answer, co_await cloud_context->ask(std::move(cloud_request), std::move(stop)));
  if (!answer.is_success())
    co_return fail("asking the container for credentials: " + answer.status_line);
  co_return read_credentials(answer.body);
}

Task<Result<TimedCredentials>> ask_process(std::shared_ptr<CloudContext> cloud_context,
                                           std::string line, StopToken stop) {
  auto output = co_await cloud_context->run({.line = line}, std::move(stop));
  if (!output)
    co_return std::unexpected(std::move(output).error().with_context("credential_process"));
  co_return read_credentials(*output);
}

}  // namespace alloy::aws
