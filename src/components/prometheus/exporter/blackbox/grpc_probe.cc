// The grpc prober: asks grpc.health.v1.Health/Check whether a service is serving.
#include <fmt/format.h>

#include "base/protobuf.h"
#include "components/prometheus/exporter/blackbox/probe.h"
#include "net/grpc/client.h"
#include "net/url.h"

namespace alloy::prometheus::exporter_blackbox {
namespace {

constexpr std::array<std::string_view, 4> statuses = {"UNKNOWN", "SERVING", "NOT_SERVING",
                                                      "SERVICE_UNKNOWN"};

// Reads the status, field 1 of a HealthCheckResponse. The value 0 isn't encoded.
std::optional<size_t> serving_status(std::string_view message) {
  ProtobufReader fields(message);
  size_t status = 0;
  while (fields.next()) {
    if (fields.field() == 1) status = fields.number();
  }
  if (fields.is_broken() || status >= statuses.size()) return std::nullopt;
  return status;
}

}  // namespace

Task<bool> probe_grpc(Probe* probe) {
  const GrpcModule& grpc = probe->module->grpc;
  constexpr std::string_view durations = "probe_grpc_duration_seconds";
  probe->add_phase(durations, "resolve", {});
  probe->set("probe_grpc_ssl", 0);
  probe->set("probe_ssl_earliest_cert_expiry", 0);
  probe->set("probe_grpc_status_code", 0);
  std::string target = probe->target;
  if (!target.starts_with("http://") && !target.starts_with("https://"))
    target = "http://" + target;
  const auto given = net::parse_url(target);
  if (!given) {
    probe->error("Could not parse target URL", {{"err", given.error()}});
    co_return false;
  }
  Duration lookup_time{};
  const auto address =
      co_await choose_address(probe, grpc.address, given->host_name(), &lookup_time);
  if (!address) co_return false;
  probe->add_phase(durations, "resolve", lookup_time);
  const SteadyTime start = real_clock().steady();
  probe->info(grpc.tls ? "Dialing GRPC with TLS" : "Dialing GRPC without TLS");

  const std::string port = given->port().empty() ? (grpc.tls ? "443" : "80") : given->port();
  net::grpc::ClientOptions options{.target = fmt::format("{}:{}", given->host_name(), port),
                                   .address = *address,
                                   .authority = given->host,
                                   .user_agent = "grpc-" + probe->user_agent,
                                   .uses_proxy = false};
  if (grpc.tls) options.tls = grpc.tls_config;
  net::TlsState tls;
  net::grpc::Response response;
  const AnyExecutor executor = co_await boost::asio::this_coro::executor;
  if (auto client = net::grpc::Client::create(executor, probe->blocking, std::move(options))) {
    ProtobufWriter request;  // A HealthCheckRequest has the service in field 1.
    if (!grpc.service.empty()) request.text(1, grpc.service);
    response =
        co_await (*client)->call("/grpc.health.v1.Health/Check", request.bytes(),
                                 {.timeout = probe->time_left(), .tls_state = &tls}, probe->stop);
  } else {
    response.status = {net::grpc::Code::unknown, client.error().message()};
  }
  probe->add_phase(durations, "check", real_clock().steady() - start);
  const bool is_answered = response.status.is_ok();
  const auto status = is_answered ? serving_status(response.message) : std::nullopt;
  for (const std::string_view each : statuses)
    probe->set("probe_grpc_healthcheck_response", 0, {{"serving_status", std::string(each)}});
  if (status)
    probe->set("probe_grpc_healthcheck_response", 1,
               {{"serving_status", std::string(statuses[*status])}});
  if (grpc.tls && is_answered) {
    probe->set("probe_grpc_ssl", 1);
    probe->set_tls(tls);
    // The gRPC prober doesn't report on verified certificate chains.
    probe->metrics.erase("probe_ssl_last_chain_expiry_timestamp_seconds");
  }
  probe->set("probe_grpc_status_code", static_cast<int>(response.status.code));
  const bool success = status && statuses[*status] == "SERVING";
  if (!success) probe->error("can't connect grpc server:", {{"err", response.status.message}});
  co_return success;
}

}  // namespace alloy::prometheus::exporter_blackbox
