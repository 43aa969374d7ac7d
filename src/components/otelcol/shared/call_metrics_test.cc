#include "components/otelcol/shared/call_metrics.h"

#include <doctest/doctest.h>

#include "components/shared/testing/test_cloud_context.h"

namespace alloy::otelcol {

TEST_CASE("calls to a gRPC server are measured by their method and answer") {
  MetricRegistry metrics;
  const net::grpc::Method method =
      measured(metrics, [](net::grpc::Call, std::string message) -> Task<net::grpc::Reply> {
        co_return net::grpc::Reply(std::move(message));
      });
  const auto reply = clouds::run_now(method.unary({.method = "/a.B/C"}, "hello"));
  CHECK(reply.message == "hello");
  MetricFamilies families;
  metrics.collect(families);
  const MetricFamily& calls = families.at("rpc_server_call_duration_seconds");
  CHECK(calls.samples.back().labels == MetricLabels{{"rpc_method", "a.B/C"},
                                                    {"rpc_response_status_code", "OK"},
                                                    {"rpc_system_name", "grpc"}});
}

TEST_CASE("a failed call to a gRPC server isn't counted with the successes around it") {
  MetricRegistry metrics;
  const net::grpc::Method method =
      measured(metrics, [](net::grpc::Call, std::string message) -> Task<net::grpc::Reply> {
        if (message.empty()) co_return net::grpc::Status{net::grpc::Code::unavailable, "later"};
        co_return net::grpc::Reply(std::move(message));
      });
  for (const char* message : {"a", "", "b"})
    clouds::run_now(method.unary({.method = "/a.B/C"}, message));
  MetricFamilies families;
  metrics.collect(families);
  std::map<std::string, double> counts;
  for (const MetricSample& sample : families.at("rpc_server_call_duration_seconds").samples) {
    if (sample.name.ends_with("_count")) counts[sample.labels.at(1).second] = sample.value;
  }
  CHECK(counts == std::map<std::string, double>{{"OK", 2}, {"UNAVAILABLE", 1}});
}

}  // namespace alloy::otelcol
