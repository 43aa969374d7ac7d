// Measures the duration of gRPC calls, with the names of OpenTelemetry's semantic conventions.
#pragma once

#include <map>
#include <set>
#include <string_view>

#include "base/duration.h"
#include "base/metrics.h"
#include "base/mutex.h"
#include "net/grpc/server.h"
#include "net/grpc/status.h"

namespace alloy::otelcol {

// The calls of a component to its servers, whose series go when a server does. Thread-safe.
class ClientCalls {
 public:
  explicit ClientCalls(MetricRegistry& metrics) : metrics_(metrics) {}

  // `method` is "/package.Service/Method", `server` the labels of the server.
  void observe(std::string_view method, const MetricLabels& server, const net::grpc::Status& status,
               Duration duration);
  void forget(const MetricLabels& server);

 private:
  MetricRegistry& metrics_;
  Mutex mutex_;
  // Label sets by server.
  std::map<MetricLabels, std::set<MetricLabels>> series_ GUARDED_BY(mutex_);
};

// Wraps the handler of a gRPC method to measure each call. `metrics` must outlive the calls.
net::grpc::Method measured(MetricRegistry& metrics, net::grpc::UnaryHandler handler);

}  // namespace alloy::otelcol
