// otelcol.extension.health_check answers the probes of an orchestrator.
#include <fmt/format.h>

#include "base/time/time_text.h"
#include "components/otelcol/shared/receiving/port_retries.h"
#include "components/otelcol/shared/serving/page_server.h"
#include "components/otelcol/shared/serving/program_status.h"

namespace alloy::otelcol::extension_health_check {
namespace {

struct ResponseBodies {
  std::string healthy;
  std::string unhealthy;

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
  std::optional<ResponseBodies> response_body;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        inlined<&T::server>(),
        optional<&T::path>("path", "Path of the check. With a slash at its end, all below it too."),
        block<&T::response_body>("response_body",
                                 "Bodies that replace the JSON of the responses."));
  }
  Result<> validate() const {
    if (!path.starts_with('/')) return fail("path must start with /", ErrorKind::invalid);
    return {};
  }
  bool operator==(const Arguments&) const = default;
};

class HealthCheck final : public AwaitingComponentWith<Arguments> {
 public:
  explicit HealthCheck(Options options)
      : AwaitingComponentWith(std::move(options)), server_(this->options()) {}

  Task<Result<>> update(Arguments arguments) override {
    return server_.update(arguments.server, [this, arguments](net::ServerRequest request) {
      return answer(arguments, std::move(request));
    });
  }
  Task<> run(StopToken stop) override { return server_.run(std::move(stop)); }

 private:
  // A writer is unhealthy while its backend is down. That doesn't count: a restart won't help.
  Task<net::ServerResponse> answer(Arguments arguments, net::ServerRequest request) const {
    const bool is_below = arguments.path.ends_with('/') && request.path.starts_with(arguments.path);
    if (request.path != arguments.path && !is_below) co_return page_not_found();
    const ProgramStatus status = co_await ask_program_status(&options().services);
    const auto is_dead = [](const ProgramStatus::Part& part) {
      return part.health == "exited" || part.message.starts_with(PortRetries::waiting);
    };
    const bool is_alive = status.is_ready && std::ranges::none_of(status.components, is_dead);
    net::ServerResponse response{.status = is_alive ? 200 : 503};
    if (const auto& bodies = arguments.response_body) {
      response.body = is_alive ? bodies->healthy : bodies->unhealthy;
      response.headers.add("Content-Type", "text/plain; charset=utf-8");
    } else {
      response.body = is_alive ? uptime_json() : R"({"status":"Server not available"})";
      response.headers.add("Content-Type", "application/json");
    }
    co_return response;
  }

  std::string uptime_json() const {
    return fmt::format(R"({{"status":"Server available","upSince":"{}","uptime":"{}"}})",
                       format_rfc3339(up_since_), format_duration(clock().wall() - up_since_));
  }

  const WallTime up_since_ = clock().wall();
  PageServer server_;
};

}  // namespace
}  // namespace alloy::otelcol::extension_health_check

namespace alloy {

extern constexpr ComponentType otelcol_extension_health_check = {
    .name = "otelcol.extension.health_check",
    .doc = "Answers liveness and readiness probes on a port of its own.",
    .stability = Stability::experimental,
    .is_ours = true,
    .arguments = &schema_of<otelcol::extension_health_check::Arguments>,
    .create = create<otelcol::extension_health_check::HealthCheck>,
};

}  // namespace alloy
