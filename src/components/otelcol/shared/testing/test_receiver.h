// For tests of receivers: one that listens on a free port of its own, whoever gets its telemetry,
// and a client.
#pragma once

#include <algorithm>
#include <arpa/inet.h>
#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>
#include <sys/socket.h>
#include <unistd.h>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "base/memory/memory_budget.h"
#include "component/testing/component_harness.h"
#include "components/otelcol/shared/testing/test_consumer.h"
#include "net/grpc/client.h"
#include "net/http/client/http_client.h"
#include "net/http/server/http_server.h"
#include "signals/series.h"

namespace alloy::otelcol {

// A directory for one test.
struct TestDirectory {
  TestDirectory() {
    char name[] = "/tmp/otelcol.XXXXXX";
    path = mkdtemp(name);
  }
  ~TestDirectory() { std::filesystem::remove_all(path); }
  void write(std::string_view name, std::string_view text,
             std::ios::openmode mode = std::ios::app) const {
    std::ofstream(path + "/" + std::string(name), std::ios::binary | mode) << text;
  }
  std::string path;
};

class TestReceiver {
 public:
  // ADDRESS in the text becomes a port that was free a moment ago; `test` is the consumer.
  TestReceiver(const ComponentType& type, std::string_view text, MemoryBudget* memory = nullptr)
      : harness(type) {
    if (memory != nullptr) harness.services().add(*memory);
    harness.services().add(series);
    use_as_output(harness.variables(), consumer);
    {
      const auto probe = net::HttpServer::create(harness.executor().any(), {}, {});
      REQUIRE(probe);
      address = (*probe)->address();
    }
    std::string configuration(text);
    constexpr std::string_view place = "ADDRESS";
    for (size_t at = 0; (at = configuration.find(place)) != std::string::npos;)
      configuration.replace(at, place.size(), address);
    const auto updated = harness.update(configuration);
    REQUIRE_MESSAGE(updated, updated.error().message());
    harness.start();
  }

  net::Response fetch(std::string method, std::string_view path, std::string_view body,
                      net::Headers headers = {}) {
    net::Response answer;
    harness.executor().run(fetch(&harness,
                                 {.method = std::move(method),
                                  .url = "http://" + address + std::string(path),
                                  .headers = std::move(headers),
                                  .body = body},
                                 &answer));
    return answer;
  }
  net::Response post(std::string_view path, std::string_view body, std::string type) {
    return fetch("POST", path, body, {{"Content-Type", std::move(type)}});
  }
  net::grpc::Response call(std::string_view method, std::string_view message) {
    net::grpc::Response answer;
    harness.executor().run(call(&harness, address, std::string(method), message, &answer));
    return answer;
  }
  // One datagram, or all there is on a connection, which is closed afterwards.
  void send(int socket_type, std::string_view text) const { ::close(begin(socket_type, text)); }
  // Sends on a connection and returns the answer, which is empty if the receiver closes it instead.
  std::string exchange(std::string_view text) const {
    const int socket = begin(SOCK_STREAM, text);
    std::string answer(1024, '\0');
    answer.resize(
        static_cast<size_t>(std::max<ssize_t>(::recv(socket, answer.data(), answer.size(), 0), 0)));
    ::close(socket);
    return answer;
  }
  // The telemetry of so many batches, which may take a moment to come.
  std::vector<std::string> take(size_t batches = 1) {
    std::vector<std::string> taken;
    harness.wait_until([&] {
      for (std::string& each : consumer->take()) taken.push_back(std::move(each));
      return taken.size() >= batches;
    });
    REQUIRE(taken.size() == batches);
    return taken;
  }

  SeriesStore series;  // Those that follow files know them as series.
  ComponentHarness harness;
  const std::shared_ptr<TestConsumer> consumer = std::make_shared<TestConsumer>();
  std::string address;

 private:
  int begin(int socket_type, std::string_view text) const {
    const int socket = ::socket(AF_INET, socket_type, 0);
    const int port = std::stoi(address.substr(address.rfind(':') + 1));
    sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons(static_cast<uint16_t>(port))};
    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    REQUIRE(::connect(socket, reinterpret_cast<sockaddr*>(&to), sizeof to) == 0);
    REQUIRE(::send(socket, text.data(), text.size(), MSG_NOSIGNAL) == std::ssize(text));
    return socket;
  }
  static Task<> fetch(ComponentHarness* harness, net::Request request, net::Response* answer) {
    const auto client = net::HttpClient::create(harness->executor().any(), {});
    auto response = co_await (*client)->fetch(std::move(request), {});
    REQUIRE_MESSAGE(response, response.error().message());
    *answer = *std::move(response);
  }
  static Task<> call(ComponentHarness* harness, std::string address, std::string method,
                     std::string_view message, net::grpc::Response* answer) {
    const auto client = net::grpc::Client::create(harness->executor(), {.target = address});
    REQUIRE(client);
    *answer = co_await (*client)->call(std::move(method), message, {}, {});
  }
};

}  // namespace alloy::otelcol
