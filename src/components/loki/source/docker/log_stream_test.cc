#include "components/loki/source/docker/log_stream.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace alloy::loki::source_docker {
namespace {

std::string frame(char kind, std::string_view payload) {
  std::string bytes = {kind, 0, 0, 0};
  for (const int shift : {24, 16, 8, 0}) bytes += static_cast<char>(payload.size() >> shift);
  return bytes + std::string(payload);
}

struct Reader {
  explicit Reader(LogStream::Form form = LogStream::Form::frames)
      : stream(form, nullptr, LogStream::Engine::old_follower) {}
  void feed(std::string_view bytes) { REQUIRE(stream.feed(bytes, lines)); }
  // "out 5.000000001 text" of each line so far.
  std::vector<std::string> seen() const {
    std::vector<std::string> texts;
    for (const LogLine& line : lines)
      texts.push_back(fmt::format("{} {} {}", line.output == Output::standard ? "out" : "err",
                                  line.timestamp_ns, line.text));
    return texts;
  }
  LogStream stream;
  std::vector<LogLine> lines;
};

using Lines = std::vector<std::string>;
constexpr std::string_view first = "1970-01-01T00:00:01.5Z ";
constexpr std::string_view second = "1970-01-01T00:00:02Z ";

std::string timed(std::string_view time, std::string_view text) {
  return std::string(time) + std::string(text);
}

}  // namespace

TEST_CASE("Podman's equal lines of one write all count, and its short parts are joined") {
  LogStream stream(LogStream::Form::frames, nullptr, LogStream::Engine::podman);
  std::vector<LogLine> lines;
  for (const std::string_view part :
       {"1970-01-01T00:00:01.000000001Z trace\n", "1970-01-01T00:00:01.000000123Z again\n",
        "1970-01-01T00:00:01.000000123Z again\n", "1970-01-01T00:00:02Z one ",
        "1970-01-01T00:00:03Z line\n"})
    REQUIRE(stream.feed(frame(1, part), lines));
  Lines texts;
  for (const LogLine& line : lines) texts.push_back(line.text);
  CHECK(texts == Lines{"trace", "again", "again", "one line"});
}

TEST_CASE("frames are lines of the two outputs, however they are cut on their way") {
  const std::string bytes = frame(1, timed(first, "a b\n")) + frame(2, timed(second, "c\r\n")) +
                            frame(1, timed(second, "\n")) + frame(1, timed(second, "d\n"));
  for (const size_t piece : {size_t{1}, size_t{7}, bytes.size()}) {
    Reader reader;
    for (size_t at = 0; at < bytes.size(); at += piece) reader.feed(bytes.substr(at, piece));
    CHECK(reader.seen() ==
          Lines{"out 1500000000 a b", "err 2000000000 c", "out 2000000000 ", "out 2000000000 d"});
  }
}

