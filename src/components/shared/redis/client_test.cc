#include "components/shared/redis/client.h"

#include <doctest/doctest.h>

#include "base/executor.h"
#include "net/socket/stream_server.h"

namespace alloy::redis {
namespace {

// Replies only after receiving CLIENT SETNAME and the commands A, B and C, then answers one more.
Task<> answer_together(std::shared_ptr<net::Transport> transport, StopToken) {
  char data[1024];
  std::string asked;
  while (!asked.ends_with("C\r\n")) {
    const auto got = co_await transport->read(data, sizeof data, 10s);
    if (!got || *got == 0) co_return;
    asked.append(data, *got);
  }
  std::ignore =
      co_await transport->write("-ERR unknown command\r\n+a\r\n", "+b\r\n-ERR c\r\n", 10s);
  std::ignore = co_await transport->read(data, sizeof data, 10s);
  std::ignore = co_await transport->write("+d\r\n", "", 10s);
}

Task<> ask(std::string address, std::vector<std::string>* replies) {
  const SteadyTime deadline = real_clock().steady() + 10s;
  ClientOptions options{.name = "test"};
  options.address.place = std::move(address);
  const auto client = co_await Client::connect(std::move(options), deadline, {});
  if (!client) co_return;
  const Client::Command a{"A"};
  const Client::Command c{"C"};
  const Client::Command d{"D"};
  std::vector<Client::Command> commands{a, {"B"}, c};
  std::ignore = co_await (*client)->send_ahead(std::move(commands));
  for (const Client::Command& command : {a, c, d}) {
    const auto reply = co_await (*client)->ask(command);
    replies->emplace_back(reply ? reply->text : reply.error().message());
  }
}

// Replies only to the command A.
Task<> answer_a(std::shared_ptr<net::Transport> transport, StopToken) {
  char data[1024];
  while (true) {
    const auto got = co_await transport->read(data, sizeof data, 10s);
    if (!got || *got == 0) co_return;
    if (std::string_view(data, *got).ends_with("A\r\n"))
      std::ignore = co_await transport->write("+a\r\n", "", 10s);
  }
}

Task<> ask_slowly(std::string address, std::vector<std::string>* replies) {
  ClientOptions options{.timeout = 3s};
  options.address.place = std::move(address);
  const Duration timeout = options.timeout;
  const auto client =
      co_await Client::connect(std::move(options), real_clock().steady() + 1min, {});
  if (!client) co_return;
  co_await sleep_for(timeout, {});  // Idle time must not count towards a reply's timeout.
  for (const char* name : {"A", "B"}) {
    const auto reply = co_await (*client)->ask(Client::Command{name});
    replies->emplace_back(reply ? reply->text : reply.error().message());
  }
}

// Runs a client with a server, and returns its replies.
std::vector<std::string> replies_of(net::StreamServer::Serve serve,
                                    Task<> (*client)(std::string, std::vector<std::string>*)) {
  Executor executor{1};
  const auto server = net::StreamServer::create(executor.any(), {}, std::move(serve));
  REQUIRE(server);
  StopSource stop;
  TaskGroup tasks(executor.any());
  tasks.spawn((*server)->run(stop.get_token()));
  std::vector<std::string> replies;
  executor.run(client((*server)->address(), &replies));
  stop.request_stop();
  executor.run(tasks.join());
  return replies;
}

TEST_CASE("prometheus.exporter.redis takes the name of a network in front of an address") {
  CHECK(Address::parse("tcp://cache:6379").value().place == "cache:6379");
  CHECK(Address::parse("unix:///run/redis.sock").value().place == "/run/redis.sock");
}

TEST_CASE("prometheus.exporter.redis sends commands together and finds each reply") {
  CHECK(replies_of(answer_together, ask) == std::vector<std::string>{"a", "ERR c", "d"});
}

TEST_CASE("prometheus.exporter.redis limits the time of each reply, not that of all together") {
  CHECK(replies_of(answer_a, ask_slowly) == std::vector<std::string>{"a", "read: i/o timeout"});
}

}  // namespace
}  // namespace alloy::redis
