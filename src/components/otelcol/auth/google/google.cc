// otelcol.auth.google gives clients tokens of Google Cloud, as its own libraries find them.
#include "components/otelcol/auth/google/handler.h"
#include "components/otelcol/shared/consumer.h"

namespace alloy::otelcol::auth_google {
namespace {

struct Arguments {
  std::string project;
  std::string quota_project;
  std::string token_type = "access_token";
  std::string audience;
  std::vector<std::string> scopes = {"https://www.googleapis.com/auth/cloud-platform",
                                     "https://www.googleapis.com/auth/logging.write",
                                     "https://www.googleapis.com/auth/monitoring.write",
                                     "https://www.googleapis.com/auth/trace.append"};
  std::optional<DebugMetricsArguments> debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::project>(
            "project",
            "Project that receives the telemetry; by default, the project of the credentials."),
        optional<&T::quota_project>("quota_project", "Project for quotas and billing."),
        optional<&T::token_type>("token_type", "Type of the token: access_token or id_token."),
        optional<&T::audience>("audience", "Recipient of an id_token."),
        optional<&T::scopes>("scopes", "Scopes of an access_token."),
        block<&T::debug_metrics>("debug_metrics", "Settings for the component's own metrics.")
            .ignored("This component has no metrics."));
  }
  Result<> validate() const {
    constexpr std::string_view problem = "googlecloud exporter settings are invalid :";
    if (token_type != "access_token" && token_type != "id_token") {
      return fail(std::string(problem) + "invalid token_type", ErrorKind::invalid);
    }
    if (token_type == "id_token" && audience.empty()) {
      return fail(std::string(problem) + "audience must be specified", ErrorKind::invalid);
    }
    return {};
  }
  bool operator==(const Arguments&) const = default;
};

class Google final : public ComponentWith<Arguments, AuthExports> {
 public:
  using ComponentWith::ComponentWith;
  Result<> update(Arguments a) override {
    TRY(auto cloud_context, clouds::make_context(options().executor, clock()));
    set_exports(
        {.handler = make_handler(std::move(cloud_context),
                                 {.scopes = std::move(a.scopes),
                                  .audience = a.token_type == "id_token" ? a.audience : "",
                                  .projects = {.project = std::move(a.project),
                                               .quota_project = std::move(a.quota_project)}})});
    return {};
  }
};

}  // namespace
}  // namespace alloy::otelcol::auth_google

namespace alloy {

extern constexpr ComponentType otelcol_auth_google = {
    .name = "otelcol.auth.google",
    .doc = "Adds Google Cloud tokens to the requests of exporters.",
    .stability = Stability::public_preview,
    .arguments = &schema_of<otelcol::auth_google::Arguments>,
    .exports = &schema_of<otelcol::AuthExports>,
    .create = create<otelcol::auth_google::Google>,
};

}  // namespace alloy
