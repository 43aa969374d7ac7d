#include <fmt/format.h>

#include "components/otelcol/shared/testing/test_receiver.h"

namespace alloy {

extern const ComponentType otelcol_receiver_nginx;

TEST_CASE("otelcol.receiver.nginx reads the numbers of the status page, and goes on after others") {
  Executor executor(1);
  std::atomic<int> requests = 0;
  const auto server = net::HttpServer::create(
      executor.any(), {}, [&](const net::ServerRequest&) -> Task<net::ServerResponse> {
        if (++requests == 1) co_return net::ServerResponse{.status = 200, .body = "hello"};
        co_return net::ServerResponse{.status = 200,
                                      .body =
                                          "Active connections: 291 \n"
                                          "server accepts handled requests\n"
                                          " 16630948 16630946 31070465 \n"
                                          "Reading: 6 Writing: 179 Waiting: 106 \n"};
      });
  REQUIRE(server);
  StopSource stop;
  TaskGroup serving(executor.any());
  serving.spawn((*server)->run(stop.get_token()));
  otelcol::TestReceiver receiver(otelcol_receiver_nginx, fmt::format(R"(
      endpoint      = "http://{}/status"
      initial_delay = "0s"
      output {{ metrics = [test] }})",
                                                                     (*server)->address()));
  REQUIRE(receiver.harness.wait_until(
      [&] { return receiver.harness.metric("otelcol_scraper_errored_metric_points_total") == 1; }));
  receiver.harness.clock().advance(10s);
  const std::string metrics = receiver.take(1)[0];
  CHECK(metrics.contains(R"("name":"nginx.requests")"));
  CHECK(metrics.contains(R"("asInt":"31070465")"));
  CHECK(metrics.contains(R"("key":"state","value":{"stringValue":"waiting"})"));
  receiver.harness.stop();
  stop.request_stop();
  executor.run(serving.join());
}

}  // namespace alloy
