#include <fmt/format.h>

#include "net/testing/http_test_support.h"

namespace alloy::net {
namespace {

// No part of it is like another.
std::string numbered_lines(size_t size) {
  std::string text;
  for (size_t number = 0; text.size() < size; ++number) text += fmt::format("{}\n", number);
  text.resize(size);
  return text;
}

// Returns the body of the answer, or the error.
std::string body_from(std::string_view body, size_t announced, test::RawServer::After after,
                      size_t size_max = 0) {
  Executor executor(1);
  const test::RawServer server(
      fmt::format("HTTP/1.1 200 OK\r\nContent-Length: {}\r\n\r\n{}", announced, body), after);
  const auto client = HttpClient::create(executor.any(), {}).value();
  const auto response = test::wait_for(
      executor, client->fetch({.url = server.url("/"), .body_size_max = size_max}, StopToken{}));
  if (!response) return response.error().message();
  CHECK(response->wire_size == response->body.size());
  return response->body;
}

Task<> fetch_and_note(HttpClient* client, std::string url, Duration timeout, StopToken stop,
                      ErrorKind* outcome) {
  const auto response = co_await client->fetch({.url = std::move(url), .timeout = timeout}, stop);
  if (!response) *outcome = response.error().kind();
}

}  // namespace

TEST_CASE("a large answer arrives as it was sent, and ends where its head says") {
  constexpr auto close = test::RawServer::After::close;
  for (const size_t size : {16'300, 16'384, 500'000, 9'000'000}) {
    CAPTURE(size);
    const std::string body = numbered_lines(size);
    CHECK((body_from(body, size, close) == body));
    CHECK((body_from(body + "and more", size, close) == body));
    CHECK((body_from(body, size, close, size) == body));
    CHECK(body_from(body, size, close, size - 1) == "body size limit exceeded");
    CHECK(body_from(body, size + 1, close) == "unexpected EOF");
  }
}

TEST_CASE("each request of a client ends at its own deadline") {
  Executor executor(1);
  const test::RawServer silent("", test::RawServer::After::keep_open);
  const auto client = HttpClient::create(executor.any(), {}).value();
  const StopSource stop;
  std::array<ErrorKind, 3> outcomes = {};
  TaskGroup waiting(executor.any());
  TaskGroup hasty(executor.any());
  const auto fetch = [&](Duration timeout, size_t index) {
    return fetch_and_note(client.get(), silent.url("/"), timeout, stop.get_token(),
                          &outcomes[index]);
  };
  waiting.spawn(fetch(1h, 0));
  hasty.spawn(fetch(60ms, 1));
  hasty.spawn(fetch(20ms, 2));
  executor.run(hasty.join());
  stop.request_stop();
  executor.run(waiting.join());
  CHECK((outcomes == std::array{ErrorKind::stopped, ErrorKind::timeout, ErrorKind::timeout}));
}

TEST_CASE("what a caller does with an answer doesn't hold up other requests") {
  Executor executor(2);
  const test::RawServer server("HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n",
                               test::RawServer::After::close);
  const auto client = HttpClient::create(executor.any(), {}).value();
  struct Caller {
    static Task<int> run(Executor* executor, HttpClient* client, std::string url) {
      (void)co_await client->fetch({.url = url}, {});
      // This holds its thread until the other request has its answer.
      const auto other = test::get(*executor, *client, url);
      co_return other ? other->status : 0;
    }
  };
  CHECK(test::wait_for(executor, Caller::run(&executor, client.get(), server.url("/"))) == 200);
}

}  // namespace alloy::net