TEST_CASE("a line that the engine has split is one line again") {
  const std::string part(16 << 10, 'x');
  Reader reader;
  reader.feed(frame(1, timed(first, part)));
  reader.feed(frame(2, timed(second, "other\n")));
  reader.feed(frame(1, timed(second, part)));
  reader.feed(frame(1, timed(second, "end\n")));
  REQUIRE(reader.lines.size() == 2);
  CHECK(reader.lines[0].text == "other");
  CHECK(reader.lines[1].text == part + part + "end");
  CHECK(reader.lines[1].timestamp_ns == 1'500'000'000);
}

TEST_CASE("what ends without a line break is a line when another one begins, or at the end") {
  Reader reader;
  reader.feed(frame(1, timed(first, "cut")));
  CHECK(reader.lines.empty());
  reader.feed(frame(1, timed(second, "next\n")) + frame(2, timed(second, "last")));
  reader.stream.finish(reader.lines);
  CHECK(reader.seen() == Lines{"out 1500000000 cut", "out 2000000000 next", "err 2000000000 last"});
}

TEST_CASE("a terminal's lines come without frames") {
  Reader reader(LogStream::Form::terminal);
  reader.feed("1970-01-01T00:00:01Z on");
  reader.feed("e\r\nno time\r\n1970-01-01T00:00:02+01:00 two");
  reader.stream.finish(reader.lines);
  CHECK(reader.seen() == Lines{"out 1000000000 one", "out -3598000000000 two"});
  CHECK(reader.stream.take_untimed() == 1);
}

TEST_CASE("a terminal's run may end without a line break") {
  const auto at = [](int time) { return fmt::format("1970-01-01T00:00:0{}.000000000Z ", time); };
  ManualClock clock;
  Reader reader(LogStream::Form::terminal);
  reader.stream.set_latest_run({"1970-01-01T00:00:05.5Z", &clock});
  SUBCASE("the next run begins a line") {
    reader.feed(at(1) + "fatal" + at(3) + "again");
    reader.feed(at(6) + "start\r\n");
    CHECK(reader.seen() ==
          Lines{"out 1000000000 fatal", "out 3000000000 again", "out 6000000000 start"});
  }
  SUBCASE("the container's own times don't") {
    reader.feed(at(2) + at(1) + "past\n" + at(2) + "until " + at(4) + "x\n" + at(3) +
                "until 2200-01-01T00:00:00.000000000Z or so\n");
    reader.feed(at(6) + "latest run " + at(7) + "x\n");
    CHECK(reader.lines.size() == 4);
  }
}

TEST_CASE("a terminal's line that the engine has split has no times in its middle") {
  const std::string part(16 << 10, 'x');
  Reader reader(LogStream::Form::terminal);
  reader.feed(timed(first, part) + timed(second, part) + timed(second, "end\r\n"));
  reader.feed(timed(second, part + " no time\r\n"));
  REQUIRE(reader.lines.size() == 2);
  CHECK(reader.lines[0].text == part + part + "end");
  CHECK(reader.lines[1].text == part + " no time");
}

TEST_CASE("a terminal's part may be longer, because the engine has replaced a cut character") {
  const std::string part = std::string((16 << 10) - 1, 'x') + "\uFFFD";
  Reader reader(LogStream::Form::terminal);
  reader.feed(timed(first, part) + timed(first, "\uFFFDy\r\n"));
  CHECK(reader.seen() == Lines{"out 1500000000 " + part + "\uFFFDy"});
}

TEST_CASE("a long text without a time is left out and counted, the next lines are not") {
  Reader reader(LogStream::Form::terminal);
  for (int i = 0; i < 40; ++i) reader.feed(std::string(64 << 10, 'y'));
  reader.feed("\n1970-01-01T00:00:01Z after\n");
  CHECK(reader.seen() == Lines{"out 1000000000 after"});
  CHECK(reader.stream.take_untimed() == 1);
}

TEST_CASE("a line above a mebibyte is passed on in pieces") {
  for (const auto form : {LogStream::Form::frames, LogStream::Form::terminal}) {
    const std::string part = timed(first, std::string(16 << 10, 'y'));
    Reader reader(form);
    for (int i = 0; i < 150; ++i)
      reader.feed(form == LogStream::Form::frames ? frame(1, part) : part);
    CHECK(reader.lines.size() == 2);
    CHECK(reader.stream.open_since() == 1'500'000'000);
    reader.stream.finish(reader.lines);
    size_t bytes = 0;
    for (const LogLine& line : reader.lines) bytes += line.text.size();
    CHECK(bytes == 150 * (16 << 10));
  }
}

TEST_CASE(
    "lines that the engine repeats are left out, but not those of a clock that was set back") {
  Reader reader(LogStream::Form::terminal);
  const std::string lines = timed(first, "a\n") + timed(second, "b\n") + timed(second, "b\n");
  reader.feed(lines + lines + timed(first, "c\n"));
  CHECK(reader.seen() ==
        Lines{"out 1500000000 a", "out 2000000000 b", "out 2000000000 b", "out 1500000000 c"});
}

TEST_CASE("a single line that the engine repeats is known by its nanoseconds") {
  Reader reader(LogStream::Form::terminal);
  const std::string line = "1970-01-01T00:00:02.000004321Z a\n";
  reader.feed(timed(second, "a\n") + line + line);
  CHECK(reader.seen() == Lines{"out 2000000000 a", "out 2000004321 a"});
}

TEST_CASE("a repeated line of a slow log is left out, unless other lines have shared a time") {
  const std::string line = "1970-01-01T00:00:02.200004321Z a\n";
  Reader fine(LogStream::Form::terminal);
  fine.feed(timed(second, "x\n") + line + line);
  CHECK(fine.lines.size() == 2);
  Reader coarse(LogStream::Form::terminal);
  coarse.feed(timed(second, "x\n") + timed(second, "y\n") + line + line);
  CHECK(coarse.lines.size() == 4);
}

TEST_CASE("repeated parts don't get into a line that is open") {
  const std::string dots(16 << 10, '.');
  const std::string part = frame(2, timed(second, dots));
  const std::string file = frame(1, timed(first, "end\n")) + part + part;
  Reader reader;
  reader.feed(frame(1, timed(first, dots)) + file + file + part + frame(2, timed(second, "\n")));
  CHECK(reader.seen() ==
        Lines{"out 1500000000 " + dots + "end", "err 2000000000 " + dots + dots + dots});
}

TEST_CASE("a long line ends with its short part, and doesn't get its beginning twice") {
  const std::string dots(16 << 10, '.');
  const std::string beginning = "a" + dots.substr(1);
  const std::string parts = frame(1, timed(first, beginning)) + frame(1, timed(first, dots));
  const std::string end = frame(1, timed(first, "end"));
  for (const std::string& repeated : {std::string(), parts, parts + end}) {
    Reader reader;
    reader.feed(repeated + parts + end);
    CHECK((reader.seen() == Lines{"out 1500000000 " + beginning + dots + "end"}));
  }
}

TEST_CASE("a terminal's long lines end without a line feed too") {
  const std::string part(16 << 10, 'x');
  const std::string third = "1970-01-01T00:00:03Z ";
  Reader reader(LogStream::Form::terminal);
  reader.feed(timed(second, part) + timed(second, "a\r") + third + part + third + "b\r");
  reader.stream.take_rest(reader.lines);
  CHECK((reader.seen() == Lines{"out 2000000000 " + part + "a", "out 3000000000 " + part + "b"}));
}

TEST_CASE("an error of the engine, or another kind of stream, ends it") {
  std::vector<LogLine> lines;
  CHECK(LogStream(LogStream::Form::frames).feed(frame(3, "broken"), lines).error().message() ==
        "error from daemon in stream: broken");
  CHECK_FALSE(Reader().stream.feed(frame(1, timed(first, "cut\n\x06stdout\n")), lines));
  CHECK(lines.empty());
  CHECK(LogStream(LogStream::Form::frames).feed("HTTP/1.1", lines).error().message() ==
        "unrecognized stream: 72");
  CHECK(!LogStream(LogStream::Form::frames)
             .feed(std::string_view("\x01\0\0\0\x7f\xff\xff\xff", 8), lines)
             .has_value());
}

}  // namespace alloy::loki::source_docker
