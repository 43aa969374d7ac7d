#include "net/http/client/transport/http1_answer.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace alloy::net {
namespace {

class Collector final : public Receiver {
 public:
  bool receive_head_line(std::string_view line) override {
    head += fmt::format("{}|", line);
    return true;
  }
  bool receive_body(std::string_view piece) override {
    body += piece;
    return body.size() <= body_max;
  }

  std::string head;
  std::string body;
  size_t body_max = 1000;
};

// Gives the answer to the reader in pieces of `step` bytes and says how it was understood.
std::string read_answer(std::string_view text, size_t step, size_t body_max = 1000) {
  Collector collector;
  collector.body_max = body_max;
  Http1Answer answer(collector);
  std::string pending;
  while (!text.empty() && !answer.is_done()) {
    pending += text.substr(0, step);
    text.remove_prefix(std::min(step, text.size()));
    std::string_view data = pending;
    if (const auto taken = answer.take(data); !taken) return taken.error().message();
    pending.erase(0, pending.size() - data.size());
  }
  if (const auto ended = answer.end(); !answer.is_done() && !ended) return ended.error().message();
  return fmt::format("{} {}", collector.body, answer.keeps_connection() ? "open" : "closed");
}

TEST_CASE("an answer is read to its end, however it is cut") {
  const std::string sized = "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello";
  for (const size_t step : {1, 2, 7, 1000}) {
    CAPTURE(step);
    CHECK(read_answer(sized, step) == "hello open");
    CHECK(read_answer(
              "HTTP/1.1 200 OK\nTransfer-Encoding: chunked\n\n3\r\nhel\r\n2\r\nlo\r\n0\r\n\r\n",
              step) == "hello open");
    CHECK(read_answer("HTTP/1.1 103 Early Hints\r\nLink: x\r\n\r\n" + sized, step) == "hello open");
    CHECK(read_answer("HTTP/1.1 304 Not Modified\r\nContent-Length: 5\r\n\r\n", step) == " open");
    CHECK(read_answer("HTTP/1.1 200\r\n\r\nhello", step) == "hello closed");
    CHECK(read_answer("HTTP/1.1 200 OK\r\nConnection: x, Close\r\nContent-Length: 1\r\n\r\nh",
                      step) == "h closed");
    CHECK(read_answer("HTTP/1.0 200 OK\r\nContent-Length: 1\r\n\r\nh", step) == "h closed");
    CHECK(read_answer("HTTP/1.0 200 OK\r\nConnection: keep-alive\r\nContent-Length: 1\r\n\r\nh",
                      step) == "h open");
  }
}

TEST_CASE("an answer that can't be understood or breaks off is an error") {
  const std::string_view prefix = "net/http: HTTP/1.x transport connection broken: ";
  for (const std::string_view line :
       {"", "garbage", "HTTP/1.1 2x0 OK", "HTTP/1.1 2000", "HTTP/2 200", "HTTP/1.1"})
    CHECK(read_answer(fmt::format("{}\r\n\r\n", line), 3) ==
          fmt::format("{}malformed HTTP response", prefix));
  CHECK(read_answer("HTTP/1.1 200 OK\r\nfoo\r\n\r\n", 3) ==
        fmt::format("{}malformed MIME header: missing colon", prefix));
  CHECK(read_answer("HTTP/1.1 200 OK\r\nContent-Length: -1\r\n\r\n", 3) ==
        fmt::format("{}bad Content-Length \"-1\"", prefix));
  CHECK(read_answer("HTTP/1.1 200 OK\r\nContent-Length: 99999999999999999999\r\n\r\n", 3) ==
        fmt::format("{}bad Content-Length \"99999999999999999999\"", prefix));
  CHECK(read_answer("HTTP/1.1 200 OK\r\nContent-Length: 6\r\n\r\nhello", 3) == "unexpected EOF");
  CHECK(read_answer("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nhel", 3) ==
        "unexpected EOF");
}

TEST_CASE("a header may have 100 KiB") {
  const auto with_header = [](size_t size) {
    return read_answer("HTTP/1.1 204 No Content\r\nX: " + std::string(size, 'x') + "\r\n\r\n",
                       4096);
  };
  CHECK(with_header(100'000) == " open");
  CHECK(with_header(110'000) == "a header of the answer is longer than 100 KiB");
}

TEST_CASE("a connection with more than the answer isn't used again") {
  CHECK(read_answer("HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\nhello", 1000) == "h closed");
  CHECK(read_answer("HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello", 1000, 2) ==
        "hello closed");
}

}  // namespace
}  // namespace alloy::net
