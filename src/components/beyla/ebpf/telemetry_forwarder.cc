#include "components/beyla/ebpf/telemetry_forwarder.h"

#include "net/http/body_codec.h"

namespace alloy::beyla::ebpf {
namespace {

constexpr size_t body_bytes_max = 64 << 20;

}  // namespace

void TelemetryForwarder::set_output(const OutputArguments& output) {
  traces_.set_receivers(output.traces);
  metrics_.set_receivers(output.metrics);
}

Task<net::ServerResponse> TelemetryForwarder::answer(std::shared_ptr<TelemetryForwarder> self,
                                                     net::ServerRequest request) {
  const bool is_traces = request.path == "/v1/traces";
  if (!is_traces && request.path != "/v1/metrics") co_return net::text_response(404, "not found");
  auto body = co_await request.body->read_all(body_bytes_max);
  if (body) body = net::unpack_body(request.headers.get("Content-Encoding"), *body, body_bytes_max);
  if (!body) co_return net::text_response(400, body.error().message());
  const auto signal = is_traces ? otlp::Signal::traces : otlp::Signal::metrics;
  const auto items = otlp::check_and_count(signal, *body);
  if (!items) co_return net::text_response(400, items.error().message());
  const auto passed = (is_traces ? self->traces_ : self->metrics_)
                          .receive({.signal = signal,
                                    .encoded = *body,
                                    .items = *items,
                                    .delivery = nullptr,
                                    .client = nullptr});
  if (!passed) {
    self->logger_.warn("telemetry of Beyla could not be passed on", {{"err", passed.error()}});
    co_return net::text_response(503, passed.error().message());
  }
  co_return net::ServerResponse{.headers = {{"Content-Type", "application/x-protobuf"}}};
}

}  // namespace alloy::beyla::ebpf
