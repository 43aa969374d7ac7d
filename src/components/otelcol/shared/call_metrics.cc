#include "components/otelcol/shared/call_metrics.h"

#include <atomic>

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

MetricLabels labels_of_call(std::string_view method, net::grpc::Code code) {
  while (method.starts_with('/')) method.remove_prefix(1);
  return {{"rpc_method", std::string(method)},
          {"rpc_response_status_code", upper_snake_case(net::grpc::name_of(code))},
          {"rpc_system_name", "grpc"}};
}

Histogram& call_durations(MetricRegistry& metrics, std::string_view side, MetricLabels labels) {
  return metrics.histogram(
      fmt::format("rpc_{}_call_duration_seconds", side), "How long calls took, in seconds.",
      {0.005, 0.01, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5, 0.75, 1, 2.5, 5, 7.5, 10},
      std::move(labels));
}

struct MeasuredMethod {
  // A status code's series is created on first use. The series for success is cached.
  Histogram& durations_of(std::string_view name, net::grpc::Code code) {
    if (code != net::grpc::Code::ok)
      return call_durations(metrics, "server", labels_of_call(name, code));
    if (successes == nullptr)
      successes = &call_durations(metrics, "server", labels_of_call(name, code));
    return *successes;
  }

  MetricRegistry& metrics;
  const net::grpc::UnaryHandler handler;
  std::atomic<Histogram*> successes = nullptr;
};

Task<net::grpc::Reply> measure(std::shared_ptr<MeasuredMethod> method, net::grpc::Call call,
                               std::string message) {
  const std::string name = call.method;
  const SteadyTime begun = real_clock().steady();
  net::grpc::Reply reply = co_await method->handler(std::move(call), std::move(message));
  method->durations_of(name, reply.status.code)
      .observe(std::chrono::duration<double>(real_clock().steady() - begun).count());
  co_return reply;
}

}  // namespace

void ClientCalls::observe(std::string_view method, const MetricLabels& server,
                          const net::grpc::Status& status, Duration duration) {
  MetricLabels labels = labels_of_call(method, status.code);
  labels.insert(labels.end(), server.begin(), server.end());
  const MutexLock lock(mutex_);
  call_durations(metrics_, "client", labels)
      .observe(std::chrono::duration<double>(duration).count());
  series_[server].insert(std::move(labels));
}

void ClientCalls::forget(const MetricLabels& server) {
  const MutexLock lock(mutex_);
  for (const MetricLabels& labels : series_[server])
    metrics_.remove("rpc_client_call_duration_seconds", labels);
  series_.erase(server);
}

net::grpc::Method measured(MetricRegistry& metrics, net::grpc::UnaryHandler handler) {
  auto method = std::make_shared<MeasuredMethod>(metrics, std::move(handler));
  return net::grpc::unary([method = std::move(method)](net::grpc::Call call, std::string message) {
    return measure(method, std::move(call), std::move(message));
  });
}

}  // namespace alloy::otelcol
