// Tests rotations that come in the middle of a search, at each of its looks at the folder.
#include <doctest/doctest.h>

#include "components/shared/testing/tail_fixture.h"

namespace alloy::file_tail {
namespace {

// `known` is read before the steps of `before`. Those of `meanwhile` interrupt the next search.
struct Overtaking {
  std::string_view known;
  std::initializer_list<std::string_view> before;
  std::initializer_list<std::string_view> meanwhile;
  std::string_view digits = "123";
};
enum class Reader : unsigned char { runs_on, restarts };

// Returns the digits among the lines, sorted, or nothing if the search has fewer listings.
std::optional<std::string> read_overtaken(const Overtaking& story, Reader reader, int listing) {
  const TestFolder storage;
  const TestFolder folder;
  folder.write(story.known);
  std::optional<Run> run(storage);
  run->tail = run->make_tail(folder);
  std::string lines = run->read();
  run->collector->lines.clear();
  if (reader == Reader::restarts) run.emplace(storage);
  run_steps(folder, story.before);
  run->directories.before_listing = [&] {
    if (listing-- == 0) run_steps(folder, story.meanwhile);
  };
  if (reader == Reader::restarts) run->tail = run->make_tail(folder);
  ReadBuffers buffers;
  run->tail->work(buffers);
  if (listing >= 0) return std::nullopt;
  run->read();
  lines += run->read();
  std::erase_if(lines, [](char c) { return c < '0' || c > '9'; });
  std::ranges::sort(lines);
  return lines;
}

void check_overtaken(const Overtaking& story) {
  for (const Reader reader : {Reader::runs_on, Reader::restarts}) {
    CAPTURE(reader);
    int listing = 0;
    // Most questions to the folder take two listings.
    for (; const auto digits = read_overtaken(story, reader, listing); listing += 2) {
      CAPTURE(listing);
      CHECK(*digits == story.digits);
    }
    CHECK(listing > 0);
  }
}

}  // namespace

TEST_CASE("an unread log that is truncated while its copies are searched loses nothing") {
  check_overtaken({.known = "",
                   .before = {"echo 1 > a.log; cp a.log a.log-20240101", "echo 2 > a.log"},
                   .meanwhile = {"cp a.log a.log-20240102", "echo 3 > a.log"}});
}

TEST_CASE("a log that gets its header again during a search loses nothing") {
  check_overtaken({.known = "header\n",
                   .before = {"echo 1 >> a.log; touch other"},
                   .meanwhile = {"cp a.log a.log.1", "printf 'header\\n2\\n3\\n' > a.log"}});
}

TEST_CASE("a copy proves its name although the log is truncated during a search") {
  check_overtaken({.known = "header\n1\n",
                   .before = {"echo 2 >> a.log; cp a.log a.log.1.old"},
                   .meanwhile = {"printf 'header\\n3\\n' > a.log"}});
}

TEST_CASE("an emptied log that gets its header during a search is read from its start") {
  check_overtaken({.known = "header 1\n",
                   .before = {"echo 2 >> a.log; cp a.log a.log.1", ": > a.log"},
                   .meanwhile = {"printf 'header 1\\n3\\n' > a.log"},
                   .digits = "1123"});
}

TEST_CASE("the copy of an unread log is read although it is closed after the truncation") {
  const TestFolder folder;
  folder.write("one\n");
  Run run(folder);
  run.read();
  run_steps(folder, {"cp a.log a.log.20240101.bak", ": > a.log"});
  SUBCASE("the first truncation was seen") { run.read(); }
  SUBCASE("both truncations are seen at once") {}
  folder.write("two\n");
  std::ofstream copy(folder.log + ".20240102.bak");
  copy << "two\n" << std::flush;
  folder.write("three\n", std::ios::trunc);
  run.read();
  copy.close();
  CHECK(run.read() == "one two three ");
}

TEST_CASE("a log that is renamed and compressed during a search gives each line once") {
  check_overtaken({.known = "header\n",
                   .before = {"echo 1 >> a.log; touch other"},
                   .meanwhile = {"mv a.log a.log-20240101; gzip a.log-20240101",
                                 "printf 'header\\n2\\n' > a.log", "mv a.log a.log-20240102",
                                 "printf 'header\\n3\\n' > a.log"}});
}

TEST_CASE("an archive that is made during a search hides no younger file") {
  check_overtaken(
      {.known = "old\n",
       .before = {"mv a.log a.log-20240101", "echo 1 > a.log", "mv a.log a.log-20240102"},
       .meanwhile = {"echo 2 > a.log", "gzip -c a.log-20240102 > a.log-20240102.gz",
                     "rm a.log-20240102; mv a.log a.log-20240103", "echo 3 > a.log"}});
}

TEST_CASE("an unpacked file doesn't go on in a longer archive with the same header") {
  const TestFolder folder;
  folder.write(many("header"));
  Run(folder).read();
  run_steps(folder, {"cp a.log header; echo one >> a.log; mv a.log a.log.2; gzip a.log.2",
                     "cp header a.log; echo second >> a.log; mv a.log a.log.1; gzip a.log.1"});
  CHECK(brief(Run(folder).read()) == "one [header] second ");
}

TEST_CASE("a line that gets its end during a search is read") {
  const TestFolder folder;
  folder.write("first\nsec");
  Run run(folder);
  run.read();
  run_steps(folder, {"printf o >> a.log"});
  std::string_view rest = "nd\n";
  run.directories.before_listing = [&] { folder.write(std::exchange(rest, "")); };
  CHECK(run.read() == "first second ");
}

TEST_CASE("a new log is read although it grows during each search") {
  const TestFolder folder;
  folder.write("first\n");
  Run run(folder);
  run.directories.before_listing = [&] {
    folder.let_time_pass();
    folder.write("more\n");
  };
  CHECK(run.read().starts_with("first more "));
}

}  // namespace alloy::file_tail
