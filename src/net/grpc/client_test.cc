#include "net/grpc/client.h"

#include <thread>
#include <unistd.h>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "net/testing/test_pair.h"

namespace alloy::net::grpc {
namespace {

Task<Reply> echo(Call, std::string message) { co_return Reply(std::move(message)); }

ServerOptions with(std::string name, UnaryHandler handler) {
  ServerOptions options;
  options.methods["/test.Echo/" + name] = unary(std::move(handler));
  return options;
}

std::string text_of(size_t size) {
  std::string text;
  while (text.size() < size) text += fmt::format("{} ", text.size());
  text.resize(size);
  return text;
}

TEST_CASE("a message of any size comes back whole, however it is compressed") {
  const std::string text = text_of(4 << 20);
  for (const Compression compression :
       {Compression::none, Compression::gzip, Compression::snappy, Compression::zstd}) {
    TestPair pair(with("Echo", echo), {.compression = compression});
    for (const size_t size : {0, 1, 1023, 16'379, 16'380, 100'000, 4 << 20}) {
      CAPTURE(name_of(compression));
      CAPTURE(size);
      const std::string message = text.substr(0, size);
      const Response response = pair.call("/test.Echo/Echo", message);
      CHECK(response.status == Status{});
      CHECK(response.message == message);
    }
  }
}

TEST_CASE("what a handler says of a failure arrives as it was said") {
  const Status said{Code::unavailable, "später: 100 %\n", 1500ms, {{"type/x", "\x01\xff"}}};
  TestPair pair(with("Fail", [said](Call, std::string) -> Task<Reply> {
    struct Failing {
      static Task<Reply> run(Status status) { co_return status; }
    };
    return Failing::run(said);
  }));
  CHECK(pair.call("/test.Echo/Fail").status == said);
}

TEST_CASE("credentials that a server quotes in its status are hidden") {
  const UnaryHandler quote = [](Call, std::string) -> Task<Reply> {
    co_return Status{Code::unauthenticated, "token-of-call and key-of-client, tenant-one"};
  };
  TestPair pair(with("Fail", quote), {.metadata = {{"x-api-key", "key-of-client"}}});
  const Headers metadata = {{"authorization", "Bearer token-of-call"},
                            {"x-scope-orgid", "tenant-one"}};
  CHECK(pair.call("/test.Echo/Fail", "", {.metadata = metadata}).status.message ==
        "xxxxxxxxxxxxx and xxxxxxxxxxxxx, tenant-one");
}

TEST_CASE("credentials in a success are hidden if it may hold errors, and otherwise stay") {
  TestPair pair(with("Echo", echo), {.metadata = {{"x-api-key", "key-of-client"}}});
  CHECK(pair.call("/test.Echo/Echo", "no key-of-client", {.success_has_errors = true}).message ==
        "no xxxxxxxxxxxxx");
  CHECK(pair.call("/test.Echo/Echo", "no key-of-client").message == "no key-of-client");
}

TEST_CASE("who calls what is not there learns so in the original's words") {
  TestPair pair(with("Echo", echo));
  CHECK(pair.call("/test.Echo/Nope").status ==
        Status{Code::unimplemented, "unknown method Nope for service test.Echo"});
  CHECK(pair.call("/test.Ech/Echo").status ==
        Status{Code::unimplemented, "unknown service test.Ech"});
  CHECK(pair.call("/nothing").status ==
        Status{Code::unimplemented, "malformed method name: \"/nothing\""});
}

TEST_CASE("a message larger than the server takes is refused, packed or not") {
  for (const Compression compression : {Compression::none, Compression::gzip}) {
    ServerOptions options = with("Echo", echo);
    options.message_bytes_max = 50'000;
    TestPair pair(std::move(options), {.compression = compression});
    const Status status = pair.call("/test.Echo/Echo", std::string(50'001, 'x')).status;
    CHECK(status.code == Code::resource_exhausted);
    CHECK(status.message == (compression == Compression::none
                                 ? "grpc: received message larger than max (50001 vs. 50000)"
                                 : "grpc: received message after decompression larger than max "
                                   "50000"));
    CHECK(pair.call("/test.Echo/Echo", std::string(50'000, 'x')).status.is_ok());
  }
}

TEST_CASE("an answer larger than the client takes is refused, packed or not") {
  for (const Compression compression : {Compression::none, Compression::gzip}) {
    TestPair pair(with("Echo", echo), {.compression = compression, .message_bytes_max = 50'000});
    CHECK(pair.call("/test.Echo/Echo", std::string(50'001, 'x')).status.code ==
          Code::resource_exhausted);
  }
}

Task<Reply> answer_with_metadata(Call call, std::string) {
  Reply reply;
  reply.message = fmt::format("{} {} {}", call.metadata.get("plain"),
                              call.metadata.get("give-bin").size(), call.authority);
  reply.metadata = {{"head-bin", std::string("\0\xff", 2)}, {"head", "h"}};
  reply.trailers = {{"tail", "t"}};
  co_return reply;
}

TEST_CASE("metadata goes both ways, binary too") {
  TestPair pair(with("Meta", answer_with_metadata),
                {.authority = "somebody", .metadata = {{"plain", "always"}}});
  const Response response =
      pair.call("/test.Echo/Meta", "", {.metadata = {{"give-bin", std::string("\0\1\2", 3)}}});
  CHECK(response.message == "always 3 somebody");
  CHECK(response.metadata.get("head-bin") == std::string_view("\0\xff", 2));
  CHECK(response.metadata.get("head") == "h");
  CHECK(response.trailers.get("tail") == "t");
  CHECK(pair.call("/test.Echo/Meta", "", {.metadata = {{"Upper", "x"}}}).status.code ==
        Code::internal);
}

// Waits until the one who called gives up.
Task<Reply> wait_for_stop(Call call, std::string) {
  Event never;
  co_await never.wait(call.stop);
  co_return Status{Code::cancelled, "nobody reads this"};
}

TEST_CASE("a deadline ends a call on both sides") {
  Event has_stopped;
  Duration left{};
  TestPair pair(with("Wait", [&](Call call, std::string) -> Task<Reply> {
    struct Waiting {
      static Task<Reply> run(Call call, Event* stopped, Duration* left) {
        *left = call.deadline - real_clock().steady();
        Reply reply = co_await wait_for_stop(std::move(call), "");
        stopped->notify();
        co_return reply;
      }
    };
    return Waiting::run(std::move(call), &has_stopped, &left);
  }));
  const Response response = pair.call("/test.Echo/Wait", "", {.timeout = 1s});
  CHECK(response.status == Status{Code::deadline_exceeded, "context deadline exceeded"});
  pair.executor.run([](Event* stopped) -> Task<> {
    CHECK(co_await stopped->wait(StopToken{}, 100s) == Wake::notified);
  }(&has_stopped));
  CHECK(left > Duration::zero());
  CHECK(left <= 1s);
}

TEST_CASE("who is asked to stop gives up at once, before or during the call") {
  TestPair pair(with("Wait", wait_for_stop));
  StopSource stop;
  std::thread stopper([&] {
    while (pair.server->stats().calls_in_flight == 0) std::this_thread::yield();
    stop.request_stop();
  });
  CHECK(pair.call("/test.Echo/Wait", "", {}, stop.get_token()).status ==
        Status{Code::cancelled, "context canceled"});
  stopper.join();
  CHECK(pair.call("/test.Echo/Wait", "", {}, stop.get_token()).status.code == Code::cancelled);
}

TEST_CASE("many calls share one connection") {
  TestPair pair(with("Echo", echo));
  TaskGroup group(pair.executor.any());
  std::atomic<int> good = 0;
  struct Calling {
    static Task<> run(Client* client, int number, std::atomic<int>* good) {
      const std::string message(static_cast<size_t>(number) * 137, 'x');
      for (int i = 0; i < 5; ++i) {
        const Response response = co_await client->call("/test.Echo/Echo", message, {}, {});
        *good += response.status.is_ok() && response.message == message;
      }
    }
  };
  for (int i = 0; i < 300; ++i) group.spawn(Calling::run(pair.client.get(), i, &good));
  pair.executor.run(group.join());
  CHECK(good == 1500);
  CHECK(pair.server->stats().connections_total == 1);
}

TEST_CASE("a call is sent once, also when the address is looked up again") {
  std::atomic<int> calls = 0;
  ManualClock clock;
  TestPair pair(with("Echo",
                     [&calls](Call call, std::string message) {
                       ++calls;
                       return echo(std::move(call), std::move(message));
                     }),
                {}, clock);
  for (int i = 1; i <= 20; ++i) {
    CHECK(pair.call("/test.Echo/Echo", "x").status == Status{});
    CHECK(pair.call("/test.Echo/Echo", "y").status == Status{});
    CHECK(calls == 2 * i);
    clock.advance(31s);
  }
}

TEST_CASE("where nobody listens the call fails, or waits if it is to") {
  const std::string address = "127.0.0.1:1";
  TestPair pair(with("Echo", echo), {.target = address});
  const Response response = pair.call("/test.Echo/Echo");
  CHECK(
      response.status ==
      Status{Code::unavailable,
             fmt::format("connection error: desc = \"transport: Error while dialing: dial tcp {}: "
                         "connect: connection refused\"",
                         address)});
  CHECK(pair.call("/test.Echo/Echo", "", {.timeout = 50ms, .wait_for_ready = true}).status.code ==
        Code::deadline_exceeded);
}

TEST_CASE("a unix socket will do as well") {
  ServerOptions options = with("Echo", echo);
  const std::string path = fmt::format("/tmp/alloy_grpc_test_{}.sock", ::getpid());
  options.unix_socket = path;
  TestPair pair(std::move(options), {.target = "unix://" + path});
  CHECK(pair.call("/test.Echo/Echo", "x").message == "x");
}

}  // namespace
}  // namespace alloy::net::grpc
