#include "components/shared/own_http_server.h"

#include <doctest/doctest.h>

#include "net/http/client/http_client.h"

namespace alloy {
namespace {

struct MemoryHost final : ComponentHost {
  void set_exports(std::shared_ptr<const void>) override {}
  void set_health(HealthState state, std::string) override { health = state; }
  std::atomic<HealthState> health = HealthState::unknown;
};

struct Fixture {
  Executor executor{2};
  Services services;
  MetricRegistry metrics;
  MemoryHost host;
  ManualClock clock;
  std::atomic<uint64_t> used = 0;
  MemoryBudget memory{1000, real_clock(), [this] { return used.load(); }};
  std::optional<OwnHttpServer> server;
  std::unique_ptr<net::HttpClient> client = *net::HttpClient::create(executor.any(), {});

  Fixture() {
    services.add<MemoryBudget>(memory);
    server.emplace(Options{.id = "x",
                           .label = "x",
                           .module_path = "",
                           .data_path = "",
                           .logger = {},
                           .metrics = metrics,
                           .executor = executor,
                           .strand = executor.strand(),
                           .clock = clock,
                           .services = services,
                           .stability_min = Stability::experimental,
                           .host = host},
                   "x");
    server->set_routes({"/"});
    executor.run(start(this));
  }
  ~Fixture() { executor.run(server->stop()); }

  static Task<> start(Fixture* self) {
    HttpServerArguments arguments;
    arguments.http = HttpListenerArguments{.listen_address = "127.0.0.1", .listen_port = 0};
    CHECK(co_await self->server->update(arguments, answer));
    self->server->start();
  }
  static Task<net::ServerResponse> answer(net::ServerRequest request) {
    const auto body = co_await request.body->read_all(1 << 20);
    co_return body ? net::text_response(200, "taken") : net::text_response(400, "unreadable");
  }
  static Task<> ask(Fixture* self, std::string method, std::string path, net::Response* response) {
    auto fetched = co_await self->client->fetch(
        {.method = std::move(method), .url = "http://" + self->server->address() + path}, {});
    REQUIRE(fetched);
    *response = *std::move(fetched);
  }
  net::Response ask(std::string method, std::string path = "/") {
    net::Response response;
    executor.run(ask(this, std::move(method), std::move(path), &response));
    return response;
  }
  void use(uint64_t bytes) {
    used = bytes;
    while (memory.used() != bytes) memory.level();
  }
};

TEST_CASE("the API shows how a server listens even where nothing says so") {
  HttpServerArguments arguments;
  arguments.http = HttpListenerArguments{.listen_port = 5, .server_read_timeout = 1s};
  arguments.show_defaults();
  CHECK(arguments.http->listen_port == 5);
  CHECK(arguments.http->server_read_timeout == 1s);
  CHECK(arguments.http->server_write_timeout == 30s);
  CHECK(arguments.http->http2->max_concurrent_streams == 100);
  CHECK(arguments.grpc->server_max_recv_msg_size == 4 << 20);
}

TEST_CASE("authorities for clients that are written but empty refuse everybody") {
  HttpServerArguments arguments;
  HttpServerTlsArguments& tls = arguments.http.emplace().tls.emplace();
  CHECK(arguments.options().value().tls->client_auth == net::ClientAuth::no_client_cert);
  tls.client_ca_file = "";
  CHECK(arguments.options().value().tls->client_auth == net::ClientAuth::refuse_all);
}

TEST_CASE("the settings for HTTP/2 apply only if they are enabled") {
  HttpServerArguments arguments;
  Http2ServerArguments& http2 = arguments.http.emplace().http2.emplace();
  http2 = {.max_handlers = 3, .max_concurrent_streams = 7};
  CHECK(arguments.options().value().streams_max == net::HttpServerOptions().streams_max);
  http2.enabled = true;
  CHECK(arguments.options().value().streams_max == 7);
}

TEST_CASE_FIXTURE(Fixture, "pushes are refused while memory is short, and taken again afterwards") {
  CHECK(ask("POST").status == 200);
  use(900);
  const net::Response refused = ask("POST");
  CHECK(refused.status == 503);
  CHECK(refused.headers.get("Retry-After") == "5");
  CHECK(host.health == HealthState::unhealthy);
  CHECK(ask("GET").status == 200);
  use(100);
  CHECK(ask("POST").status == 200);
  memory.tidy();
  CHECK(host.health == HealthState::unhealthy);
  clock.advance(30s);
  memory.tidy();
  CHECK(host.health == HealthState::healthy);
  CHECK(metrics.counter("alloy_requests_shed_total", "", {{"reason", "memory"}}).value() == 1);
}

TEST_CASE_FIXTURE(Fixture, "arguments that can't work leave the server as it was") {
  const auto update = [](Fixture* self) -> Task<> {
    HttpServerArguments arguments;
    arguments.http = HttpListenerArguments{.listen_address = "127.0.0.1", .listen_port = 0};
    arguments.http->tls = HttpServerTlsArguments{.cert_file = "/no/cert", .key_file = "/no/key"};
    CHECK_FALSE(co_await self->server->update(arguments, answer));
  };
  executor.run(update(this));
  CHECK(ask("POST").body == "taken\n");
}

TEST_CASE_FIXTURE(Fixture, "whoever asks can't make up series") {
  ask("POST", "/made//up");
  ask("GET", "/made/up/too");
  use(900);
  ask("POST", "/invented/too");
  MetricFamilies families;
  metrics.collect(families);
  const std::string text = write_exposition(families);
  CHECK_FALSE(text.contains("made"));
  CHECK_FALSE(text.contains("invented"));
  CHECK(text.contains("x_inflight_requests{method=\"POST\",route=\"other\"} 0\n"));
}

TEST_CASE_FIXTURE(Fixture, "tells how large messages are and how many are being answered") {
  ask("POST");
  ask("POST");
  MetricFamilies families;
  metrics.collect(families);
  const std::string text = write_exposition(families);
  CHECK(text.contains("x_request_message_bytes_sum{method=\"POST\",route=\"root\"} 0\n"));
  CHECK(text.contains("x_response_message_bytes_sum{method=\"POST\",route=\"root\"} 12\n"));
  CHECK(text.contains(
      "x_response_message_bytes_bucket{method=\"POST\",route=\"root\",le=\"4\"} 0\n"));
  CHECK(text.contains("x_inflight_requests{method=\"POST\",route=\"root\"} 0\n"));
}

}  // namespace
}  // namespace alloy
