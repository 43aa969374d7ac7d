// otelcol.extension.health_check answers the probes of an orchestrator.
#include "base/contains.h"
#include "components/otelcol/shared/serving/page_server.h"
#include "components/otelcol/shared/serving/program_status.h"

namespace alloy::otelcol::extension_health_check {
namespace {

struct ResponseBodies {
  std::string healthy = R"({"status":"Server available"})";
  std::string unhealthy = R"({"status":"Server not available"})";

  static constexpr auto schema() {
    using T = ResponseBodies;
    return fields(optional<&T::healthy>("healthy", "Body of the response with status 200."),
                  optional<&T::unhealthy>("unhealthy", "Body of the response with status 503."));
  }
  bool operator==(const ResponseBodies&) const = default;
};

struct Arguments {
  PageServerArguments server{.endpoint = "localhost:13133"};
  std::string path = "/";
  ResponseBodies response_body;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        inlined<&T::server>(),
        optional<&T::path>("path", "Path of the check. With a slash at its end, all below it too."),
        block<&T::response_body>("response_body", "Bodies of the responses."));
  }
  Result<> validate() const {
    if (!path.starts_with('/')) return fail("path must start with /", ErrorKind::invalid);
    return {};
  }
  bool operator==(const Arguments&) const = default;
};

// A writer is unhealthy while its backend is down. That doesn't count, since a restart won't help.
Task<net::ServerResponse> answer(const Services* services, Arguments arguments,
                                 net::ServerRequest request) {
  const bool is_below = arguments.path.ends_with('/') && request.path.starts_with(arguments.path);
  if (request.path != arguments.path && !is_below) co_return page_not_found();
  const ProgramStatus status = co_await ask_program_status(services);
  const bool is_alive =
      status.is_ready && !contains(status.components, "exited", &ProgramStatus::Part::health);
  net::ServerResponse response{.status = is_alive ? 200 : 503};
  response.body = is_alive ? arguments.response_body.healthy : arguments.response_body.unhealthy;
  response.headers.add("Content-Type",
                       response.body.starts_with('{') ? "application/json" : "text/plain");
  co_return response;
}

}  // namespace
}  // namespace alloy::otelcol::extension_health_check

namespace alloy {

extern constexpr ComponentType otelcol_extension_health_check = {
    .name = "otelcol.extension.health_check",
    .doc = "Answers liveness and readiness probes on a port of its own.",
    .stability = Stability::experimental,
    .arguments = &schema_of<otelcol::extension_health_check::Arguments>,
    .create = create<otelcol::PageComponent<otelcol::extension_health_check::Arguments,
                                            otelcol::extension_health_check::answer>>,
};

}  // namespace alloy
