#include "services/cluster/http_cluster_calls.h"

#include <doctest/doctest.h>

#include "base/executor.h"
#include "net/http/server/http_server.h"

namespace alloy {
namespace {

// A node with a server of its own, which knows itself and one other.
class CallingNode {
 public:
  CallingNode(Executor& executor, std::string cluster_name)
      : executor_(executor),
        calls_(executor.strand(), {.cluster_name = std::move(cluster_name),
                                   .tls = nullptr,
                                   .peers = [this] { return peers_; },
                                   .all_peers = [this] { return peers_; }}),
        server_(*net::HttpServer::create(
            executor.any(), {},
            [this](net::ServerRequest request) { return calls_.handle(std::move(request)); })),
        tasks_(executor.any()) {
    tasks_.spawn(server_->run(stop_.get_token()));
  }
  ~CallingNode() {
    stop_.request_stop();
    executor_.run(calls_.close());
    executor_.run(tasks_.join());
  }

  void meet(const CallingNode& other) {
    peers_ = {{.name = "other", .address = *cluster::parse_address(other.server_->address())}};
  }
  Result<> send(std::string node, std::string id, std::string message) {
    Result<> sent;
    executor_.run(send(this, std::move(node), std::move(id), std::move(message), &sent));
    return sent;
  }
  ClusterPoll::Replies ask_all(std::string id) {
    ClusterPoll::Replies replies;
    executor_.run(ask_all(this, std::move(id), &replies));
    return replies;
  }
  HttpClusterCalls& calls() { return calls_; }

 private:
  static Task<> send(CallingNode* self, std::string node, std::string id, std::string message,
                     Result<>* sent) {
    *sent = co_await self->calls_.send(std::move(node), std::move(id), std::move(message));
  }
  static Task<> ask_all(CallingNode* self, std::string id, ClusterPoll::Replies* replies) {
    *replies = co_await self->calls_.ask_all(std::move(id));
  }

  Executor& executor_;
  std::vector<cluster::Peer> peers_;
  HttpClusterCalls calls_;
  std::unique_ptr<net::HttpServer> server_;
  StopSource stop_;
  TaskGroup tasks_;
};

TEST_CASE("a component reaches the one of its id on another node, as long as it is there") {
  Executor executor(2);
  CallingNode here(executor, "cluster");
  CallingNode there(executor, "cluster");
  here.meet(there);
  std::string taken;
  {
    const auto serving = there.calls().serve("module/some.component.x", [&](std::string_view m) {
      taken += m;
      return m == "no" ? Result<>(fail("refused")) : Result<>();
    });
    const std::string large(2 << 20, 'x');
    CHECK(here.send("other", "module/some.component.x", large));
    CHECK(taken == large);
    const auto refused = here.send("other", "module/some.component.x", "no");
    REQUIRE(!refused);
    CHECK(refused.error().kind() == ErrorKind::failed);
    CHECK(here.send("other", "some.component.y", "").error().kind() == ErrorKind::not_found);
  }
  const auto late = here.send("other", "module/some.component.x", "late");
  REQUIRE(!late);
  CHECK(late.error().kind() == ErrorKind::not_found);
  // A node that is missing may still run the component, on the other side of a split.
  CHECK(here.send("nobody", "x", "").error().kind() == ErrorKind::stopped);
}

TEST_CASE("a poll gets the short replies of other nodes") {
  Executor executor(2);
  CallingNode here(executor, "");
  CallingNode there(executor, "");
  here.meet(there);
  const auto brief = there.calls().reply("brief", [] { return "12"; });
  const auto wordy = there.calls().reply(
      "wordy", [] { return std::string(ClusterPoll::reply_bytes_max + 1, 'x'); });
  CHECK(here.ask_all("brief").at("other").value_or("") == "12");
  CHECK(here.ask_all("wordy").at("other").error().kind() == ErrorKind::failed);
  CHECK(here.ask_all("absent").at("other").error().kind() == ErrorKind::not_found);
}

TEST_CASE("a message may begin with any byte, whether or not the cluster has a name") {
  for (const std::string name : {"", "cluster"}) {
    Executor executor(2);
    CallingNode here(executor, name);
    CallingNode there(executor, name);
    here.meet(there);
    std::string taken;
    const auto serving = there.calls().serve("x", [&](std::string_view message) {
      taken = message;
      return Result<>();
    });
    for (int byte = 0; byte < 256; ++byte) {
      const std::string message = static_cast<char>(byte) + std::string("\x01 and more");
      CHECK(here.send("other", "x", message));
      CHECK(taken == message);
    }
  }
}

TEST_CASE("nodes of different clusters don't hear each other") {
  Executor executor(2);
  CallingNode here(executor, "one");
  CallingNode there(executor, "two");
  here.meet(there);
  const auto serving = there.calls().serve("x", [](std::string_view) { return Result<>(); });
  CHECK(!here.send("other", "x", "hello"));
}

}  // namespace
}  // namespace alloy
