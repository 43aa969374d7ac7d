#include <thread>

#include <doctest/doctest.h>

#include "base/mutex.h"
#include "component/testing/component_harness.h"
#include "components/remote/vault/client.h"
#include "components/remote/vault/lease.h"
#include "net/http/server/http_server.h"
#include "values/secret.h"

namespace alloy {

extern const ComponentType remote_vault;

namespace {

// Answers by method and path, and keeps what it was asked.
class Server {
 public:
  Server() {
    auto server = net::HttpServer::create(executor_.any(), {}, [this](net::ServerRequest request) {
      return answer(this, std::move(request));
    });
    REQUIRE(server);
    server_ = *std::move(server);
    tasks_.spawn(server_->run(stop_.get_token()));
  }
  ~Server() {
    stop_.request_stop();
    executor_.run(tasks_.join());
  }
  void set(const std::string& request, int status, std::string body) {
    const MutexLock lock(mutex_);
    answers_[request] = {status, std::move(body)};
  }
  // Before what set() says.
  void refuse_once(const std::string& request, int status, net::Headers headers) {
    const MutexLock lock(mutex_);
    refusals_[request] = {.status = status, .headers = std::move(headers)};
  }
  size_t count(const std::string& request) const {
    const MutexLock lock(mutex_);
    return static_cast<size_t>(std::ranges::count(requests_, request));
  }
  std::string url() const { return "http://" + server_->address(); }

 private:
  static Task<net::ServerResponse> answer(Server* self, net::ServerRequest request) {
    const auto body = co_await request.body->read_all(1 << 20);
    const std::string asked = fmt::format("{} {}", request.method, request.target);
    const MutexLock lock(self->mutex_);
    self->requests_.push_back(
        fmt::format("{} {} {}", asked, request.headers.get("X-Vault-Token"), body.value_or("")));
    if (auto refusal = self->refusals_.extract(asked)) co_return std::move(refusal.mapped());
    const auto found = self->answers_.find(asked);
    if (found == self->answers_.end()) co_return net::ServerResponse{.status = 404};
    co_return net::ServerResponse{.status = found->second.first, .body = found->second.second};
  }

  Executor executor_{1};
  mutable Mutex mutex_;
  std::map<std::string, std::pair<int, std::string>> answers_ GUARDED_BY(mutex_);
  std::map<std::string, net::ServerResponse> refusals_ GUARDED_BY(mutex_);
  std::vector<std::string> requests_ GUARDED_BY(mutex_);
  StopSource stop_;
  TaskGroup tasks_{executor_.any()};
  std::unique_ptr<net::HttpServer> server_;
};

std::string secret_with(std::string_view password) {
  return fmt::format(R"({{"request_id": "1", "data": {{"data": {{"p": "{}", "n": 1}}}}}})",
                     password);
}

std::string password_of(const ComponentHarness& harness) {
  const Value exports = harness.exports_value();
  if (!exports.is_object()) return "";
  const Value* data = exports.as_object()->find("data");
  return data->as_object()->find("p")->secret()->text();
}

// A component that has the token "t", rereads every 150 s and renews after 200 s.
struct LoggedIn {
  const std::string login = "PUT /v1/auth/userpass/login/u";
  const std::string reading = "GET /v1/secret/data/a";
  Server server;
  ComponentHarness harness{remote_vault};

  LoggedIn() {
    server.set(login, 200,
               R"({"auth": {"client_token": "t", "renewable": true, "lease_duration": 300}})");
    server.set(reading, 200, secret_with("one"));
    REQUIRE(harness.update(fmt::format(R"(server = "{}"
path             = "secret/a"
reread_frequency = "150s"
auth.userpass {{
  username = "u"
  password = "w"
}})",
                                       server.url())));
    server.set(login, 200, R"({"auth": {"client_token": "new"}})");
    harness.start();
    pass(0s);
  }
  void pass(Duration time) {
    harness.clock().advance(time);
    REQUIRE(harness.wait_until([&] { return harness.clock().sleepers() == 1; }));
  }
  size_t logins() const { return server.count(login + R"(  {"password":"w"})"); }
};

}  // namespace

