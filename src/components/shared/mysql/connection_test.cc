#include "components/shared/mysql/connection.h"

#include <atomic>
#include <cstring>

#include <doctest/doctest.h>

#include "base/executor.h"
#include "net/socket/stream_server.h"

namespace alloy::mysql {
namespace {

constexpr unsigned supports_tls = 0x800;      // CLIENT_SSL in MySQL's protocol.
constexpr unsigned sends_local_files = 0x80;  // CLIENT_LOCAL_FILES

// The part of a MySQL server that a login needs. It accepts every password, and closes the
// connection when the handshake of TLS begins.
class LoginServer {
 public:
  // `reply` is the response to the login, by default an OK packet.
  explicit LoginServer(unsigned more_capabilities = 0,
                       std::string reply = std::string("\0\0\0\2\0\0\0", 7))
      : more_capabilities_(more_capabilities), reply_(std::move(reply)) {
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
  bool may_ask_for_files() const { return (asked_ & sends_local_files) != 0; }
  // Waits for the client to disconnect, and returns all that it has sent.
  std::string received() {
    executor_.run(wait_for_end(this));
    return received_;
  }

 private:
  static Task<> wait_for_end(LoginServer* self) { co_await self->ended_.wait({}); }
  static Task<> serve(LoginServer* self, std::shared_ptr<net::Transport> client) {
    co_await talk(self, std::move(client));
    self->ended_.notify();
  }
  static Task<> talk(LoginServer* self, std::shared_ptr<net::Transport> client) {
    // The server offers protocol 4.1, a two-part challenge and authentication plugins.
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
    self->received_.append(answer, *size);
    if ((asked & supports_tls) != 0) co_return;
    const std::string reply_head{static_cast<char>(self->reply_.size()), 0, 0, 2};
    std::ignore = co_await client->write(reply_head, self->reply_, 10s);
    self->received_.append(answer, (co_await client->read(answer, sizeof answer, 10s)).value_or(0));
  }

  const unsigned more_capabilities_;
  const std::string reply_;
  std::string received_;
  Event ended_;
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

TEST_CASE("a MySQL server without TLS gets no login if TLS is required") {
  for (const std::string tls : {"skip-verify", "true"}) {
    LoginServer server;
    const Result<> refused = log_in("(127.0.0.1:" + server.port() + ")/?tls=" + tls);
    REQUIRE_FALSE(refused);
    CHECK(refused.error().message() == "TLS requested but server does not support TLS");
    CHECK(server.received().empty());
  }
  const LoginServer with_tls(supports_tls);
  CHECK_FALSE(log_in("(127.0.0.1:" + with_tls.port() + ")/?tls=skip-verify"));
  CHECK(with_tls.was_asked_for_tls());
  const LoginServer allowed;
  CHECK(
      log_in("(127.0.0.1:" + allowed.port() + ")/?tls=skip-verify&allowFallbackToPlaintext=true"));
}

TEST_CASE("a MySQL server gets the password itself only if that is allowed") {
  const auto sent_for = [](const std::string& login, const std::string& parameters) {
    LoginServer server(0, "\xfe" + login + std::string("\0\4Password:", 11));
    CHECK_FALSE(log_in("(127.0.0.1:" + server.port() + ")/" + parameters));
    return server.received();
  };
  CHECK_FALSE(sent_for("mysql_clear_password", "").contains("hidden"));
  CHECK_FALSE(sent_for("dialog", "").contains("hidden"));
  CHECK(sent_for("mysql_clear_password", "?allowCleartextPasswords=true").contains("hidden"));
}

TEST_CASE("a MySQL server can't ask for weak hashes of the password that aren't allowed") {
  const LoginServer old(0, "\xfemysql_old_password" + std::string("\0"
                                                                  "12345678\0",
                                                                  10));
  const Result<> refused = log_in("(127.0.0.1:" + old.port() + ")/");
  REQUIRE_FALSE(refused);
  CHECK(refused.error().message().contains("a login that isn't allowed"));
}

TEST_CASE("a MySQL server can't ask for our files") {
  const LoginServer server(sends_local_files);
  REQUIRE(log_in("(127.0.0.1:" + server.port() + ")/"));
  CHECK_FALSE(server.may_ask_for_files());
}

}  // namespace
}  // namespace alloy::mysql
