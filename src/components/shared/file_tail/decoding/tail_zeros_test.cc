// Tests files with places that aren't written, or not yet.
#include <filesystem>
#include <fstream>

#include <doctest/doctest.h>

#include "components/shared/testing/tail_fixture.h"

namespace alloy::file_tail {
namespace {

void write_in_place(const TestFolder& folder, int64_t position, std::string_view text) {
  std::fstream file(folder.log, std::ios::in | std::ios::out | std::ios::binary);
  file.seekp(position) << text;
}

std::string read_after_wait(Run& run) {
  run.read();
  run.clock.advance(3s);
  return run.read();
}

}  // namespace

TEST_CASE("the holes of a sparse file are skipped and counted") {
  constexpr int64_t size = int64_t{1} << 34;
  const TestFolder folder;
  folder.write("one\nhalf");
  std::filesystem::resize_file(folder.log, size);
  Run run(folder);
  CHECK(read_after_wait(run) == "one ");
  folder.write("two\n" + std::string(300'000, '\0') + "three\n");
  CHECK(read_after_wait(run) == "one half two three ");
  CHECK(run.tail->counters().zero_bytes == size - 8 + 300'000);
  CHECK(Run(folder).read().empty());
}

TEST_CASE("zeros that a network file system shows before the text are waited for") {
  const TestFolder folder;
  folder.write(many("old"));
  const int64_t size = std::ssize(many("old"));
  Run run(folder);
  run.read();
  write_in_place(folder, size + 10, "four\n");
  CHECK(brief(run.read()) == "[old] ");
  write_in_place(folder, size, "two\nthree\n");
  CHECK(brief(read_after_wait(run)) == "[old] two three four ");
  CHECK(run.tail->counters().zero_bytes == 0);
}

TEST_CASE("a log that is allocated ahead gives each line once") {
  const TestFolder folder;
  folder.write("");
  std::filesystem::resize_file(folder.log, 64 << 10);
  {
    Run run(folder);
    CHECK(read_after_wait(run).empty());
    write_in_place(folder, 0, "one\ntw");
    CHECK(read_after_wait(run) == "one ");
    write_in_place(folder, 6, "o\n");
    CHECK(run.read() == "one two ");
  }
  write_in_place(folder, 8, "three\nlast");
  Run run(folder);
  CHECK(run.read() == "three ");
  std::filesystem::rename(folder.log, folder.log + ".1");
  folder.write("new\n");
  CHECK(run.read() == "three last new ");
  run.clock.advance(70s);
  run.read();
  const FoundFile rotated{folder.log + ".1", *open_file(folder.log + ".1"),
                          *inspect(folder.log + ".1")};
  CHECK(run.open_files.find_other(rotated, *run.make_tail(PositionKey{"/none", "{}"})) == nullptr);
}

TEST_CASE("a writer that keeps its offset after a truncation leaves a hole, which is no line") {
  const TestFolder folder;
  folder.write(many("a"));
  int64_t size = std::ssize(many("a"));
  Run run(folder);
  std::string expected = brief(run.read());
  for (const char* name : {"b", "c"}) {
    std::filesystem::remove(folder.log + ".1");
    folder.rotate_by_copy();
    write_in_place(folder, size, many(name));
    size += std::ssize(many(name));
    run.read();
    expected += fmt::format("[{}] ", name);
    CHECK(brief(read_after_wait(run)) == expected);
  }
}

TEST_CASE("a hole that is punched into the beginning of a log repeats nothing") {
  const TestFolder folder;
  folder.write(many("a") + many("b"));
  std::optional<Run> run(folder);
  run->read();
  run->collector->lines.clear();
  folder.let_time_pass();
  write_in_place(folder, 0, std::string(2000, '\0'));
  folder.write("one\n");
  SUBCASE("while it is read") {}
  SUBCASE("during a stop") { run.emplace(folder); }
  SUBCASE("before its compression") {
    REQUIRE(std::system(fmt::format("gzip < {0} > {0}.1.gz; : > {0}", folder.log).c_str()) == 0);
    run.emplace(folder);
  }
  CHECK(read_after_wait(*run) == "one ");
  CHECK(run->tail->counters().uncopied == 0);
  folder.write("two\n");
  run.emplace(folder);
  CHECK(read_after_wait(*run) == "two ");
}

TEST_CASE("refused lines that a hole has replaced are counted, and no zeros are sent") {
  const TestFolder folder;
  folder.write(many("a") + many("b"));
  Run run(folder);
  run.collector->is_full = true;
  run.read();
  write_in_place(folder, 0, std::string(many("a").size(), '\0'));
  run.read();
  run.collector->is_full = false;
  CHECK(brief(read_after_wait(run)) == "[b] ");
  CHECK(run.tail->counters().lost_bytes == many("a").size());
}

TEST_CASE("a few zeros within a line don't cut it") {
  const TestFolder folder;
  const std::string zeros(5, '\0');
  folder.write("a" + zeros + "b" + zeros + "\nc\n");
  Run run(folder);
  run.read();
  run.clock.advance(3s);
  CHECK(run.read() == "ab c ");
  CHECK(run.tail->counters().zero_bytes == 10);
}

TEST_CASE("many zeros that a container has written stay within their line") {
  const TestFolder folder;
  const std::string header = "2026-01-01T00:00:00.1Z stdout F ";
  const std::string zeros(8000, '\0');
  folder.write(header + "a" + zeros + "b\n" + header + "half" + zeros + header + "c\n");
  Run run(folder);
  read_after_wait(run);
  CHECK(read_after_wait(run) == fmt::format("{0}ab {0}half {0}c ", header));
  CHECK(run.tail->counters().zero_bytes == 16'000);
}

TEST_CASE("single zeros are text, also where those of two characters meet") {
  using namespace std::string_literals;
  const TestFolder folder;
  folder.write(
      "\xff\xfe"
      "a\0\0\x01\n\0"s +
      "\0\0\0\0\0\0"s + "b\0\n\0"s);
  Run run(folder);
  CHECK(read_after_wait(run) == "aĀ b ");
  CHECK(run.tail->counters().zero_bytes == 6);
}

TEST_CASE("a byte order mark counts although the file was empty when it was opened") {
  using namespace std::string_view_literals;
  for (const std::string_view text :
       {"\xff\xfex\0\n\0"sv, "\xfe\xff\0x\0\n"sv, "\xef\xbb\xbfx\n"sv}) {
    for (const size_t cut : {0U, 1U, 2U, 3U}) {
      CAPTURE(cut);
      const TestFolder folder;
      folder.write("");
      std::optional<Run> run(folder);
      for (const char* lines : {"x ", "x x "}) {
        folder.write("", std::ios::trunc);
        run->read();
        folder.write(text.substr(0, cut));
        run->read();
        folder.write(text.substr(cut));
        CHECK(run->read() == lines);
      }
      run.emplace(folder);
      CHECK(run->read() == "");
    }
  }
}

}  // namespace alloy::file_tail
