#include "components/shared/redis/reply.h"

#include <doctest/doctest.h>

namespace alloy::redis {
namespace {

TEST_CASE("answers of Redis are put together from whatever pieces they come in") {
  const std::string answer = "*3\r\n$3\r\na\r\n\r\n:42\r\n*2\r\n$-1\r\n+OK\r\n-ERR no\r\n";
  for (size_t size = 1; size <= answer.size(); ++size) {
    CAPTURE(size);
    ReplyReader reader;
    std::vector<Reply> replies;
    for (size_t start = 0; start < answer.size(); start += size) {
      reader.add(std::string_view(answer).substr(start, size));
      while (true) {
        auto next = reader.next();
        REQUIRE(next);
        if (!*next) break;
        replies.push_back(**std::move(next));
      }
    }
    REQUIRE(replies.size() == 2);
    CHECK(replies[0].at(0) == "a\r\n");
    CHECK(replies[0].items[1].number() == 42);
    CHECK(replies[0].items[2].items[0].kind == Reply::Kind::null);
    CHECK(replies[0].items[2].at(1) == "OK");
    CHECK(replies[1].kind == Reply::Kind::error);
  }
}

TEST_CASE("what is not Redis is refused") {
  for (const char* text :
       {"HTTP/1.1 400 Bad Request\r\n", "$x\r\n", "*-7\r\n", "$99999999999\r\n"}) {
    CAPTURE(text);
    ReplyReader reader;
    reader.add(text);
    CHECK_FALSE(reader.next());
  }
}

TEST_CASE("the limits of an answer hold for all its parts together") {
  for (const char* text : {"*3000000\r\n*3000000\r\n", "*2\r\n$1\r\na\r\n$536870912\r\n"}) {
    CAPTURE(text);
    ReplyReader reader;
    reader.add(text);
    CHECK_FALSE(reader.next());
  }
  ReplyReader reader;
  reader.add("*1\r\n:1\r\n*4000000\r\n");
  CHECK(reader.next().value());
  CHECK(reader.next());
}

}  // namespace
}  // namespace alloy::redis
