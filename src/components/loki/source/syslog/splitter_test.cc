#include "components/loki/source/syslog/splitter.h"

#include <vector>

#include <doctest/doctest.h>

namespace alloy::loki::source_syslog {
namespace {

using Messages = std::vector<std::string>;

// Everything that comes out when the stream arrives in pieces of this size.
Messages split(std::string_view stream, size_t piece, Splitter::Options options = {}) {
  Splitter splitter(options);
  Messages messages;
  const auto take = [&] {
    while (const auto message = splitter.next()) messages.emplace_back(*message);
  };
  for (size_t at = 0; at < stream.size(); at += piece) {
    splitter.add(stream.substr(at, piece));
    if (!options.is_datagram) take();  // A datagram is finished before it is split.
  }
  splitter.finish();
  take();

  return messages;
}

}  // namespace

TEST_CASE("lines are split, whatever the pieces they come in") {
  for (size_t piece = 1; piece < 20; ++piece) {
    CAPTURE(piece);
    CHECK(split("<1>one\n<2>two\n<3>three", piece) == Messages{"<1>one", "<2>two", "<3>three"});
  }
  CHECK(split("", 1).empty());
}

TEST_CASE("the messages behind one whose length is too small are found") {
  for (size_t piece = 1; piece < 30; ++piece) {
    CAPTURE(piece);
    CHECK(split("5 <1>abcd4 <2>x4 <3>y", piece) == Messages{"<1>ab", "cd", "<2>x", "<3>y"});
  }
}

TEST_CASE("a line that begins no message belongs to the one before, if it is there already") {
  CHECK(split("<1>one\n  more\n<2>two\n", 100) == Messages{"<1>one\n  more", "<2>two"});
  CHECK(split("<1>one\n  more", 100) == Messages{"<1>one", "  more"});
  CHECK(split("<1>one\n6 <2>a\nb<3>c\n", 100) == Messages{"<1>one", "<2>a\nb", "<3>c"});
  CHECK(split("junk\n<1>one\n", 100) == Messages{"junk", "<1>one"});
}

TEST_CASE("only a whole priority begins another message within a datagram") {
  const std::string xml = "<1>answer:\n<a>\n<3 items>\n2 <3 is true\n</a>";
  CHECK(split(xml, 100, {.is_datagram = true}) == Messages{xml});
  CHECK(split(xml + "\n<2>two\n", 100, {.is_datagram = true}) == Messages{xml, "<2>two"});
  CHECK(split(xml + "\n", 100) == Messages{xml});
}

TEST_CASE("messages that say their length may hold anything") {
  for (size_t piece = 1; piece < 20; ++piece) {
    CAPTURE(piece);
    CHECK(split("8 <1>a\nb c5 <2>d\n\n4 <3>e", piece) == Messages{"<1>a\nb c", "<2>d\n", "<3>e"});
  }
}

TEST_CASE("what doesn't fit its length is passed on") {
  CHECK(split("4 <1>axx", 100) == Messages{"<1>a", "xx"});
  CHECK(split("4 <1>a9 <2>b", 100) == Messages{"<1>a", "<2>b"});
  CHECK(split("4 <1>a9", 100) == Messages{"<1>a", "9"});
  CHECK(split("4 <1>a4000000000 <2>b\n4 <3>c", 100) == Messages{"<1>a", "4000000000 <2>b", "<3>c"});
}

TEST_CASE("a message above the limit comes in pieces, and the next ones are read") {
  const std::string stream = "4 <1>a60 " + std::string(60, 'x') + "4 <2>b";
  for (size_t piece = 1; piece < 80; ++piece) {
    CAPTURE(piece);
    CHECK(split(stream, piece, {.length_max = 50}) ==
          Messages{"<1>a", std::string(50, 'x'), std::string(10, 'x'), "<2>b"});
  }
}

TEST_CASE("pieces end between characters") {
  CHECK(split("7 <1>éé", 1, {.length_max = 6}) == Messages{"<1>é", "é"});
}

TEST_CASE("a number at the beginning of a line is no length") {
  for (const bool is_raw : {true, false}) {
    for (size_t piece = 1; piece < 40; ++piece) {
      CAPTURE(piece);
      CHECK(split("200 GET /a\n3 new\n2026 plain\n<1>x\n", piece, {.is_raw = is_raw}) ==
            Messages{"200 GET /a", "3 new", "2026 plain", "<1>x"});
    }
  }
  CHECK(split("10 disks down\n", 100) == Messages{"10 disks down"});
  CHECK(split("5 hello5 world", 100, {.is_raw = true}) == Messages{"hello", "world"});
}

TEST_CASE("a message that ends with a null byte doesn't wait for the next one") {
  using namespace std::string_view_literals;
  Splitter splitter({});
  splitter.add("<1>a\0<2>b\0c\n\0<3>d\0"sv);
  for (const std::string_view expected : {"<1>a"sv, "<2>b\0c"sv, "<3>d"sv})
    CHECK(splitter.next() == expected);
}

TEST_CASE("raw streams mix lines and messages that say their length") {
  CHECK(split("CEF:0\n6 <1>a\nb\n2024-01-01 x\n", 100, {.is_raw = true}) ==
        Messages{"CEF:0", "<1>a\nb", "2024-01-01 x"});
  CHECK(split(std::string_view("a\nb\0c\0", 6), 1, {.is_raw = true, .delimiter = '\0'}) ==
        Messages{std::string("a\nb\0", 4), std::string("c\0", 2)});
}

TEST_CASE("a line without an end does not grow for ever") {
  Splitter splitter({});
  size_t total = 0;
  for (int i = 0; i < 4000; ++i) {
    splitter.add("<1>" + std::string(1021, 'x'));
    while (const auto message = splitter.next()) total += message->size();
  }
  CHECK(total >= size_t{3} << 20);
}

}  // namespace alloy::loki::source_syslog
