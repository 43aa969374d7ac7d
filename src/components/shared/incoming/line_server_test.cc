#include "components/shared/incoming/line_server.h"

#include <thread>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/udp.hpp>
#include <boost/asio/write.hpp>
#include <doctest/doctest.h>

#include "base/testing/wait_until.h"
#include "components/shared/incoming/testing/admission_fixture.h"

namespace alloy::incoming {
namespace {

namespace asio = boost::asio;

struct LineFixture : AdmissionFixture {
  // Counts lines.
  struct Sink final : LineSink {
    explicit Sink(LineFixture& fixture) : test(fixture) {}
    void add(std::string_view bytes, const Ends&) override {
      for (const char c : bytes) {
        gathered += c == '\n' ? 1 : 0;
        unfinished = c == '\n' ? 0 : unfinished + 1;
      }
    }
    Task<Result<>> pass_on(Duration, StopToken stop) override {
      ++test.attempts;
      while (gathered > 0 && test.is_receiver_full)
        if (co_await sleep_for(1ms, stop) == Wake::stopped) co_return fail("full");
      test.passed += std::exchange(gathered, 0);
      co_return Result<>();
    }
    void drop(std::string_view reason, const Error&) override {
      test.drop_reason = reason;
      test.dropped += std::exchange(gathered, 0);
    }
    size_t unfinished_bytes() const override { return unfinished; }

    LineFixture& test;
    size_t gathered = 0;
    size_t unfinished = 0;
  };

  ~LineFixture() override { end(); }
  void open(LineServerOptions::Protocol protocol) {
    server =
        LineServer::create({.protocol = protocol,
                            .listen_address = "127.0.0.1:0",
                            .make_sink = [this](auto&) { return std::make_unique<Sink>(*this); },
                            .datagrams_at_once = 3},
                           admission, executor, {})
            .value();
    const std::string address = server->address();
    port = static_cast<uint16_t>(std::stoi(address.substr(address.rfind(':') + 1)));
  }
  void start() { tasks.spawn(server->run(stop.get_token())); }
  void end() {
    stop.request_stop();
    executor.run(tasks.join());
  }
  void send_datagram(std::string_view text) {
    asio::ip::udp::socket(io, asio::ip::udp::v4())
        .send_to(asio::buffer(text), {asio::ip::address_v4::loopback(), port});
  }
  void connect_and_send(std::string_view text) {
    open(LineServerOptions::Protocol::tcp);
    start();
    connection.connect({asio::ip::address_v4::loopback(), port});
    asio::write(connection, asio::buffer(text));
  }

  std::atomic<size_t> attempts = 0;
  std::atomic<size_t> passed = 0;
  std::atomic<size_t> dropped = 0;
  std::string drop_reason;  // It is read after `dropped`.
  std::atomic<bool> is_receiver_full = false;
  std::unique_ptr<LineServer> server;
  uint16_t port = 0;
  StopSource stop;
  TaskGroup tasks{executor.any()};
  asio::io_context io;
  asio::ip::tcp::socket connection{io};
};

TEST_CASE_FIXTURE(LineFixture, "no datagram gets lost between two batches") {
  open(LineServerOptions::Protocol::udp);
  for (int i = 0; i < 20; ++i) send_datagram("a\n");
  start();
  CHECK(wait_until([&] { return passed == 20; }));
}

TEST_CASE_FIXTURE(LineFixture, "datagrams that don't fit into the socket's buffer are counted") {
  constexpr size_t sent = 200;
  open(LineServerOptions::Protocol::udp);
  for (size_t i = 0; i < sent; ++i) send_datagram(std::string(30'000, 'a') + "\n");
  start();
  const Counter& overflowed =
      metrics.counter("alloy_datagrams_overflowed_total", "", flow::lost(flow::logs, "overflow"));
  CHECK(wait_until([&] { return passed + static_cast<size_t>(overflowed.value()) == sent; }));
  CHECK(passed < sent);
}

TEST_CASE_FIXTURE(LineFixture, "datagrams are dropped only when memory is all but used up") {
  open(LineServerOptions::Protocol::udp);
  start();
  use(95 * mib);
  send_datagram("a\n");
  REQUIRE(wait_until([&] { return passed == 1; }));
  use(99 * mib);
  send_datagram("a\n");
  REQUIRE(wait_until([&] { return dropped == 1; }));
  CHECK(drop_reason == "memory");
  CHECK(health == HealthState::unhealthy);
}

TEST_CASE_FIXTURE(LineFixture, "a connection waits while memory is short, and loses nothing") {
  std::string text = "a\n";
  use(95 * mib);
  SUBCASE("for any line") {}
  SUBCASE("for a long line earlier") {
    use(90 * mib);
    text.insert(0, 140'000, 'a');
  }
  std::jthread sender([&] { connect_and_send(text); });
  CHECK(wait_until([&] { return health == HealthState::unhealthy; }));
  CHECK(passed == 0);
  use(0);
  CHECK(wait_until([&] { return passed == 1; }));
}

TEST_CASE_FIXTURE(LineFixture, "a stop passes on the datagrams that have arrived") {
  open(LineServerOptions::Protocol::udp);
  for (int i = 0; i < 20; ++i) send_datagram("a\n");
  stop.request_stop();
  start();
  end();
  CHECK(passed == 20);
}

TEST_CASE_FIXTURE(LineFixture, "a stop reads the connections that only the system has accepted") {
  open(LineServerOptions::Protocol::tcp);
  for (int i = 0; i < 20; ++i) {
    connection.close();
    connection.connect({asio::ip::address_v4::loopback(), port});
    asio::write(connection, asio::buffer(std::string_view("a\nb\n")));
  }
  stop.request_stop();
  start();
  end();
  CHECK(passed == 40);
}

TEST_CASE_FIXTURE(LineFixture, "a stop passes on what a held-back connection has brought") {
  use(95 * mib);
  connect_and_send("a\n");
  REQUIRE(wait_until([&] { return health == HealthState::unhealthy; }));
  end();
  CHECK(passed == 1);
}

TEST_CASE_FIXTURE(LineFixture, "what no receiver takes at the end is counted") {
  is_receiver_full = true;
  connect_and_send("a\nb\n");
  REQUIRE(wait_until([&] { return attempts > 0; }));
  end();
  CHECK(dropped == 2);
  CHECK(drop_reason == "stopped");
}

}  // namespace
}  // namespace alloy::incoming
