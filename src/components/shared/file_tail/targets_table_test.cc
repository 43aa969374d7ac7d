// Tests how a file goes from one component to another.
#include <thread>

#include <doctest/doctest.h>

#include "components/shared/testing/tailing_source.h"

namespace alloy::file_tail {
namespace {

using in_table::Source;

// Runs a program with one component until it has read a line.
std::string read_as(const TestFolder& folder, const std::string& name, std::string_view last,
                    std::string_view job = "j") {
  FileTable table(folder.path);
  Source source(folder, table, name);
  source.ask_for(folder.path + "/*.log", job);
  return source.read_until(last);
}

}  // namespace

TEST_CASE("a reader whose receivers stay full gives its file up to the next one") {
  const TestFolder folder;
  FileTable table(folder.path);
  Source former(folder, table, "a");
  folder.write("one\n");
  former.ask_for(folder.log);
  CHECK(former.read_until("one") == "one ");
  former.gate->is_open = false;
  folder.write("two\n");
  REQUIRE(former.work_until([&] { return former.gate->refusals > 0; }));
  former.ask_for(folder.path + "/none");
  Source heir(folder, table, "b");
  heir.ask_for(folder.log);
  CHECK(heir.read_until("two") == "two ");
  former.gate->is_open = true;
  std::ofstream(folder.path + "/none") << "other\n";
  CHECK(former.read_until("other") == "one other ");
}

TEST_CASE("a rotated file is read while it is written, although no search finds its log") {
  const TestFolder folder;
  FileTable table(folder.path);
  std::optional<Source> source(std::in_place, folder, table, "a");
  std::ofstream writer(folder.log, std::ios::app);
  writer << "one\n" << std::flush;
  source->ask_for(folder.path + "/*.log");
  CHECK(source->read_until("one") == "one ");
  std::filesystem::rename(folder.log, folder.log + ".1");
  const SteadyTime late = source->clock.steady() + 3 * TargetState::linger_time;
  source->work_until([&] { return source->clock.steady() > late; });
  writer << "two\n" << std::flush;
  CHECK(source->read_until("two") == "one two ");
  source.reset();
  writer << "three\n" << std::flush;
  source.emplace(folder, table, "a");
  source->ask_for(folder.path + "/*.log");
  CHECK(source->read_until("three") == "three ");
  CHECK(source->targets.losses().vanished == 0);
}

TEST_CASE("a rotated file that is still written counts when its target is removed") {
  const TestFolder folder;
  FileTable table(folder.path);
  Source source(folder, table, "a");
  std::ofstream writer(folder.log, std::ios::app);
  writer << "one\n" << std::flush;
  source.ask_for(folder.log);
  CHECK(source.read_until("one") == "one ");
  std::filesystem::rename(folder.log, folder.log + ".1");
  source.ask_for(folder.path + "/none");
  CHECK(source.work_until([&] { return source.targets.losses().vanished == 1; }));
}

TEST_CASE("two components that get a file together both go on, also if one is updated meanwhile") {
  const TestFolder folder;
  folder.write("one\n");
  read_as(folder, "a", "one");
  folder.write("two\n");
  FileTable table(folder.path);
  Source first(folder, table, "b");
  Source second(folder, table, "c");
  second.ask_for(folder.path + "/none");
  first.ask_for(folder.log);
  CHECK(first.read_until("two") == "two ");
  folder.let_time_pass();
  second.ask_for(folder.log);
  CHECK(second.read_until("two") == "two ");
}

TEST_CASE("marks that were handed on don't come back with their labels") {
  const TestFolder folder;
  for (const auto& [name, job] : {std::pair("a", "j"), {"b", "j"}, {"a", "k"}, {"a", "j"}}) {
    const std::string line = fmt::format("{}{}{}", name, job, inspect(folder.log).has_value());
    folder.let_time_pass();
    folder.write(line + "\n");
    CHECK(read_as(folder, name, line, job) == line + " ");
  }
}

TEST_CASE("a copy of marks that a kill has cut short is made again") {
  const TestFolder folder;
  folder.write("one\n");
  read_as(folder, "a", "one");
  std::filesystem::rename(folder.log, folder.log + ".1");
  folder.write("two\n");
  read_as(folder, "a", "two");
  {
    const PositionKey key{folder.log, R"({job="j"})"};
    const auto former = *ReadMarks::open(folder.path + "/loki.source.file.a/read_marks");
    const auto heir = *StoredPositions::open(folder.path + "/loki.source.file.b", nullptr);
    REQUIRE(heir.marks->copy(*former, {former->find(key).front()}, key));
  }
  folder.write("three\n");
  CHECK(read_as(folder, "b", "three") == "three ");
}

TEST_CASE("marks that were taken over outlast a kill beside the positions of Grafana Alloy") {
  const TestFolder folder;
  const std::string heir = folder.path + "/loki.source.file.b";
  folder.write("one\n");
  read_as(folder, "a", "one");
  std::filesystem::create_directory(heir);
  const std::string inherited = write_positions({{{"/elsewhere", "{}"}, "5"}});
  std::ofstream(heir + "/positions.yml") << inherited;
  {
    FileTable table(folder.path);
    Source source(folder, table, "b");
    source.ask_for(folder.log);
    REQUIRE(source.work_until([&] { return !source.targets.states().empty(); }));
    // These are the files that a kill would leave.
    std::filesystem::copy(heir, folder.path + "/killed");
  }
  std::filesystem::remove_all(heir);
  std::filesystem::rename(folder.path + "/killed", heir);
  folder.write("two\n");
  CHECK(read_as(folder, "b", "two") == "two ");
}

TEST_CASE("a log goes on after a change of its path or labels, a kill and another change") {
  using Change = std::tuple<std::string, std::string, std::string>;
  for (const Change& change : {Change("-link", "j", "j"), {"", "k", "j"}, {"", "k", "l"}}) {
    const std::string ending = std::get<0>(change), job = std::get<1>(change);
    const std::string last_job = std::get<2>(change);
    CAPTURE(ending + job + last_job);
    const TestFolder folder;
    const std::string own = folder.path + "/loki.source.file.a";
    std::filesystem::create_symlink(folder.log, folder.log + "-link");
    folder.write("one\n");
    read_as(folder, "a", "one");
    folder.write("two\n");
    {
      FileTable table(folder.path);
      Source source(folder, table, "a");
      source.ask_for(folder.log + ending, job);
      REQUIRE(source.read_until("two") == "two ");
      REQUIRE(source.work_until([&] { return source.targets.states()[0].durable.bytes == 8; }));
      std::filesystem::copy(own, folder.path + "/killed");
    }
    std::filesystem::remove_all(own);
    std::filesystem::rename(folder.path + "/killed", own);
    folder.write("three\n");
    folder.let_time_pass();
    std::filesystem::rename(folder.log, folder.log + ".1");
    folder.write("four\nfive\n");
    CHECK(read_as(folder, "a", "five", last_job) == "three four five ");
  }
}

TEST_CASE("a log that a rotation has left without a file has one reader after a change of labels") {
  for (const bool is_noticed : {true, false}) {
    CAPTURE(is_noticed);
    const TestFolder folder;
    folder.write("one\n");
    FileTable table(folder.path);
    Source source(folder, table, "a");
    source.ask_for(folder.path + "/*.log");
    REQUIRE(source.read_until("one") == "one ");
    std::filesystem::rename(folder.log, folder.log + ".1");
    if (is_noticed) source.ask_for(folder.path + "/*.log");
    source.ask_for(folder.path + "/*.log", "k");
    const PositionKey former{folder.log, R"({job="j"})"};
    CHECK(source.work_until([&] { return source.stored.marks->find(former).empty(); }));
    folder.write("two\n");
    CHECK(source.read_until("two") == "one two ");
  }
}

TEST_CASE("a log goes on under other labels after a kill that came before any position") {
  const TestFolder folder;
  const std::string own = folder.path + "/loki.source.file.a";
  folder.write("one\n");
  {
    FileTable table(folder.path);
    Source source(folder, table, "a");
    source.ask_for(folder.log);
    REQUIRE(source.work_until([&] {
      const auto states = source.targets.states();
      return !states.empty() && states[0].durable.bytes == 4;
    }));
    std::filesystem::copy(own, folder.path + "/killed");
  }
  std::filesystem::remove_all(own);
  std::filesystem::rename(folder.path + "/killed", own);
  folder.write("two\n");
  CHECK(read_as(folder, "a", "two", "k") == "two ");
}

TEST_CASE("a renamed component goes on with files that have left their paths during the stop") {
  const TestFolder folder;
  folder.write("one\n");
  read_as(folder, "a", "one");
  folder.write("two\n");
  SUBCASE("by a rotation") { std::filesystem::rename(folder.log, folder.log + ".1"); }
  SUBCASE("for another one") { std::filesystem::rename(folder.log, folder.path + "/b.log"); }
  CHECK(read_as(folder, "b", "two") == "two ");
}

TEST_CASE("a log goes on under any other path, also in a rotated file and in another component") {
  namespace fs = std::filesystem;
  using Move = std::function<void(const fs::path& from, const fs::path& to)>;
  const auto each_file = [](const Move& move) -> Move {
    return [move](const fs::path& from, const fs::path& to) {
      fs::create_directory(to);
      for (const char* name : {"a.log.1", "a.log"})
        if (fs::exists(from / name)) move(from / name, to / name);
    };
  };
  const Move rename = [](auto& from, auto& to) { fs::rename(from, to); };
  const std::map<std::string, Move> moves = {
      {"linked folder", [](auto& from, auto& to) { fs::create_symlink(from, to); }},
      {"links", each_file([](auto& from, auto& to) { fs::create_symlink(from, to); })},
      {"hard links", each_file([](auto& from, auto& to) { fs::create_hard_link(from, to); })},
      {"moved folder", rename},
      {"moved files", each_file(rename)},
      {"other disk", each_file([](auto& from, auto& to) {
         fs::copy_file(from, to);
         fs::last_write_time(to, fs::last_write_time(from));
         fs::remove(from);
       })}};
  const std::string first = std::string(Head::size_max, '1');
  for (const auto& move : moves) {
    for (const std::string_view events : {"", "r", "s", "sr", "snr"}) {
      INFO(move.first, ", with rotation (r), stop (s), new name and labels (n): ", events);
      const TestFolder folder;
      const std::string log = folder.path + "/d/a.log";
      fs::create_directory(folder.path + "/d");
      std::ofstream(log) << first << "\n";
      std::optional<FileTable> table(std::in_place, folder.path);
      std::optional<Source> source(std::in_place, folder, *table, "a");
      source->ask_for(folder.path + "/d/*.log");
      source->read_until(first);
      if (events.contains('s')) source.reset();
      std::ofstream(log, std::ios::app) << "two\n";
      if (events.contains('r')) fs::rename(log, log + ".1");
      std::ofstream(log, std::ios::app) << "three\n";
      // A running reader has the originals of copies open, and may be anywhere in them.
      if (source && move.first == "other disk") source->read_until("three");
      folder.let_time_pass();
      move.second(folder.path + "/d", folder.path + "/e");
      const std::string before = source ? first + " " : "";
      if (!source) source.emplace(folder, table.emplace(folder.path), events == "snr" ? "b" : "a");
      source->ask_for(folder.path + "/e/a.log", events == "snr" ? "k" : "j");
      REQUIRE(source->work_until([&] {
        const auto states = source->targets.states();
        return !states.empty() && states[0].key.path.contains("/e/");
      }));
      std::ofstream(folder.path + "/e/a.log", std::ios::app) << "four\n";
      CHECK(source->read_until("four") == before + "two three four ");
      CHECK(source->targets.losses().bytes == 0);
    }
  }
}

TEST_CASE("a new log with the name and the text of a deleted one is read whole") {
  const TestFolder folder;
  const std::string text = std::string(Head::size_max, '1');
  for (const std::string run : {"/1", "/2"}) {
    std::filesystem::create_directory(folder.path + run);
    std::ofstream(folder.path + run + "/a.log") << text << "\n" << (run == "/2" ? "end\n" : "");
    {
      FileTable table(folder.path);
      Source source(folder, table, "a");
      source.ask_for(folder.path + "/*/a.log");
      CHECK(source.read_until(run == "/2" ? "end" : text).starts_with(text));
    }
    std::filesystem::remove_all(folder.path + run);
  }
}

TEST_CASE("a running container is followed for a while after its pod has left discovery") {
  const TestFolder folder;
  const std::string container = folder.path + "/pods/default_web_1234/app";
  std::filesystem::create_directories(container);
  std::ofstream log(container + "/0.log");
  log << "one\n" << std::flush;
  FileTable table(folder.path);
  Source source(folder, table, "a");
  source.ask_for(container + "/*.log");
  source.read_until("one");
  source.ask_for(folder.path + "/nothing");
  log << "fatal\n" << std::flush;
  CHECK(source.read_until("fatal") == "one fatal ");
  CHECK(source.work_until([&] { return source.targets.states().empty(); }));
}

TEST_CASE("a file that has gone during a stop is counted") {
  const TestFolder folder;
  folder.write("one\n");
  read_as(folder, "a", "one");
  std::filesystem::remove(folder.log);
  SUBCASE("with its path") {}
  SUBCASE("for another one") { folder.write("two\n"); }
  FileTable table(folder.path);
  Source source(folder, table, "a");
  source.ask_for(folder.path + "/*.log");
  CHECK(source.targets.losses().vanished == 1);
}

TEST_CASE("a log that has come and gone during a stop is counted, and never becomes a target") {
  const TestFolder folder;
  folder.write("one\n");
  read_as(folder, "a", "one");
  folder.let_time_pass();
  for (const char* name : {"/b-2024-01-31.log.gz", "/c.log.1", "/d.txt.1", "/a.log.1"})
    std::ofstream(folder.path + name) << "one\n";
  FileTable table(folder.path);
  Source source(folder, table, "a");
  source.ask_for(folder.path + "/*.log");
  CHECK(source.targets.losses().vanished == 2);
  CHECK(source.stored.positions->all().size() == 1);
}

TEST_CASE("files and folders with a part of its name don't hide such a log") {
  for (const char* unrelated : {"touch b", "mkdir b", "touch b.log", "touch logs/b"}) {
    INFO(std::string(unrelated));
    const TestFolder folder;
    run_steps(folder, {"echo one > a.log; mkdir logs"});
    read_as(folder, "a", "one");
    run_steps(folder, {unrelated, "echo two | gzip > logs/b-2024-01-31.log.gz"});
    FileTable table(folder.path);
    Source source(folder, table, "a");
    source.ask_for(folder.path + "/logs/*.log");
    CHECK(source.targets.losses().vanished == 1);
  }
}

TEST_CASE("logs that have gone during a stop are also counted behind local.file_match") {
  const TestFolder folder;
  folder.write("one\n");
  read_as(folder, "a", "one");
  folder.let_time_pass();
  std::filesystem::rename(folder.log, folder.log + ".1");
  for (const char* name : {"/b.log.gz", "/c.txt.gz", "/d.log", "/e-2026-01-02.log"})
    std::ofstream(folder.path + name) << "two\n";
  FileTable table(folder.path);
  // The patterns lack the label that the targets get on their way.
  const auto announce = [&](const char* pattern) {
    const std::string path = folder.path + pattern;
    return table.add_patterns(TargetList({Target(std::vector<Label>{{"__path__", path}})}));
  };
  const auto own = announce("/*.log");
  const auto foreign = announce("/*.txt");
  Source source(folder, table, "a");
  source.ask_for_file(folder.path + "/d.log");
  CHECK(source.targets.losses().vanished == 2);
  CHECK(source.read_until("two") == "two ");
}

TEST_CASE("logs that relabelling has dropped or given to another component aren't counted") {
  const TestFolder folder;
  std::ofstream(folder.path + "/dropped") << "old\n";
  folder.let_time_pass();
  folder.write("one\n");
  read_as(folder, "a", "one");
  FileTable table(folder.path);
  const auto other = table.add({*ReadMarks::open(folder.path + "/marks of another"),
                                [](const std::string&) { return false; }});
  REQUIRE(other->marks->add({folder.path + "/given.log", "{}"}, Inode(), Head(), 0));
  folder.let_time_pass();
  std::filesystem::rename(folder.path + "/dropped", folder.path + "/dropped.log");
  for (const std::string name : {"/dropped.log", "/given.log", "/unknown.log"}) {
    std::ofstream(folder.path + name, std::ios::app) << "two\n";
    std::filesystem::rename(folder.path + name, folder.path + name + ".1");
  }
  const std::string pattern = folder.path + "/*.log";
  const auto own =
      table.add_patterns(TargetList({Target(std::vector<Label>{{"__path__", pattern}})}));
  Source source(folder, table, "a");
  source.ask_for_file(folder.log);
  CHECK(source.targets.losses().vanished == 1);
}

TEST_CASE("a renamed component claims a missing log by the patterns that its targets came with") {
  const TestFolder folder;
  folder.write("one\n");
  read_as(folder, "a", "one");
  folder.write("two\n");
  std::filesystem::rename(folder.log, folder.log + ".1");
  FileTable table(folder.path);
  Source source(folder, table, "b");
  source.ask_for_file(folder.log + ".1", folder.log + "*");
  CHECK(source.read_until("two") == "two ");
  CHECK(!source.stored.marks->find_path(folder.log).empty());
}

TEST_CASE("the rest of a deleted file is counted by another component, or by the next run") {
  const TestFolder folder;
  folder.write("one\n");
  FileTable table(folder.path);
  Source heir(folder, table, "b");
  {
    Source former(folder, table, "a");
    former.gate->is_open = false;
    former.ask_for(folder.log);
    REQUIRE(former.work_until([&] { return former.gate->refusals > 0; }));
    folder.write("two\n");
    std::filesystem::remove(folder.log);
    const int refusals = former.gate->refusals;
    REQUIRE(former.work_until([&] { return former.gate->refusals > refusals + 2; }));
  }
  CHECK(heir.targets.losses().bytes == 8);
  FileTable next_table(folder.path);
  Source next_run(folder, next_table, "a");
  next_run.ask_for(folder.log + "*");
  CHECK(next_run.targets.losses().bytes == 8);
}

TEST_CASE("a position of Grafana Alloy counts for another link") {
  const TestFolder folder;
  folder.write("sent\nnew\n");
  const std::string path = folder.log + "-link";
  std::filesystem::create_symlink(folder.log, path);
  std::filesystem::create_directory(folder.path + "/loki.source.file.a");
  std::ofstream(folder.path + "/loki.source.file.a/positions.yml")
      << write_positions({{{path, "{}"}, "5"}});
  CHECK(read_as(folder, "a", "new") == "new ");
}

TEST_CASE("a log that has lost its file before a stop is finished or counted by the next run") {
  for (const int kind : {0, 1, 2, 3, 5}) {
    CAPTURE(kind);
    const bool is_rotated = kind % 2 == 0, is_renamed = kind >= 2;
    const TestFolder folder;
    folder.write("one\n");
    FileTable table(folder.path);
    std::optional<Source> source(std::in_place, folder, table, "a");
    source->gate->is_open = false;
    source->ask_for(folder.log);
    REQUIRE(source->work_until([&] { return source->gate->refusals > 0; }));
    std::filesystem::rename(folder.log, folder.path + (is_rotated ? "/a.log.1" : "/elsewhere"));
    if (kind == 5) std::filesystem::remove(folder.path + "/elsewhere");
    const int refusals = source->gate->refusals;
    REQUIRE(source->work_until([&] { return source->gate->refusals > refusals + 2; }));
    source.emplace(folder, table, is_renamed ? "b" : "a");
    if (is_renamed) source->ask_for(folder.path + "/other");  // Its targets come late.
    source->ask_for(folder.log);
    if (is_rotated) CHECK(source->read_until("one") == "one ");
    CHECK(source->targets.losses().bytes == (is_rotated ? 0 : 4));
  }
}

}  // namespace alloy::file_tail
