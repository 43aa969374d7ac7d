#include "net/http/client/transport/curl_multi.h"

#include <new>

#include <boost/asio/use_future.hpp>

#include "net/testing/http_test_support.h"

namespace alloy::net {
namespace {

using namespace test;

class Body final : public Receiver {
 public:
  bool receive_head_line(std::string_view) override { return true; }
  bool receive_body(std::string_view piece) override {
    text += piece;
    return true;
  }
  std::string text;
};

Task<ServerResponse> hello(ServerRequest) {
  ServerResponse response;
  response.body = "hello";
  co_return response;
}

// One request after the other with the same libcurl handle; says what each got.
Task<std::vector<std::string>> ask(CurlMulti* multi, std::string url, int times) {
  std::vector<std::string> answers;
  for (int i = 0; i < times; ++i) {
    Body body;
    auto exchange = std::make_shared<Exchange>();
    exchange->method = "GET";
    exchange->url = url;
    exchange->timeout = 20s;
    exchange->receiver = &body;
    const auto performed = co_await multi->perform(exchange, StopToken{});
    answers.push_back(!performed                 ? performed.error().message()
                      : exchange->curl_code != 0 ? exchange->detail
                                                 : body.text);
  }
  co_return answers;
}

std::vector<std::string> ask(CopySocket copy, int times) {
  Executor executor(2);
  RunningServer server(executor, hello);
  const AnyExecutor strand = executor.strand();
  const auto multi = CurlMulti::create(strand, std::move(copy));
  return boost::asio::co_spawn(strand, ask(multi.get(), server.url("/"), times),
                               boost::asio::use_future)
      .get();
}

TEST_CASE("a socket that can't be watched for want of descriptors is watched once there are some") {
  int calls = 0;
  const auto copy = [&calls](int socket) { return ++calls == 1 ? -1 : copy_socket(socket); };
  CHECK(ask(copy, 2) == std::vector<std::string>{"hello", "hello"});
  CHECK(calls > 1);
}

TEST_CASE("when libcurl gives up, requests fail and the next ones work") {
  int calls = 0;
  const auto copy = [&calls](int socket) {
    if (++calls == 1) throw std::bad_alloc();
    return copy_socket(socket);
  };
  const auto answers = ask(copy, 3);
  REQUIRE(answers.size() == 3);
  CHECK(answers[0].starts_with("the HTTP client had to start over: "));
  CHECK(answers[1] == "hello");
  CHECK(answers[2] == "hello");
}

}  // namespace
}  // namespace alloy::net
