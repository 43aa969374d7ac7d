#include "lsp/message_reader.h"

#include <doctest/doctest.h>

namespace alloy::lsp {
namespace {

// Bodies, and "!" for what is reported as an error.
std::vector<std::string> read_all(MessageReader& reader) {
  std::vector<std::string> read;
  while (auto next = reader.next()) read.push_back(next->has_value() ? **next : "!");
  return read;
}

using Bodies = std::vector<std::string>;

}  // namespace

TEST_CASE("messages come whole, however their bytes arrive") {
  const std::string stream =
      "Content-Length: 2\r\n\r\n{}content-length:3\r\nContent-Type: x\r\n\r\n[1]";
  MessageReader at_once;
  at_once.add(stream);
  CHECK(read_all(at_once) == Bodies{"{}", "[1]"});
  MessageReader in_pieces;
  Bodies read;
  for (const char byte : stream) {
    in_pieces.add({&byte, 1});
    for (std::string& body : read_all(in_pieces)) read.push_back(std::move(body));
  }
  CHECK(read == Bodies{"{}", "[1]"});
}

TEST_CASE("a wrong length costs its message, not the next one") {
  const auto read = [](std::string_view stream) {
    MessageReader reader;
    reader.add(stream);
    return read_all(reader);
  };
  const std::string next = "Content-Length: 2\r\n\r\n{}";
  CHECK(read("Content-Length: 9\r\n\r\n[1]" + next) == Bodies{"!", "{}"});
  CHECK(read("Content-Length: 1\r\n\r\n[1]" + next) == Bodies{"[", "!", "{}"});
  CHECK(read("Content-Length: x\r\n\r\n" + next) == Bodies{"!", "{}"});
  CHECK(read("Content-Length: -2\r\n\r\n" + next) == Bodies{"!", "{}"});
  CHECK(read("Content-Length: 99999999999999\r\n\r\n" + next) == Bodies{"!", "{}"});
  CHECK(read("Length: 2\r\n\r\n" + next) == Bodies{"!", "{}"});
}

TEST_CASE("a stream without heads is reported once") {
  MessageReader reader;
  Bodies read;
  for (int i = 0; i < 100; ++i) {
    reader.add(std::string(1000, 'x'));
    for (std::string& body : read_all(reader)) read.push_back(std::move(body));
  }
  CHECK(read == Bodies{"!"});
  reader.add("\r\n\r\nContent-Length: 2\r\n\r\n{}");
  CHECK(read_all(reader).back() == "{}");
}

}  // namespace alloy::lsp
