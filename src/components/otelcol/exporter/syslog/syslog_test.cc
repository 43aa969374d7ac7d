#include <atomic>

#include <doctest/doctest.h>

#include "components/otelcol/exporter/syslog/message.h"
#include "components/otelcol/shared/testing/test_exporter.h"
#include "net/socket/stream_server.h"
#include "net/socket/udp_socket.h"

namespace alloy {

extern const ComponentType otelcol_exporter_syslog;

namespace otelcol {
namespace {

std::string message_of(exporter_syslog::Protocol protocol, std::string_view record) {
  const std::string encoded = wire::otlp_from_json(otlp::Signal::logs, logs_json(record)).value();
  Scratch scratch;
  const otlp::Lazy<otlp::Telemetry<otlp::LogRecord>> logs(encoded, scratch);
  return exporter_syslog::format_message(
      protocol, logs.read().resources[0].read().scopes[0].read().items[0].read());
}

constexpr std::string_view full_record =
    R"({"timeUnixNano":"1750000000123456789","attributes":[)"
    R"({"key":"message","value":{"stringValue":"hi"}},)"
    R"({"key":"appname","value":{"stringValue":"app"}},)"
    R"({"key":"priority","value":{"intValue":"13"}},)"
    R"({"key":"structured_data","value":{"kvlistValue":{"values":[{"key":"x@1","value":)"
    R"({"kvlistValue":{"values":[{"key":"k","value":{"stringValue":"a]\"b"}}]}}}]}}}]})";

// Closes the second connection with unread bytes, which resets it, and reads the others.
Task<> reset_second(std::shared_ptr<net::Transport> connection, std::atomic<int>* connections,
                    std::atomic<int>* lines) {
  const bool is_second = ++*connections == 2;
  char byte = 0;
  while (true) {
    const auto got = co_await connection->read(&byte, 1, 0s);
    if (!got || *got == 0 || is_second) break;
    if (byte == '\n') ++*lines;
  }
  connection->close();
}

}  // namespace

TEST_CASE("otelcol.exporter.syslog makes messages of attributes") {
  using exporter_syslog::Protocol;
  CHECK(message_of(Protocol::rfc5424, full_record) ==
        "<13>1 2025-06-15T15:06:40.123456Z - app - - [x@1 k=\"a\\]\\\"b\"] hi\n");
  CHECK(message_of(Protocol::rfc3164, full_record) == "<13>Jun 15 15:06:40 - app: hi\n");
  CHECK(message_of(Protocol::rfc3164, R"({"timeUnixNano":"1750000000000000000"})") ==
        "<165>Jun 15 15:06:40 - \n");
}

TEST_CASE("each record is a datagram of its own") {
  TestExporter exporter(otelcol_exporter_syslog);
  auto socket = net::UdpSocket::open(exporter.executor().any(), "127.0.0.1:0", 0);
  REQUIRE(socket);
  const std::string address = (*socket)->address();
  exporter.start(fmt::format("endpoint = \"127.0.0.1\"\nport = {}\nnetwork = \"udp\"\n",
                             address.substr(address.rfind(':') + 1)));
  REQUIRE(exporter.send(
      otlp::Signal::logs,
      logs_json(R"({"attributes":[{"key":"message","value":{"stringValue":"one"}}]},)"
                R"({"attributes":[{"key":"message","value":{"stringValue":")" +
                std::string(70'000, 'x') +  // More than a datagram has room for.
                R"("}}]},{"attributes":[{"key":"message","value":{"stringValue":"two"}}]})")));
  std::vector<std::string> datagrams;
  char bytes[1000];
  REQUIRE(exporter.wait_until([&] {
    const auto datagram = (*socket)->receive_now(bytes, sizeof bytes);
    if (datagram.size > 0) datagrams.emplace_back(bytes, datagram.size);
    return datagrams.size() == 2;
  }));
  CHECK(datagrams[0].ends_with("one\n"));
  CHECK(datagrams[1].ends_with("two\n"));
  CHECK(exporter.wait_until([&] {
    return exporter.harness().metric("otelcol_exporter_send_failed_log_records_total") == 1;
  }));
}

TEST_CASE("messages that a syslog server has left unread are sent again") {
  TestExporter exporter(otelcol_exporter_syslog);
  std::atomic<int> connections = 0;
  std::atomic<int> lines = 0;
  const auto server = net::StreamServer::create(
      exporter.executor().any(), {}, [&](std::shared_ptr<net::Transport> connection, StopToken) {
        return reset_second(std::move(connection), &connections, &lines);
      });
  REQUIRE(server.has_value());
  const std::string address = (*server)->address();
  exporter.start(fmt::format("endpoint = \"127.0.0.1\"\nport = {}\ntls {{ insecure = true }}\n",
                             address.substr(address.rfind(':') + 1)));
  StopSource stop;
  TaskGroup tasks(exporter.executor().any());
  tasks.spawn((*server)->run(stop.get_token()));
  for (const int count : {1, 2}) {
    CHECK(exporter.send(otlp::Signal::logs, logs_json(full_record)));
    CHECK(exporter.wait_until([&] {
      return exporter.harness().metric("otelcol_exporter_sent_log_records_total") == count;
    }));
    CHECK(lines == count);
  }
  stop.request_stop();
  exporter.executor().run(tasks.join());
}

TEST_CASE("settings that no syslog server can have end the exporter with what is wrong") {
  TestExporter exporter(otelcol_exporter_syslog);
  exporter.start("endpoint = \"localhost\"\nnetwork = \"pigeon\"\n");
  CHECK(exporter.wait_until([&] {
    return !exporter.send(otlp::Signal::logs, logs_json(R"({"body":{"stringValue":"x"}})"));
  }));
}

}  // namespace otelcol
}  // namespace alloy
