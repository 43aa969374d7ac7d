#include "components/shared/mysql/connection.h"

#include <atomic>
#include <cstring>

#include <doctest/doctest.h>

#include "base/executor.h"
#include "net/socket/stream_server.h"

namespace alloy::mysql {
namespace {

constexpr unsigned supports_tls = 0x800;  // CLIENT_SSL in MySQL's protocol.

// The part of a MySQL server that a login needs. It accepts every password, and closes the
// connection when the handshake of TLS begins.
class LoginServer {
 public:
  explicit LoginServer(unsigned more_capabilities = 0) : more_capabilities_(more_capabilities) {
    auto server = net::StreamServer::create(
        executor_.any(), {},
        [this](std::shared_ptr<net::Transport> client, StopToken) { return serve(this, client); });
    REQUIRE(server);
    server_ = *std::move(server);
    tasks_.spawn(server_->run(stop_.get_token()));
  }
  ~LoginServer() {
    stop_.request_stop();
    executor_.run(tasks_.join());
  }
  LoginServer(const LoginServer&) = delete;
  LoginServer& operator=(const LoginServer&) = delete;

  std::string port() const {
    const std::string address = server_->address();
    return address.substr(address.rfind(':') + 1);
  }
  bool was_asked_for_tls() const { return (asked_ & supports_tls) != 0; }

 private:
  static Task<> serve(LoginServer* self, std::shared_ptr<net::Transport> client) {
    // Protocol 4.1 with a challenge in two parts and named ways to log in.
    const unsigned capabilities = 0x88201 | self->more_capabilities_;
    std::string greeting(
        "\x0a"
        "5.7.0\0"
        "\1\0\0\0"
        "12345678\0",
        20);
    greeting += {static_cast<char>(capabilities),
                 static_cast<char>(capabilities >> 8),
                 33,
                 2,
                 0,
                 static_cast<char>(capabilities >> 16),
                 0,
                 21};
    greeting += std::string(10, '\0') + std::string("123456789012\0mysql_native_password\0", 35);
    const std::string head{static_cast<char>(greeting.size()), 0, 0, 0};
    if (!co_await client->write(head, greeting, 10s)) co_return;
    char answer[1024];
    const auto size = co_await client->read(answer, sizeof answer, 10s);
    unsigned asked = 0;
    if (!size || *size < 4 + sizeof asked) co_return;
    std::memcpy(&asked, answer + 4, sizeof asked);
    self->asked_ = asked;
    if ((asked & supports_tls) != 0) co_return;
    std::ignore = co_await client->write(std::string_view("\7\0\0\2", 4),
                                         std::string_view("\0\0\0\2\0\0\0", 7), 10s);
    std::ignore = co_await client->read(answer, sizeof answer, 10s);
  }

  const unsigned more_capabilities_;
  std::atomic<unsigned> asked_ = 0;
  Executor executor_{1};
  StopSource stop_;
  TaskGroup tasks_{executor_.any()};
  std::unique_ptr<net::StreamServer> server_;
};

Result<> log_in(const std::string& address) {
  TRY(const DataSource source, DataSource::parse("monitor:hidden@" + address));
  TRY(connect(source, {.deadline = real_clock().steady() + 10s, .stop = {}}));
  return {};
}

TEST_CASE("a MySQL server on localhost is reached at its port") {
  const LoginServer server;
  CHECK(log_in("tcp(localhost:" + server.port() + ")/"));
}

TEST_CASE("tls=preferred uses TLS if the MySQL server has it") {
  const LoginServer with_tls(supports_tls);
  CHECK_FALSE(log_in("(127.0.0.1:" + with_tls.port() + ")/?tls=preferred"));
  CHECK(with_tls.was_asked_for_tls());
  const LoginServer without_tls;
  CHECK(log_in("(127.0.0.1:" + without_tls.port() + ")/?tls=preferred"));
  CHECK_FALSE(without_tls.was_asked_for_tls());
}

}  // namespace
}  // namespace alloy::mysql
