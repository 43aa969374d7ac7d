// otelcol.auth.sigv4 signs the requests of HTTP clients for AWS.
#include "component/load_stop.h"
#include "components/otelcol/shared/auth.h"
#include "components/otelcol/shared/consumer.h"
#include "components/shared/aws/request_signer.h"
#include "net/url.h"

namespace alloy::otelcol::auth_sigv4 {
namespace {

struct AssumeRoleArguments {
  std::string arn;
  std::string session_name;
  std::string sts_region;
  std::string external_id;
  std::string web_identity_token_file;

  static constexpr auto schema() {
    using T = AssumeRoleArguments;
    return fields(
        optional<&T::arn>("arn", "ARN of the role."),
        optional<&T::session_name>("session_name", "Name of the session."),
        optional<&T::sts_region>(
            "sts_region", "Region of the STS endpoint; by default, the region of the requests."),
        optional<&T::external_id>("external_id", "External id that the role asks for.").ours(),
        optional<&T::web_identity_token_file>(
            "web_identity_token_file",
            "File with the token that assumes the role, instead of credentials.")
            .ours());
  }
  bool operator==(const AssumeRoleArguments&) const = default;
};

struct Arguments {
  std::string region;
  std::string service;
  std::optional<AssumeRoleArguments> assume_role;
  std::optional<DebugMetricsArguments> debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::region>(
            "region", "Region of the service; by default, from the host name or the environment."),
        optional<&T::service>("service",
                              "Name of the service, such as aps; by default, from the host name."),
        block<&T::assume_role>("assume_role", "Role to assume."),
        block<&T::debug_metrics>("debug_metrics", "Settings for the component's own metrics.")
            .ignored("This component has no metrics."));
  }
  bool operator==(const Arguments&) const = default;
};

// The service and region in an AWS host name such as "aps-workspaces.eu-west-1.amazonaws.com".
struct Place {
  std::string service;
  std::string region;
};

Place place_of(std::string_view host) {
  // These host prefixes identify the service in any domain, as in "xray.us-east-2.api.aws".
  constexpr std::pair<std::string_view, std::string_view> beginnings[] = {
      {"aps-workspaces", "aps"},
      {"search-", "es"},
      {"logs", "logs"},
      {"xray", "xray"},
      {"monitoring", "monitoring"}};
  const size_t first_dot = host.find('.');
  if (first_dot == std::string_view::npos) return {};
  std::string_view service = host.contains(".amazonaws.com") ? host.substr(0, first_dot) : "";
  for (const auto& [beginning, name] : beginnings)
    if (host.starts_with(beginning)) service = name;
  if (service.empty()) return {};
  const std::string_view rest = host.substr(first_dot + 1);
  const std::string_view region = rest.substr(0, rest.find('.'));
  return {std::string(service), std::string(region == "amazonaws" ? "" : region)};
}

class Handler final : public AuthHandler {
 public:
  Handler(std::shared_ptr<aws::RequestSigner> signer, Place place, Logger logger, std::string role)
      : signer_(std::move(signer)),
        place_(std::move(place)),
        logger_(std::move(logger)),
        role_(std::move(role)) {}

  bool serves_clients() const override { return true; }
  // The signature covers the body, but gRPC sends its metadata before the body exists.
  bool serves_grpc() const override { return false; }
  void identify(outgoing::DestinationIdentity& destination) const override {
    destination.add_account(role_);
  }

  Task<Result<>> authorize(net::Headers& headers, OutgoingRequest request,
                           StopToken stop) override {
    static constexpr std::string_view covered[] = {"Content-Encoding", "Content-Type"};
    CO_TRY(const net::Url url, net::parse_url(request.url));
    Place place = place_of(url.host_name());
    if (!place_.service.empty()) place.service = place_.service;
    if (!place_.region.empty()) place.region = place_.region;
    if (place.service.empty() && !has_warned_.exchange(true)) {
      logger_.warn(
          "the host's name doesn't say which service it is, so requests are signed for none; set "
          "`service`",
          {{"host", url.host_name()}});
    }
    CO_TRY(const net::Headers proof, co_await signer_->sign({.method = request.method,
                                                             .url = request.url,
                                                             .headers = headers,
                                                             .body = request.body,
                                                             .covered = covered,
                                                             .service = std::move(place.service),
                                                             .region = std::move(place.region)},
                                                            std::move(stop)));
    for (const net::Header& field : proof) headers.set(field.name, field.value);
    co_return Result<>();
  }

 private:
  const std::shared_ptr<aws::RequestSigner> signer_;
  const Place place_;
  const Logger logger_;
  const std::string role_;
  std::atomic<bool> has_warned_ = false;
};

class SigV4 final : public AwaitingComponentWith<Arguments, AuthExports> {
 public:
  using AwaitingComponentWith::AwaitingComponentWith;

  Task<Result<>> update(Arguments a) override {
    const AssumeRoleArguments role = a.assume_role.value_or(AssumeRoleArguments());
    // Only explicit settings take precedence over the host name.
    std::string region = role.sts_region.empty() ? a.region : role.sts_region;
    if (region.empty()) region = aws::configured_region("");
    CO_TRY(auto signer,
           aws::RequestSigner::create({.role_arn = role.arn,
                                       .external_id = role.external_id,
                                       .region = std::move(region),
                                       .session_name = role.session_name,
                                       .web_identity_token_file = role.web_identity_token_file},
                                      options().executor, clock()));
    if (const auto found = co_await signer->check(LoadStop::of(options().services)); !found) {
      co_return fail("could not retrieve credential provider: " + found.error().message());
    }
    set_exports({.handler = std::make_shared<Handler>(
                     std::move(signer), Place{std::move(a.service), std::move(a.region)}, logger(),
                     role.arn)});
    co_return Result<>();
  }
};

}  // namespace
}  // namespace alloy::otelcol::auth_sigv4

namespace alloy {

extern constexpr ComponentType otelcol_auth_sigv4 = {
    .name = "otelcol.auth.sigv4",
    .doc = "Signs the HTTP requests of exporters for AWS.",
    .stability = Stability::generally_available,
    .arguments = &schema_of<otelcol::auth_sigv4::Arguments>,
    .exports = &schema_of<otelcol::AuthExports>,
    .create = create<otelcol::auth_sigv4::SigV4>,
};

}  // namespace alloy
