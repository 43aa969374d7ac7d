// Push requests of Loki: what is written can be read, by others and again by us.
#include "wire/loki_push.h"

#include <limits>

#include <doctest/doctest.h>

#include "base/protobuf.h"
#include "wire/loki_push_reader.h"

namespace alloy::wire {
namespace {

// A request with the given streams, each an object of its own.
class Writer {
 public:
  void stream(std::string_view labels, const std::vector<LogEntry>& entries) {
    const size_t begin = text_.size();
    text_.resize(begin + loki_stream_bytes(labels));
    begin_loki_stream(text_.data() + begin, labels);
    for (const LogEntry& entry : entries) {
      const LokiEntrySize size = measure_loki_entry(entry);
      const size_t at = text_.size();
      text_.resize(at + size.field);
      CHECK(write_loki_entry(text_.data() + at, entry, size) == text_.data() + text_.size());
    }
    if (ends_streams) end_loki_stream(text_.data() + begin, text_.data() + text_.size());
  }
  std::string& text() { return text_; }
  bool ends_streams = true;

 private:
  std::string text_;
};

const std::vector<Label> metadata = {{"trace", "1"}, {"empty", ""}};
const std::vector<Label> parsed = {{"level", "info"}};

std::vector<LogEntry> some_entries() {
  return {
      {.timestamp_ns = 1'750'000'000'000'000'001, .line = "one"},
      {.timestamp_ns = 0, .line = ""},
      {.timestamp_ns = -1, .line = "before", .structured_metadata = metadata, .parsed = parsed}};
}

}  // namespace

TEST_CASE("what is written of a push request is read again") {
  Writer writer;
  writer.stream(R"({a="1"})", some_entries());
  writer.stream("{}", {{.timestamp_ns = 5'000'000'000, .line = std::string_view("x\0y", 3)}});
  LokiPushRequest request;
  REQUIRE(request.read_protobuf(writer.text()));
  REQUIRE(request.streams().size() == 2);
  const auto& entries = request.entries().entries();
  REQUIRE(entries.size() == 4);
  CHECK(request.streams()[0].labels.size() == 1);
  CHECK(request.streams()[0].labels[0] == Label{"a", "1"});
  CHECK(request.streams()[1].begin == 3);
  for (size_t i = 0; i < 3; ++i) {
    CHECK(entries[i].timestamp_ns == some_entries()[i].timestamp_ns);
    CHECK(entries[i].line == some_entries()[i].line);
  }
  CHECK(entries[2].structured_metadata.size() == 2);
  CHECK(entries[2].structured_metadata[0] == metadata[0]);
  CHECK(entries[2].parsed[0] == parsed[0]);
  CHECK(entries[3].line.size() == 3);
}

TEST_CASE("a request that was cut off behind an entry can be repaired") {
  Writer writer;
  writer.stream(R"({a="1"})", some_entries());
  SUBCASE("in a stream that was not ended") {
    writer.ends_streams = false;
    writer.stream(R"({b="2"})", some_entries());
  }
  SUBCASE("in a stream whose end is further on") {
    Writer longer;
    longer.stream(R"({b="2"})", some_entries());
    const size_t kept = longer.text().size();
    longer = {};
    auto more = some_entries();
    more.push_back({.line = "later"});
    longer.stream(R"({b="2"})", more);
    writer.text() += longer.text().substr(0, kept);
  }
  mend_loki_request(std::span(writer.text()));
  LokiPushRequest request;
  REQUIRE(request.read_protobuf(writer.text()));
  REQUIRE(request.streams().size() == 2);
  CHECK(request.entries().entries().size() == 6);
}

TEST_CASE("streams can be taken off a request of ours, and of nobody else") {
  Writer writer;
  writer.stream(R"({a="1"})", some_entries());
  std::string_view rest = writer.text();
  const auto stream = take_loki_stream(rest);
  REQUIRE(stream);
  CHECK(stream->labels == R"({a="1"})");
  CHECK(stream->entries.ends_with("info"));
  CHECK(rest.empty());
  for (std::string_view text : {"", "x", "\x0a", "\x0a\x05\x80\x80\x00"}) {
    CHECK_FALSE(take_loki_stream(text));
  }
}

TEST_CASE("labels of a stream are spelled as in the original, without internal ones") {
  const std::vector<Label> labels = {{"__path__", "/x"}, {"a", "quote \" \n"}, {"empty", ""}};
  std::string text;
  append_loki_stream_labels(text, {});
  CHECK(text == "{}");
  append_loki_stream_labels(text, labels);
  CHECK(text == R"({}{a="quote \" \n", empty=""})");
}

TEST_CASE("names of labels that Loki can't parse get underscores, and stay distinct") {
  const auto spell = [](std::vector<Label> labels) {
    std::string text;
    append_loki_stream_labels(text, labels);
    return text;
  };
  CHECK(spell({{"sd_a.b_1_x-y", "v"}}) == R"({sd_a_b_1_x_y="v"})");
  CHECK(spell({{"-.x", "1"}, {"2xx", "2"}}) == R"({key___x="1", key_2xx="2"})");
  CHECK(spell({{"a-b", "1"}, {"a.b", "2"}, {"a_b", "3"}, {"a_b_2", "4"}}) ==
        R"({a_b_3="1", a_b_4="2", a_b="3", a_b_2="4"})");
}

TEST_CASE("labels of a stream are read in all spellings of Prometheus") {
  LogBatchBuilder texts;
  std::vector<Label> labels;
  const auto read = [&](std::string_view text) {
    if (!parse_stream_labels(text, texts, labels)) return std::string("refused");
    return describe(labels);
  };
  CHECK(read(R"({b="2", a='1'})") == R"({a="1", b="2"})");
  CHECK(read(R"( { a = "1" , } )") == R"({a="1"})");
  CHECK(read("{a=`raw\\n`}") == R"({a="raw\\n"})");
  CHECK(read(R"({a="\x41\u00e9\101\"\t", b='it\'s'})") == "{a=\"AéA\\\"\\t\", b=\"it's\"}");
  CHECK(read(R"({"with.dot"="1"})") == R"({"with.dot"="1"})");
  CHECK(read(R"(up{a="1"})") == R"({__name__="up", a="1"})");
  CHECK(read("up") == R"({__name__="up"})");
  CHECK(read("{}") == "{}");
  CHECK(read("") == "{}");
  CHECK(read("{a=\"1\", # why\nb=\"2\"} # end") == R"({a="1", b="2"})");
  CHECK(read(R"({a="1", b="3", a="2"})") == R"({a="2", b="3"})");
  for (const std::string_view bad :
       {"{", "{a", "{a=", "{a=1}", "{a=\"1}", "{a=\"1\" b=\"2\"}", "{a=\"1\"} x", "{1a=\"x\"}",
        "{a=\"\\q\"}", "{a=\"\\ud800\"}"}) {
    CAPTURE(bad);
    CHECK(read(bad) == "refused");
  }
}

TEST_CASE("push requests in JSON are read") {
  LokiPushRequest request;
  REQUIRE(request.read_json(R"({"other": [1], "streams": [
    {"values": [["1", "one"], null, ["2", "t\u00e4b\t", {"k": "v", "n": ""}, "more"]],
     "stream": {"b": "2", "a": "1"}},
    {"stream": {"bad-name": "x"}, "values": [["3", "y"]]},
    {"stream": {}, "values": null}]})"));
  REQUIRE(request.streams().size() == 3);
  CHECK(describe(request.streams()[0].labels) == R"({a="1", b="2"})");
  CHECK_FALSE(request.streams()[1].error.empty());
  CHECK(request.streams()[2].begin == request.streams()[2].end);
  const auto& entries = request.entries().entries();
  REQUIRE(entries.size() == 3);
  CHECK(entries[0].timestamp_ns == 1);
  CHECK(entries[1].line == "täb\t");
  CHECK(describe(entries[1].structured_metadata) == R"({k="v", n=""})");
}

TEST_CASE("label values of a push request in JSON count as they are spelled") {
  LokiPushRequest request;
  REQUIRE(request.read_json(R"({"streams": [{"stream": {"a": 1.50 , "b": null, "c": "x"}}]})"));
  CHECK(describe(request.streams()[0].labels) == R"({a="1.50", b="null", c="x"})");
  for (const char* nothing : {"null", "{}", R"({"streams": null})"}) {
    CAPTURE(nothing);
    CHECK(request.read_json(nothing));
    CHECK(request.streams().empty());
  }
}

TEST_CASE("bytes of a push request in JSON that are no text are replaced") {
  LokiPushRequest request;
  REQUIRE(request.read_json(
      "{\"streams\": [{\"stream\": {\"a\": \"b\xff\"}, \"values\": [[\"1\", \"caf\xe9 x\"]]}]}"));
  CHECK(describe(request.streams()[0].labels) == "{a=\"b\ufffd\"}");
  CHECK(request.entries().entries()[0].line == "caf\ufffd x");
}

TEST_CASE("what follows a push request in JSON is ignored") {
  LokiPushRequest request;
  for (const char* rest : {" x", "{}", "}", "\n[1"}) {
    CAPTURE(rest);
    REQUIRE(request.read_json(R"({"streams": [{"stream": {"a": "b"}, "values": [["1", "x"]]}]})" +
                              std::string(rest)));
    CHECK(request.entries().entries().size() == 1);
  }
}

TEST_CASE("push requests that are none are refused") {
  LokiPushRequest request;
  for (const char* bad :
       {"", "{nope", "[]", R"({"streams": 1})", R"({"streams": [1]})", R"({"streams": })",
        R"({"streams": [{"stream": {"a": }}]})", R"({"streams": [{"stream": {"a": x}}]})",
        R"({"streams": [{"values": [["soon", "x"]]}]})", R"({"streams": [{"values": [[1, "x"]]}]})",
        R"({"streams": [{"values": [["1", 2]]}]})",
        R"({"streams": [{"values": [["1", "x", {"k": 1}]]}]})",
        R"({"streams": [{"values": [["99999999999999999999", "x"]]}]})"}) {
    CAPTURE(bad);
    CHECK_FALSE(request.read_json(bad));
  }
  CHECK_FALSE(request.read_protobuf("\x0a\x7f"));
}

TEST_CASE("times of a push request that nanoseconds can't reach are the last that they can") {
  LokiPushRequest request;
  // One stream with one entry, of the second 2^40.
  REQUIRE(request.read_protobuf(
      std::string("\x0a\x0b\x12\x09\x0a\x07\x08\x80\x80\x80\x80\x80\x20", 13)));
  CHECK(request.entries().entries()[0].timestamp_ns == std::numeric_limits<int64_t>::max());
}

}  // namespace alloy::wire
