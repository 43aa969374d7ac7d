#include "components/otelcol/shared/call_metrics.h"

#include <fmt/format.h>

namespace alloy::otelcol {
namespace {

// "DeadlineExceeded" is DEADLINE_EXCEEDED in the conventions.
std::string upper_snake_case(std::string_view name) {
  std::string text;
  for (const char c : name) {
    const bool is_capital = c >= 'A' && c <= 'Z';
    if (is_capital && !text.empty()) text += '_';
    text += is_capital || c < 'a' ? c : static_cast<char>(c - 'a' + 'A');
  }
  return text == "O_K" ? "OK" : text;
}

// Returns the labels of the series.
MetricLabels observe_call(MetricRegistry& metrics, std::string_view side, std::string_view method,
                          const MetricLabels& server, const net::grpc::Status& status,
                          Duration duration) {
  while (method.starts_with('/')) method.remove_prefix(1);
  MetricLabels labels = {
      {"rpc_method", std::string(method)},
      {"rpc_response_status_code", upper_snake_case(net::grpc::name_of(status.code))},
      {"rpc_system_name", "grpc"}};
  labels.insert(labels.end(), server.begin(), server.end());
  metrics
      .histogram(
          fmt::format("rpc_{}_call_duration_seconds", side), "How long calls took, in seconds.",
          {0.005, 0.01, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5, 0.75, 1, 2.5, 5, 7.5, 10}, labels)
      .observe(std::chrono::duration<double>(duration).count());
  return labels;
}

Task<net::grpc::Reply> measure(MetricRegistry* metrics,
                               std::shared_ptr<const net::grpc::UnaryHandler> handler,
                               net::grpc::Call call, std::string message) {
  const std::string method = call.method;
  const SteadyTime begun = real_clock().steady();
  net::grpc::Reply reply = co_await (*handler)(std::move(call), std::move(message));
  observe_call(*metrics, "server", method, {}, reply.status, real_clock().steady() - begun);
  co_return reply;
}

}  // namespace

void ClientCalls::observe(std::string_view method, const MetricLabels& server,
                          const net::grpc::Status& status, Duration duration) {
  const MutexLock lock(mutex_);
  series_[server].insert(observe_call(metrics_, "client", method, server, status, duration));
}

void ClientCalls::forget(const MetricLabels& server) {
  const MutexLock lock(mutex_);
  for (const MetricLabels& labels : series_[server])
    metrics_.remove("rpc_client_call_duration_seconds", labels);
  series_.erase(server);
}

net::grpc::Method measured(MetricRegistry& metrics, net::grpc::UnaryHandler handler) {
  return net::grpc::unary(
      [&metrics, handler = std::make_shared<const net::grpc::UnaryHandler>(std::move(handler))](
          net::grpc::Call call, std::string message) {
        return measure(&metrics, handler, std::move(call), std::move(message));
      });
}

}  // namespace alloy::otelcol
