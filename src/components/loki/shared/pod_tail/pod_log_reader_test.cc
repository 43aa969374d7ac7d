#include "components/loki/shared/pod_tail/pod_log_reader.h"

#include <doctest/doctest.h>

namespace alloy::loki {
namespace {

constexpr int64_t now_ns = 2'000'000'000'000'000'000;
using enum PodLogReader::Part;

std::vector<std::string> read(PodLogReader& reader, std::string_view text,
                              PodLogReader::Part part = last) {
  std::vector<PodLogLine> lines;
  reader.read(text, part, now_ns, lines);
  std::vector<std::string> texts;
  for (const PodLogLine& line : lines) texts.emplace_back(line.text);
  return texts;
}

}  // namespace

TEST_CASE("a log's lines lose their time and keep their line break") {
  PodLogReader reader({});
  CHECK(read(reader, "2024-01-01T00:00:01Z a b\n2024-01-01T00:00:02.5Z \n2024-01-01T00:00:03Z c") ==
        std::vector<std::string>{"a b\n", "\n", "c"});
  CHECK(reader.position() ==
        PodLogPosition{.last_ns = 1'704'067'203'000'000'000, .lines_at_last = 1, .open_bytes = 22});
}

TEST_CASE("an incomplete line waits for its rest") {
  PodLogReader reader({});
  std::vector<PodLogLine> lines;
  const std::string_view text = "2024-01-01T00:00:01Z a\n2024-01-01T00:0";
  CHECK(reader.read(text, more_to_come, now_ns, lines) == text.find("2024", 5));
  CHECK(lines.size() == 1);
}

TEST_CASE("lines much older than those before them are dropped and counted") {
  PodLogReader reader({});
  CHECK(read(reader, "2024-01-01T00:00:03Z a\n2024-01-01T00:00:01Z b\n2024-01-01T00:00:03Z c\n") ==
        std::vector<std::string>{"a\n", "c\n"});
  CHECK(reader.take_dropped() == 1);
  CHECK(reader.take_dropped() == 0);
}

TEST_CASE("a file that the kubelet sends twice after skipping one goes on once") {
  const std::string file =
      "2024-01-01T00:00:20Z b\n2024-01-01T00:00:30Z c\n2024-01-01T00:00:31Z d\n";
  PodLogReader reader({});
  CHECK(
      read(reader, "2024-01-01T00:00:01Z a\n" + file + file + file + "2024-01-01T00:00:31Z e\n") ==
      std::vector<std::string>{"a\n", "b\n", "c\n", "d\n", "e\n"});
  CHECK(reader.take_dropped() == 0);
}

TEST_CASE("standard output and standard error may overtake each other") {
  const std::string text = "2024-01-01T00:00:01.2Z out\n2024-01-01T00:00:01.1Z err\n";
  PodLogReader reader({});
  std::vector<PodLogLine> lines;
  reader.read(text, last, now_ns, lines);
  REQUIRE(lines.size() == 2);
  CHECK(lines[1].text == "err\n");
  CHECK(lines[0].timestamp_ns - lines[1].timestamp_ns == 100'000'000);
  CHECK(reader.take_dropped() == 0);
  // Neither comes twice.
  PodLogReader second(reader.position());
  CHECK(read(second, text + "2024-01-01T00:00:01.3Z next\n") == std::vector<std::string>{"next\n"});
}

TEST_CASE("a line without a time is of now, and what is older comes too late") {
  PodLogReader reader({});
  CHECK(read(reader, "no time\n2024-01-01T00:00:01Z b\n") == std::vector<std::string>{"no time\n"});
  CHECK(reader.take_dropped() == 1);
  CHECK(reader.position() == PodLogPosition{});
}

TEST_CASE("an answer that begins within a line loses none of the others") {
  PodLogReader reader({}, true);
  CHECK(read(reader, "no time\n2024-01-01T00:00:01Z b\n") ==
        std::vector<std::string>{"no time\n", "b\n"});
  CHECK(reader.take_dropped() == 0);
  CHECK(reader.position() ==
        PodLogPosition{.last_ns = 1'704'067'201'000'000'000, .lines_at_last = 1});
}

TEST_CASE("the end of a known line, which a new answer has without its time, is left out") {
  for (const uint64_t lines_at_last : {0U, 1U}) {
    PodLogReader reader({.last_ns = 1'704'067'201'000'000'000, .lines_at_last = lines_at_last});
    CHECK(read(reader, "its end\n2024-01-01T00:00:01Z a\n2024-01-01T00:00:02Z b\n") ==
          std::vector<std::string>{"b\n"});
    CHECK_FALSE(reader.take_gap());
  }
}

TEST_CASE("the last text of an answer is the server's error if it has no time") {
  const std::string error = "unable to retrieve container logs for containerd://1";
  for (const std::string& text : {error, error + "\n"}) {
    const PodLogPosition before{.last_ns = 5, .lines_at_last = 1};
    PodLogReader reader(before);
    CHECK(read(reader, text, more_to_come).empty());
    CHECK(read(reader, text, last).empty());
    CHECK(reader.server_error() == error);
    CHECK(reader.position() == before);
  }
}

TEST_CASE("after a new connection nothing comes twice, not even of lines with one time") {
  PodLogReader first({});
  const std::string text =
      "2024-01-01T00:00:01.1Z a\n2024-01-01T00:00:01.2Z b\n2024-01-01T00:00:01.2Z c\n";
  CHECK(read(first, text).size() == 3);
  PodLogReader second(first.position());
  CHECK(read(second, text + "2024-01-01T00:00:01.2Z d\n2024-01-01T00:00:01.3Z e\n") ==
        std::vector<std::string>{"d\n", "e\n"});
  CHECK(second.take_dropped() == 0);
  CHECK(parse_exact_position(format_exact_position(second.position())) == second.position());
}

TEST_CASE("a line without end comes in pieces, all with its time") {
  PodLogReader reader({});
  std::vector<PodLogLine> lines;
  const std::string text = "2024-01-01T00:00:01Z " + std::string(2 << 20, 'x');
  CHECK(reader.read(text, more_to_come, now_ns, lines) == text.size());
  CHECK(reader.read("2030-01-01T00:00:00Z y\n", more_to_come, now_ns, lines) == 23);
  REQUIRE(lines.size() == 2);
  CHECK(lines[1].timestamp_ns == lines[0].timestamp_ns);
  CHECK(lines[1].text == "2030-01-01T00:00:00Z y\n");
}

TEST_CASE("an answer that ends within a line adds no error to it, and loses nothing of it") {
  PodLogReader first({});
  CHECK(read(first, "2024-01-01T00:00:01Z halfunable to retrieve container logs for x", last) ==
        std::vector<std::string>{"half"});
  PodLogReader second(first.position());
  CHECK(read(second, "2024-01-01T00:00:01Z half way\n") == std::vector<std::string>{" way\n"});
  PodLogReader third(second.position());
  CHECK(read(third, "2024-01-01T00:00:01Z half way\n").empty());
}

TEST_CASE("positions that are none are refused") {
  for (const char* text : {"", "1", "1+", "+1", "1+x", "1+2x"})
    CHECK_FALSE(parse_exact_position(text));
}

TEST_CASE("a line that is a little older than the last one comes once, wherever a log is left") {
  const std::vector<std::string> log = {"2024-01-01T00:00:01.9Z a\n",  "2024-01-01T00:00:02.1Z b\n",
                                        "2024-01-01T00:00:01.95Z c\n", "2024-01-01T00:00:02Z d\n",
                                        "2024-01-01T00:00:02.1Z e\n",  "2024-01-01T00:00:02Z f\n"};
  std::string text;
  PodLogPosition position;
  for (const std::string& line : log) {
    // Each answer repeats the log, and ends within the next line or behind it.
    for (const std::string& part : {line.substr(0, line.size() - 1), std::string("!\n")}) {
      PodLogReader reader(position);
      CHECK(read(reader, text += part) == std::vector{part.substr(part.find(' ') + 1)});
      position = parse_exact_position(format_exact_position(reader.position())).value();
    }
  }
}

TEST_CASE("a position of Grafana Alloy stands for all lines of its microsecond") {
  PodLogReader reader({.last_ns = 1'704'067'201'000'001'000});
  CHECK(read(reader, "2024-01-01T00:00:01.000001999Z a\n2024-01-01T00:00:01.000002Z b\n") ==
        std::vector<std::string>{"b\n"});
}

TEST_CASE("the rest of a line that went on in pieces comes after a new connection") {
  const std::string text = "2024-01-01T00:00:01Z " + std::string(2 << 20, 'x');
  PodLogReader first({});
  CHECK(read(first, text, more_to_come).size() == 1);
  PodLogReader second(first.position());
  CHECK(read(second, text, more_to_come).empty());
  CHECK(read(second, "end\n") == std::vector<std::string>{"end\n"});
}

}  // namespace alloy::loki