TEST_CASE("remote.vault logs in, renews its token, and logs in again when that fails") {
  Server server;
  server.set("PUT /v1/auth/userpass/login/u", 200,
             R"({"auth": {"client_token": "t", "renewable": true, "lease_duration": 300}})");
  server.set("PUT /v1/auth/token/renew-self", 200,
             R"({"auth": {"client_token": "t", "renewable": true, "lease_duration": 300}})");
  server.set("GET /v1/secret/data/a", 200, secret_with("one"));
  ComponentHarness harness(remote_vault);
  REQUIRE(harness.update(fmt::format(R"(server = "{}"
path   = "secret/a"
auth.userpass {{
  username = "u"
  password = "w"
}}
client_options {{
  max_retries = 0
}})",
                                     server.url())));
  const std::string login = R"(PUT /v1/auth/userpass/login/u  {"password":"w"})";
  const std::string renewal = "PUT /v1/auth/token/renew-self t {}";
  CHECK(password_of(harness) == "one");
  CHECK(server.count(login) == 1);
  CHECK(server.count("GET /v1/secret/data/a t ") == 1);
  harness.start();
  const auto pass = [&](Duration time) {
    CHECK(harness.wait_until([&] { return harness.clock().sleepers() == 1; }));
    harness.clock().advance(time);
  };
  pass(200s);
  CHECK(harness.wait_until([&] { return server.count(renewal) == 1; }));
  server.set("PUT /v1/auth/token/renew-self", 403, R"({"errors": ["no"]})");
  pass(200s);
  CHECK(harness.wait_until([&] { return server.count(renewal) == 2; }));
  pass(70s);
  CHECK(harness.wait_until([&] { return server.count(login) == 2; }));
  CHECK(harness.health().state == HealthState::healthy);
}

TEST_CASE_FIXTURE(LoggedIn, "remote.vault replaces a revoked token at once") {
  SUBCASE("at a read") {
    server.refuse_once(reading, 403, {});
    pass(150s);
  }
  SUBCASE("at a renewal") {
    server.refuse_once("PUT /v1/auth/token/renew-self", 403, {});
    pass(200s);
  }
  CHECK(harness.wait_until([&] { return server.count(reading + " new ") == 1; }));
  CHECK(harness.health().state == HealthState::healthy);
}

TEST_CASE_FIXTURE(LoggedIn, "remote.vault logs in ever more rarely while it lacks a permission") {
  server.set(reading, 403, "");
  pass(150s);
  for (int i = 0; i < 12; ++i) pass(30s);
  CHECK(logins() == 4);  // They are at the start, at the first 403, and 1 and 3 minutes after it.
}

TEST_CASE_FIXTURE(LoggedIn, "remote.vault keeps a denied token if it gets no other one") {
  server.set(login, 400, "");
  server.refuse_once(reading, 403, {});
  pass(150s);
  pass(5s);
  CHECK(harness.wait_until([&] { return logins() == 2; }));
  CHECK(harness.wait_until([&] { return server.count(reading + " t ") == 3; }));
  CHECK(harness.health().state == HealthState::healthy);
}

TEST_CASE("a token near the end of its longest time is got anew, not renewed until it is dead") {
  using remote::vault::Lease;
  ManualClock clock;
  Lease lease;
  lease.begin(remote::vault::Answer{.is_renewable = true, .lease = 30s}, clock);
  const auto duty_after = [&](Duration time) {
    clock.advance(time);
    return lease.duty(clock.steady());
  };
  CHECK(duty_after(20s) == Lease::Duty::renew);
  lease.extend(20s, clock);
  CHECK(duty_after(14s) == Lease::Duty::renew);
  lease.extend(3s, clock);
  CHECK(duty_after(0s) == Lease::Duty::get_anew);
  lease.begin(remote::vault::Answer{.is_renewable = true, .lease = 30s}, clock);
  CHECK(duty_after(0s) == Lease::Duty::none);
  lease.extend(0s, clock);
  CHECK(duty_after(0s) == Lease::Duty::get_anew);
}

