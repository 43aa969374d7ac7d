// What a gRPC client makes of the things between it and its server.
#include <thread>

#include "net/address.h"
#include "net/testing/http_test_support.h"
#include "net/testing/test_pair.h"
#include "net/testing/test_relay.h"

namespace alloy::net::grpc {
namespace {

Task<ServerResponse> show_page(ServerRequest request) {
  ServerResponse response;
  response.status = std::stoi(request.path.substr(1));
  response.headers.add("Content-Type", "text/html");
  response.body = "<html>" + std::string(3 << 20, ' ');
  co_return response;
}

Task<Reply> tell_authority(Call call, std::string) { co_return Reply(std::move(call.authority)); }

TEST_CASE("the page of a proxy is judged by its HTTP status, which the message names") {
  Executor executor(2);
  test::RunningServer proxy(executor, show_page);
  const auto client =
      Client::create(executor, {.target = proxy->address(), .uses_proxy = false}).value();
  const std::pair<int, Code> cases[] = {{502, Code::unavailable},     {503, Code::unavailable},
                                        {504, Code::unavailable},     {429, Code::unavailable},
                                        {401, Code::unauthenticated}, {200, Code::unknown}};
  for (const auto& [status, code] : cases) {
    const std::string number = std::to_string(status);
    const Response response = test::wait_for(executor, client->call("/" + number, "x", {}, {}));
    CHECK(response.status.code == code);
    CHECK(response.http_status == status);
    CHECK(response.status.message.starts_with("unexpected HTTP status code received from server: " +
                                              number));
  }
}

TEST_CASE("a connection on which a call timed out in silence isn't used again") {
  ServerOptions options;
  options.methods["/test/Name"] = unary(tell_authority);
  TestPair pair(std::move(options));
  test::Relay relay(split_host_port(pair.server->address(), 0)->port);
  pair.client =
      Client::create(pair.executor, {.target = relay.address(), .uses_proxy = false}).value();
  CHECK(pair.call("/test/Name").status.is_ok());
  relay.go_silent();
  CHECK(pair.call("/test/Name", "", {.timeout = 1s}).status.code == Code::deadline_exceeded);
  CHECK(pair.call("/test/Name", "", {.timeout = 60s}).status.is_ok());
  CHECK(relay.connections() == 2);
}

TEST_CASE("a call without a deadline ends when the server doesn't answer a ping") {
  ManualClock clock;
  ServerOptions options;
  options.methods["/test/Name"] = unary(tell_authority);
  TestPair pair(std::move(options));
  test::Relay relay(split_host_port(pair.server->address(), 0)->port);
  pair.client =
      Client::create(pair.executor, {.target = relay.address(), .uses_proxy = false}, clock)
          .value();
  CHECK(pair.call("/test/Name").status.is_ok());
  relay.go_silent();
  std::jthread hands([&clock](const std::stop_token& stop) {
    for (; !stop.stop_requested(); std::this_thread::sleep_for(1ms)) clock.advance(1s);
  });
  CHECK(pair.call("/test/Name").status.message ==
        "keepalive ping failed to receive ACK within timeout");
}

}  // namespace
}  // namespace alloy::net::grpc
