#include "net/socket/stream_server.h"

#include <filesystem>
#include <unistd.h>
#include <vector>

#include "base/mutex.h"
#include "net/testing/http_test_support.h"

namespace alloy::net {
namespace {

using namespace test;

// Says "hello" and ends.
Task<> greet(std::shared_ptr<Transport> transport, StopToken) {
  std::ignore = co_await transport->write("hello", "", 10s);
}

// Reads to the end, lets the client send more, and reads again.
Task<> read_around(std::shared_ptr<Transport> transport, RawConnection* client, std::string* text) {
  for (int ends = 0; ends < 2;) {
    char bytes[64];
    const size_t size = (co_await transport->read(bytes, sizeof bytes, 100s)).value_or(0);
    text->append(bytes, size);
    if (size == 0 && ++ends == 1) client->send("after");
  }
}

TEST_CASE("connections beyond the limit are refused, and somebody hears why") {
  Executor executor(2);
  Mutex mutex;
  std::vector<std::string> refused;
  const auto note = [&](std::string_view reason, std::string_view, std::string_view) {
    MutexLock lock(mutex);
    refused.emplace_back(reason);
  };
  for (const unsigned connections_max : {1u, 0u}) {
    const auto server = StreamServer::create(
        executor.any(), {.connections_max = connections_max, .on_refused = note}, greet);
    REQUIRE(server);
    StopSource stop;
    TaskGroup tasks(executor.any());
    tasks.spawn((*server)->run(stop.get_token()));
    const std::string address = (*server)->address();
    RawConnection client(static_cast<uint16_t>(std::stoi(address.substr(address.rfind(':') + 1))));
    CHECK(client.receive() == (connections_max == 1 ? "hello" : ""));
    stop.request_stop();
    executor.run(tasks.join());
  }
  CHECK(refused == std::vector<std::string>{"too_many_connections"});
}

TEST_CASE("a stopped server reads what had arrived, and nothing that is sent later") {
  Executor executor(2);
  std::optional<RawConnection> client;
  std::string text;
  const auto serve = [&](std::shared_ptr<Transport> transport, StopToken) {
    return read_around(std::move(transport), &*client, &text);
  };
  const auto server = StreamServer::create(executor.any(), {}, serve);
  REQUIRE(server);
  const std::string address = (*server)->address();
  client.emplace(static_cast<uint16_t>(std::stoi(address.substr(address.rfind(':') + 1))));
  client->send("before");
  StopSource stop;
  stop.request_stop();
  TaskGroup tasks(executor.any());
  tasks.spawn((*server)->run(stop.get_token()));
  executor.run(tasks.join());
  CHECK(text == "before");
}

TEST_CASE("the unix socket of a process that was killed is replaced, that of a living one isn't") {
  char folder[] = "/tmp/stream_server.XXXXXX";
  REQUIRE(::mkdtemp(folder) != nullptr);
  const std::string path = std::string(folder) + "/s";
  Executor executor(1);
  const StreamServerOptions options{.unix_socket = path};
  {
    // Nobody has run it, so nobody removes its socket.
    const auto first = StreamServer::create(executor.any(), options, greet);
    REQUIRE(first);
    CHECK_FALSE(StreamServer::create(executor.any(), options, greet));
  }
  CHECK(::access(path.c_str(), F_OK) == 0);
  CHECK(StreamServer::create(executor.any(), options, greet));
  // A file of another kind isn't deleted.
  std::filesystem::remove(path);
  std::filesystem::create_symlink("/dev/null", path);
  CHECK_FALSE(StreamServer::create(executor.any(), options, greet));
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace alloy::net