TEST_CASE("remote.vault comes again when the server says so") {
  Server server;
  server.set("GET /v1/secret/data/a", 200, secret_with("one"));
  server.refuse_once("GET /v1/secret/data/a", 429, {{"Retry-After", "7"}});
  ComponentHarness harness(remote_vault);
  std::jthread time([&](const std::stop_token& stop) {
    while (!stop.stop_requested() && harness.clock().sleepers() == 0) std::this_thread::yield();
    harness.clock().advance(6s);
    CHECK(harness.clock().sleepers() == 1);
    harness.clock().advance(1s);
  });
  REQUIRE(harness.update(fmt::format(
      "server = \"{}\"\npath = \"secret/a\"\nauth.token {{\ntoken = \"t\"\n}}", server.url())));
  CHECK(password_of(harness) == "one");
}

TEST_CASE("remote.vault hides the data of a custom login that the server quotes") {
  Server server;
  server.set("PUT /v1/auth/own/login", 400, R"({"errors": ["hunter2hunter2 is wrong"]})");
  ComponentHarness harness(remote_vault);
  const auto updated = harness.update(fmt::format(R"(server = "{}"
path = "secret/a"
auth.custom {{
  path = "auth/own/login"
  data = {{pin = "hunter2hunter2"}}
}})",
                                                  server.url()));
  REQUIRE_FALSE(updated);
  CHECK(updated.error().message().ends_with("* xxxxxxxxxxxxxx is wrong"));
}

TEST_CASE("remote.vault keeps the last secret while it can't be read") {
  Server server;
  server.set("GET /v1/secret/data/a", 200, secret_with("one"));
  ComponentHarness harness(remote_vault);
  REQUIRE(harness.update(fmt::format(R"(server = "{}"
path             = "secret/a"
reread_frequency = "1m"
auth.token {{
  token = "t"
}}
client_options {{
  max_retries = 0
}})",
                                     server.url())));
  harness.start();
  const auto pass = [&] {
    CHECK(harness.wait_until([&] { return harness.clock().sleepers() == 1; }));
    harness.clock().advance(1min);
  };
  server.set("GET /v1/secret/data/a", 403, R"({"errors": ["permission denied"]})");
  pass();
  CHECK(harness.wait_until([&] { return harness.health().state == HealthState::unhealthy; }));
  CHECK(harness.health().message ==
        fmt::format("failed to retrieve token: error encountered while reading secret at "
                    "secret/data/a: Error making API request.\n\nURL: GET {}/v1/secret/data/a\n"
                    "Code: 403. Errors:\n\n* permission denied",
                    server.url()));
  CHECK(password_of(harness) == "one");
  server.set("GET /v1/secret/data/a", 200, secret_with("two"));
  pass();
  CHECK(harness.wait_until([&] { return password_of(harness) == "two"; }));
}

TEST_CASE("an answer of Vault is read as far as it goes") {
  using remote::vault::parse_answer;
  using remote::vault::Wrapping;
  const auto answer = parse_answer(
      R"({"lease_id": "l", "lease_duration": 60, "renewable": true, "auth": null,
          "warnings": ["w"], "data": {"data": {"a": "b", "c": []}}})",
      Wrapping::key_value);
  REQUIRE(answer);
  CHECK(answer->lease == 1min);
  CHECK(answer->is_renewable);
  CHECK(answer->data == std::map<std::string, std::string>{{"a", "b"}});
  CHECK(answer->others == std::vector<std::string>{"c"});
  CHECK(answer->warnings == std::vector<std::string>{"w"});
  CHECK_FALSE(parse_answer("[", Wrapping::none));
  CHECK_FALSE(parse_answer(R"({"lease_duration": "x"})", Wrapping::none));
}

}  // namespace alloy
