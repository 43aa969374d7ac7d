#include "components/otelcol/shared/call_metrics.h"

#include <doctest/doctest.h>

#include "components/shared/testing/test_surroundings.h"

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

}  // namespace alloy::otelcol
