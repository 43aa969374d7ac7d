#include "services/cluster/cluster_service.h"

#include <algorithm>
#include <array>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <doctest/doctest.h>

namespace alloy {
namespace {

// Listens on a port of its own. The system accepts connections, and nobody ever answers.
class SilentNode {
 public:
  SilentNode() : socket_(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)) {
    sockaddr_in address{.sin_family = AF_INET, .sin_port = 0, .sin_addr = {}, .sin_zero = {}};
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    auto* const general = reinterpret_cast<sockaddr*>(&address);
    REQUIRE(::bind(socket_, general, size) == 0);
    REQUIRE(::listen(socket_, 8) == 0);
    REQUIRE(::getsockname(socket_, general, &size) == 0);
    address_ = fmt::format("127.0.0.1:{}", ntohs(address.sin_port));
  }
  ~SilentNode() { ::close(socket_); }
  SilentNode(const SilentNode&) = delete;
  SilentNode& operator=(const SilentNode&) = delete;

  int socket() const { return socket_; }
  const std::string& address() const { return address_; }
  bool was_called() const {
    const int connection = ::accept(socket_, nullptr, nullptr);
    if (connection >= 0) ::close(connection);
    return connection >= 0;
  }

 private:
  const int socket_;
  std::string address_;
};

Task<> run_service(ClusterService* service, StopToken stop) {
  CHECK(co_await service->prepare(1));
  co_await service->run(std::move(stop));
}

}  // namespace

TEST_CASE("the end of the program does not wait for nodes that are yet to be joined") {
  const std::array<SilentNode, 5> nodes;
  ClusterServiceOptions options{
      .is_enabled = true, .node_name = "a", .advertise_address = "127.0.0.1"};
  for (const SilentNode& node : nodes) options.join_addresses.push_back(node.address());
  Executor executor(2);
  ClusterService service(std::move(options), executor, real_clock(), Logger());
  StopSource stop;
  TaskGroup running(executor.any());
  running.spawn(run_service(&service, stop.get_token()));

  std::array<pollfd, 5> calls{};
  for (size_t i = 0; i < nodes.size(); ++i) calls[i] = {.fd = nodes[i].socket(), .events = POLLIN};
  constexpr int timeout_ms = 100'000;
  REQUIRE(::poll(calls.data(), calls.size(), timeout_ms) > 0);
  stop.request_stop();
  executor.run(running.join());
  CHECK(std::ranges::count_if(nodes, &SilentNode::was_called) < std::ssize(nodes));
}

TEST_CASE("whoever subscribes to a cluster looks at it again") {
  Executor executor(1);
  for (const bool is_enabled : {false, true}) {
    const ClusterServiceOptions options{.is_enabled = is_enabled, .node_name = "a"};
    ClusterService service(options, executor, real_clock(), Logger());
    int calls = 0;
    const auto subscription = service.subscribe([&] { ++calls; });
    CHECK(calls == (is_enabled ? 1 : 0));
  }
}

}  // namespace alloy
