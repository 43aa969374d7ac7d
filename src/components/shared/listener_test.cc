#include "components/shared/listener.h"

#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include <doctest/doctest.h>

#include "base/executor.h"
#include "net/http/client/http_client.h"
#include "net/http/server/http_server.h"

namespace alloy {
namespace {

struct Place {
  std::string endpoint;
  int version = 0;
  bool operator==(const Place&) const = default;
};

// A server that answers with its endpoint. Requests for /slow wait for `may_answer`.
struct Fixture {
  Executor executor{2};
  Listener<net::HttpServer, Place> listener{executor.any()};
  std::unique_ptr<net::HttpClient> client = *net::HttpClient::create(executor.any(), {});
  Event is_asked;
  Event may_answer;
  std::string port;

  Fixture() {
    REQUIRE(move_to("127.0.0.1:0"));
    port = listener.address().substr(listener.address().rfind(':') + 1);
    REQUIRE(move_to("127.0.0.1:" + port));
    listener.start();
  }
  ~Fixture() { executor.run(listener.stop()); }

  Result<> move_to(std::string endpoint) {
    Result<> result;
    executor.run(move_to(this, {std::move(endpoint)}, &result));
    return result;
  }
  static Task<> move_to(Fixture* self, Place place, Result<>* result) {
    *result = co_await self->listener.update(std::move(place), [self](const Place& given) {
      const auto handler = [self, place = given.endpoint](net::ServerRequest request) {
        return answer(self, place, std::move(request));
      };
      return net::HttpServer::create(self->executor.any(), {.listen_address = given.endpoint},
                                     handler);
    });
  }
  static Task<net::ServerResponse> answer(Fixture* self, std::string place,
                                          net::ServerRequest request) {
    if (request.path == "/slow") {
      self->is_asked.notify();
      co_await self->may_answer.wait({});
    }
    co_return net::ServerResponse{.status = 200, .body = place};
  }
  static Task<> ask(Fixture* self, std::string path, std::string* answer) {
    const auto response =
        co_await self->client->fetch({.url = "http://127.0.0.1:" + self->port + path}, {});
    *answer = response ? response->body : response.error().message();
  }
  std::string ask() {
    std::string answer;
    executor.run(ask(this, "/", &answer));
    return answer;
  }
};

}  // namespace

TEST_CASE_FIXTURE(Fixture, "a server moves to another address with the port of the former one") {
  std::string slow;
  TaskGroup asking(executor.any());
  asking.spawn(ask(this, "/slow", &slow));
  struct Wait {
    static Task<> run(Event* event) { co_await event->wait({}); }
  };
  executor.run(Wait::run(&is_asked));
  const auto moved = move_to("localhost:" + port);
  REQUIRE_MESSAGE(moved, moved.error().message());
  // The new server answers while the old one is still busy.
  CHECK(ask() == "localhost:" + port);
  may_answer.notify();
  executor.run(asking.join());
  CHECK(slow == "127.0.0.1:" + port);
}

TEST_CASE_FIXTURE(Fixture, "a server goes on if another program has the new address") {
  const int other = ::socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address = {.sin_family = AF_INET};
  address.sin_port = htons(static_cast<uint16_t>(std::stoi(port)));
  REQUIRE(::inet_pton(AF_INET, "127.0.0.2", &address.sin_addr) == 1);
  REQUIRE(::bind(other, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0);
  REQUIRE(::listen(other, 1) == 0);
  const auto moved = move_to("0.0.0.0:" + port);
  REQUIRE_FALSE(moved);
  CHECK(moved.error().message() == "listen tcp 0.0.0.0:" + port + ": bind: address already in use");
  CHECK(ask() == "127.0.0.1:" + port);
  ::close(other);
}

TEST_CASE_FIXTURE(Fixture, "a new server on the same address gets the open socket") {
  executor.run(listener.stop());
  REQUIRE(move_to("127.0.0.1:" + port));
  // No server runs yet, so this connection waits in the socket.
  const int waiting = ::socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address = {.sin_family = AF_INET};
  address.sin_port = htons(static_cast<uint16_t>(std::stoi(port)));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  REQUIRE(::connect(waiting, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0);
  Result<> updated;
  executor.run(move_to(this, {"127.0.0.1:" + port, 1}, &updated));
  REQUIRE(updated);
  listener.start();
  constexpr std::string_view request = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
  CHECK(::send(waiting, request.data(), request.size(), MSG_NOSIGNAL) == std::ssize(request));
  const timeval limit = {.tv_sec = 60};
  ::setsockopt(waiting, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  char first = 0;
  CHECK(::recv(waiting, &first, 1, 0) == 1);
  ::close(waiting);
}

}  // namespace alloy
