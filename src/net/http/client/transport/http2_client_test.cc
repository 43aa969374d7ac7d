// How the HTTP client shares its connections, and when it stops trusting them.
#include <atomic>
#include <thread>

#include "base/mutex.h"
#include "net/testing/http_test_support.h"
#include "net/testing/test_relay.h"

namespace alloy::net {
namespace {

using namespace test;

// Sends a first piece, and ends when it is released.
struct Streams {
  Handler handler() {
    return [this](ServerRequest request) { return answer(std::move(request)); };
  }
  Task<ServerResponse> answer(ServerRequest request) {
    ServerResponse response;
    response.body = request.path == "/large" ? std::string(3 << 20, 'x') : "done";
    if (request.path == "/watch")
      response.stream = [this](std::shared_ptr<BodyWriter> writer) {
        return watch(std::move(writer));
      };
    co_return response;
  }
  Task<Result<>> watch(std::shared_ptr<BodyWriter> writer) {
    CO_TRY(co_await writer->write("first"));
    co_await sleep_for(10min, release.get_token());
    co_return Result<>();
  }
  StopSource release;
};

// Requests that run in the background.
struct Watchers {
  explicit Watchers(Executor& pool) : executor(pool), group(pool.any()) {}

  void start(HttpClient& client, std::string url, std::shared_ptr<Throttle> throttle = nullptr) {
    group.spawn(
        run(&client, {.url = std::move(url), .timeout = 2min, .throttle = std::move(throttle)}));
  }
  Task<> run(HttpClient* client, Request request) {
    request.on_head = [this](const Response&) {
      ++heads;
      return Result<>();
    };
    const auto response = co_await client->fetch(std::move(request), StopToken{});
    const MutexLock lock(mutex);
    outcomes.push_back(response ? response->body : response.error().message());
  }
  bool await_heads(int count) const {
    for (int i = 0; i < 60'000 && heads < count; ++i) std::this_thread::sleep_for(2ms);
    return heads == count;
  }
  const std::vector<std::string>& join() {
    executor.run(group.join());
    return outcomes;
  }

  Executor& executor;
  TaskGroup group;
  std::atomic<int> heads = 0;
  Mutex mutex;  // Guards the outcomes.
  std::vector<std::string> outcomes;
};

struct RelayedServer {
  explicit RelayedServer(HttpClientOptions options, HttpServerOptions server_options = {})
      : server(executor, streams.handler(), std::move(server_options)),
        client(HttpClient::create(executor.any(), std::move(options)).value()) {}
  ~RelayedServer() { streams.release.request_stop(); }
  RelayedServer(const RelayedServer&) = delete;
  RelayedServer& operator=(const RelayedServer&) = delete;

  std::string url(std::string_view path) const {
    return "http://" + relay.address() + std::string(path);
  }
  std::string ask(Duration timeout = 60s) {
    const auto response = get(executor, *client, url("/"), timeout);
    return response ? response->body : response.error().message();
  }

  Executor executor{2};
  Streams streams;
  RunningServer server;
  Relay relay{server->port()};
  std::unique_ptr<HttpClient> client;
  Watchers watchers{executor};
};

TEST_CASE("requests that begin together share as few connections as the server allows") {
  HttpServerOptions limited;
  limited.streams_max = 20;
  RelayedServer test({.http2_prior_knowledge = true}, limited);
  for (int i = 0; i < 50; ++i) test.watchers.start(*test.client, test.url("/watch"));
  CHECK(test.watchers.await_heads(50));
  CHECK(test.relay.connections() == 3);
  test.streams.release.request_stop();
  CHECK(test.watchers.join() == std::vector<std::string>(50, "first"));
}

TEST_CASE("a watch on a connection that doesn't answer pings fails, and the next one works") {
  RelayedServer test(
      {.http2_prior_knowledge = true, .keep_alive = {.ping_after = 20ms, .ping_timeout = 8s}});
  test.watchers.start(*test.client, test.url("/watch"));
  CHECK(test.watchers.await_heads(1));
  test.relay.go_silent();
  CHECK(test.watchers.join() == std::vector<std::string>{"http2: client connection lost"});
  CHECK(test.ask() == "done");
}

TEST_CASE("a quiet watch goes on as long as the server answers pings") {
  RelayedServer test(
      {.http2_prior_knowledge = true, .keep_alive = {.ping_after = 1ms, .ping_timeout = 1min}});
  test.watchers.start(*test.client, test.url("/watch"));
  CHECK(test.watchers.await_heads(1));
  const auto& received = test.server->stats().received_bytes_total;
  const uint64_t after_pings = received + 10 * 17;  // A ping has 17 bytes.
  for (int i = 0; i < 60'000 && received < after_pings; ++i) std::this_thread::sleep_for(2ms);
  CHECK(received >= after_pings);
  test.streams.release.request_stop();
  CHECK(test.watchers.join() == std::vector<std::string>{"first"});
}

TEST_CASE("after a timeout in silence, no connection from before is used again") {
  HttpClientOptions options{.keep_alive = {.ping_timeout = 10min}};
  SUBCASE("HTTP/2") { options.http2_prior_knowledge = true; }
  SUBCASE("HTTP/1.1") {}
  SUBCASE("libcurl") { options.headers.add("Content-Length", "0"); }
  RelayedServer test(options);
  for (int i = 0; i < 3; ++i) test.watchers.start(*test.client, test.url("/watch"));
  CHECK(test.watchers.await_heads(3));
  test.streams.release.request_stop();
  test.watchers.join();
  const int before = test.relay.connections();
  test.relay.go_silent();
  CHECK(test.ask(1s).ends_with("context deadline exceeded"));
  CHECK(test.ask() == "done");
  CHECK(test.relay.connections() == before + 1);
}

TEST_CASE("an answer that is held back doesn't hold up the others of its connection") {
  RelayedServer test({.http2_prior_knowledge = true});
  const auto throttle = std::make_shared<Throttle>();
  throttle->close();
  test.watchers.start(*test.client, test.url("/large"), throttle);
  CHECK(test.watchers.await_heads(1));
  CHECK(test.ask() == "done");
  CHECK(test.server->stats().sent_bytes_total < 1 << 20);
  throttle->open();
  CHECK(test.watchers.join().at(0).size() == 3 << 20);
  CHECK(test.relay.connections() == 1);
}

TEST_CASE("a connection isn't kept if the options say so") {
  HttpClientOptions options;
  SUBCASE("HTTP/2") {
    options.http2_prior_knowledge = true;
    options.headers.add("Connection", "close");
  }
  SUBCASE("HTTP/1.1") { options.keep_alive.idle_timeout = 1ns; }
  RelayedServer test(options);
  CHECK(test.ask() == "done");
  CHECK(test.ask() == "done");
  CHECK(test.relay.connections() == 2);
}

}  // namespace
}  // namespace alloy::net
