// Tests which of the files beside a log are rotated from it, and which of them are read.
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <thread>

#include <doctest/doctest.h>

#include "components/shared/file_tail/start_position.h"
#include "components/shared/testing/tail_fixture.h"

namespace alloy::file_tail {
namespace {

void append_to(const std::string& path, std::string_view text) {
  std::ofstream(path, std::ios::app) << text;
}

// Does what the kubelet does: it compresses a rotated file at the next rotation, into a new file.
void rotate_as_kubelet(const TestFolder& folder, const std::string& log, int number) {
  folder.let_time_pass();
  const std::string older = fmt::format("{}.20261227-00000{}", log, number - 1);
  if (std::filesystem::exists(older))
    REQUIRE(std::system(fmt::format("gzip < {0} > {0}.gz && rm {0}", older).c_str()) == 0);
  std::filesystem::rename(log, fmt::format("{}.20261227-00000{}", log, number));
  append_to(log, "");
}

void restart_with(Run& run, const TestFolder& folder, TailSettings settings) {
  run.tail = std::make_shared<Tail>(run.environment, folder.key(),
                                    run.store.intern(LabelBuilder().labels()),
                                    std::make_shared<const TailSettings>(std::move(settings)));
  run.tail->load();
  run.tail->open();
}

}  // namespace

TEST_CASE("a rotation sends no log of a neighbour") {
  for (const char* name : {"a-5433.log", "a-2.log", "a.2.log", "a.log.8443", "a-10.0.0.1.log"}) {
    for (const bool is_running : {true, false}) {
      CAPTURE(name);
      CAPTURE(is_running);
      const TestFolder folder;
      folder.write("start\n");
      std::optional<Run> run(folder);
      run->read();
      if (!is_running) run.reset();
      folder.let_time_pass();
      std::ofstream neighbour(folder.path + "/" + name);
      neighbour << "start\nforeign\n" << std::flush;
      folder.let_time_pass();
      SUBCASE("by renaming") { std::filesystem::rename(folder.log, folder.log + ".1"); }
      SUBCASE("by renaming to a name like the neighbour's") {
        std::filesystem::rename(folder.log, folder.path + "/a-1.log");
      }
      SUBCASE("by copying") { folder.rotate_by_copy(); }
      SUBCASE("by truncating") { folder.write("", std::ios::trunc); }
      SUBCASE("by deleting") { std::filesystem::remove(folder.log); }
      folder.write("two\n");
      if (!is_running) run.emplace(folder);
      run->read();
      neighbour << "foreign\n" << std::flush;
      CHECK(run->read() == (is_running ? "start two " : "two "));
    }
  }
}

TEST_CASE("a rotation sends no excluded file, and no archive of a neighbour") {
  const TestFolder folder;
  folder.write("one\n");
  Run run(folder);
  run.read();
  run.tail->set_settings(std::make_shared<const TailSettings>(
      TailSettings{.excluded = {*Glob::parse(folder.path + "/*.log.[23]*"),
                                *Glob::parse(folder.path + "/**")}}));
  folder.let_time_pass();
  std::filesystem::rename(folder.log, folder.log + ".4");
  for (const char* name : {"a.log.3", "a.log.2", "a-5433.log"})
    append_to(folder.path + "/" + name, "foreign\n");
  append_to(folder.log + ".1", "two\n");
  REQUIRE(std::system(fmt::format("cd {} && gzip a.log.3 a-5433.log", folder.path).c_str()) == 0);
  folder.let_time_pass();
  folder.write("three\n");
  CHECK(run.read() == "one two three ");
}

TEST_CASE("a file that was rotated before the first look stays left out when it is compressed") {
  const TestFolder folder;
  folder.write(many("a"));
  rotate_as_kubelet(folder, folder.log, 1);
  folder.write(many("b"));
  folder.let_time_pass();
  std::string expected = "[b] ";
  SUBCASE("without a position") {}
  SUBCASE("with a position of Grafana Alloy") {
    std::ofstream(folder.path + "/positions.yml")
        << write_positions({{folder.key(), std::to_string(many("b").size())}});
    expected.clear();
  }
  std::optional<Run> run(folder);
  CHECK(brief(run->read()) == expected);
  folder.write(many("c"));
  rotate_as_kubelet(folder, folder.log, 2);
  folder.write(many("d"));
  CHECK(brief(run->read()) == expected + "[c] [d] ");
}

TEST_CASE("an old file that was compressed after another program's last save stays left out") {
  const TestFolder folder;
  folder.write(many("a"));
  rotate_as_kubelet(folder, folder.log, 1);
  folder.write("sent\n");
  folder.let_time_pass();
  const std::string positions = folder.path + "/positions.yml";
  std::ofstream(positions) << write_positions({{folder.key(), "5"}});
  (*ReadMarks::open(folder.path + "/read_marks"))
      ->note_positions_time(inspect(positions)->modified_ns);
  folder.let_time_pass();
  folder.write("one\n");
  rotate_as_kubelet(folder, folder.log, 2);
  std::filesystem::remove(folder.log);
  Run run(folder);
  run.read();
  folder.let_time_pass();
  folder.write("two\n");
  CHECK(brief(run.read()) == "one two ");
}

TEST_CASE("a neighbour neither gets another program's position nor hides the file that has it") {
  const TestFolder folder;
  folder.write("sent\n");
  folder.let_time_pass();
  const std::string neighbour = folder.path + "/a-2.json";
  append_to(neighbour, "ours\nnot\n");
  folder.let_time_pass();
  const std::string positions = folder.path + "/positions.yml";
  std::ofstream(positions) << write_positions({{folder.key(), "5"}});
  (*ReadMarks::open(folder.path + "/read_marks"))
      ->note_positions_time(inspect(positions)->modified_ns);
  folder.let_time_pass();
  append_to(neighbour, "either\n");
  folder.write("one\n");
  std::filesystem::rename(folder.log, folder.log + ".1");
  folder.let_time_pass();
  folder.write("two\n");
  SUBCASE("the file is there") { CHECK(Run(folder).read() == "one two "); }
  SUBCASE("the file is gone") {
    std::filesystem::remove(folder.log + ".1");
    CHECK_FALSE(Run(folder).read().contains("either"));
  }
}

TEST_CASE("a file that a log has left out is read by a target of its own") {
  const TestFolder folder;
  append_to(folder.log + ".1", "old\n");
  folder.write("new\n");
  folder.let_time_pass();
  Run run(folder);
  CHECK(run.read() == "new ");
  CHECK(run.read_with(*run.make_tail(PositionKey{folder.log + ".1", "{}"})) == "new old ");
}

TEST_CASE("rotated files are found behind a link") {
  const TestFolder folder;
  const std::string log = folder.path + "/pods/c/0.log";
  std::filesystem::create_directories(folder_of(log));
  std::filesystem::create_symlink("pods/c/0.log", folder.log);
  append_to(log, many("a"));
  CHECK(brief(Run(folder).read()) == "[a] ");
  append_to(log, many("b"));
  rotate_as_kubelet(folder, log, 1);
  append_to(log, many("c"));
  rotate_as_kubelet(folder, log, 2);
  append_to(log, many("d"));
  CHECK(brief(Run(folder).read()) == "[b] [c] [d] ");
  CHECK(Run(folder).read().empty());
}

TEST_CASE("a log that has appeared since the first run is read whole, with its rotated files") {
  const TestFolder folder;
  std::optional<Run> run(folder);
  folder.let_time_pass();
  for (const int number : {1, 2}) {
    folder.write(many(std::to_string(number)));
    rotate_as_kubelet(folder, folder.log, number);
  }
  folder.write(many("3"));
  SUBCASE("after a restart") { run.emplace(folder); }
  SUBCASE("though old files are begun at their end") {
    restart_with(*run, folder, {.tail_from_end = true});
  }
  CHECK(brief(run->read()) == "[1] [2] [3] ");
  run.reset();
  CHECK(Run(folder).read().empty());
}

TEST_CASE("a target that has left goes on where it was when it comes back") {
  const TestFolder folder;
  folder.write("one\n");
  std::optional<Run> run(folder);
  run->read();
  run->tail->retire();
  ReadBuffers buffers;
  REQUIRE(run->tail->work(buffers).is_over);
  folder.write("two\n");
  SUBCASE("in the same run") {
    run->tail = run->make_tail(folder);
    CHECK(run->read() == "one two ");
  }
  SUBCASE("after a rotation") {
    std::filesystem::rename(folder.log, folder.log + ".1");
    folder.write("three\n");
    run->tail = run->make_tail(folder);
    CHECK(run->read() == "one two three ");
  }
  SUBCASE("in the next run") {
    REQUIRE(run->positions->save());
    run.reset();
    CHECK(Run(folder).read() == "two ");
  }
}

TEST_CASE("a log that a search has only missed goes on when it is found") {
  const TestFolder folder;
  folder.write("one\n");
  Run run(folder);
  run.read();
  run.tail->linger();
  CHECK(run.tail->revive());
  folder.write("two\n");
  CHECK(run.read() == "one two ");
}

TEST_CASE("a rotation sends nothing that the table of files knows as another log") {
  enum class Known : unsigned char { by_path, by_content, in_same_component };
  for (const Known known : {Known::by_path, Known::by_content, Known::in_same_component}) {
    for (const std::string name : {"a-2.log", "a-2026-12-27.log"}) {
      for (const char* change : {"gzip", "chmod 600"}) {
        CAPTURE(fmt::format("{} {} {}", static_cast<int>(known), change, name));
        const TestFolder folder;
        const TestFolder elsewhere;
        const std::string neighbour = folder.path + "/" + name;
        folder.write("one\n");
        FileTable table;
        Run run(folder);
        Run other(elsewhere);
        run.environment.table = &table;
        run.read();
        Run& reader = known == Known::in_same_component ? run : other;
        const auto section =
            table.add({reader.environment.read.marks, [&](const std::string& path) {
                         return known == Known::by_path && path == neighbour;
                       }});
        folder.let_time_pass();
        append_to(neighbour, "foreign\n");
        if (known != Known::by_path)
          reader.read_with(*reader.make_tail(PositionKey{neighbour, "{b}"}));
        run.collector->lines.clear();
        folder.let_time_pass();
        REQUIRE(std::system(fmt::format("{} {}", change, neighbour).c_str()) == 0);
        std::filesystem::remove(folder.log);
        folder.write("two\n");
        CHECK(run.read() == "two ");
      }
    }
  }
}

TEST_CASE("a log keeps its past although another component asks for it too") {
  for (const std::string name : {"a.log.N", "a-N.log"}) {
    CAPTURE(name);
    const TestFolder folder;
    const TestFolder elsewhere;
    folder.write("one\n");
    FileTable table;
    Run run(folder);
    run.environment.table = &table;
    run.read();
    const auto section =
        table.add({*ReadMarks::open(elsewhere.path + "/read_marks"), [&](const std::string& path) {
                     return name == "a-N.log" || path != folder.log;
                   }});
    for (const std::string number : {"1", "2"}) {
      folder.let_time_pass();
      std::filesystem::rename(
          folder.log, folder.path + "/" + std::string(name).replace(name.find('N'), 1, number));
      folder.write(number + "\n");
    }
    CHECK(run.read() == "one 1 2 ");
  }
}

TEST_CASE("the files that runit has rotated during a stop are read") {
  TestFolder folder;
  folder.log = folder.path + "/current";
  folder.write("first\n");
  Run(folder).read();
  for (const std::string time : {"1a", "b2", "cc"}) {
    folder.let_time_pass();
    folder.write(time + "\n");
    std::filesystem::rename(folder.log, folder.path + "/@40000000659f1e2a0b3c4d" + time + ".s");
  }
  folder.write("last\n");
  CHECK(Run(folder).read() == "1a b2 cc last ");
}

TEST_CASE("archives that pass a target's path are no lines after a restart either") {
  const TestFolder folder;
  for (const std::string date : {"20240101", "20240102", "20240103"}) {
    folder.let_time_pass();
    folder.write("\x1f\x8b\x08" + date + "\n");
    const Run killed_before_reading(folder);
    std::filesystem::rename(folder.log, folder.log + "-" + date);
  }
  folder.write("text\n");
  CHECK(Run(folder).read() == "text ");
}

TEST_CASE("another program's position in a compressed file may be in lines or in bytes") {
  for (const auto& [position, rest] : std::map<std::string, std::string>{
           {"1", "two three four five "},
           {"2", "two three four five "},
           {"3", "four five "},
           {"5", ""},
           {"6", "three four five "},
           {"21", ""},
       }) {
    CAPTURE(position);
    const TestFolder folder;
    const TestFolder storage;
    Run run(storage);
    run.positions->put(folder.key(), position);
    REQUIRE(std::system(fmt::format(R"(printf '1\ntwo\nthree\nfour\nfive' | gzip > {})", folder.log)
                            .c_str()) == 0);
    restart_with(run, folder, {.read = {.encoding = "", .compression = Compression::gz}});
    CHECK(run.read() == rest);
  }
}

TEST_CASE("a compressed tar gives the lines of its files, and nothing of its headers") {
  for (const char* format : {"gnu", "pax"}) {
    const TestFolder folder;
    const std::string long_name(150, 'n');
    const std::string wide(200 * 512 - 2, 'w');
    append_to(folder.path + "/b", many("b") + "unended");
    append_to(folder.path + "/c", wide + "\n");
    append_to(folder.path + "/" + long_name, "last");
    Run run(folder);
    REQUIRE(std::system(fmt::format("cd {} && tar --format={} -czf a.log b c {}", folder.path,
                                    format, long_name)
                            .c_str()) == 0);
    restart_with(run, folder, {.read = {.encoding = "", .compression = Compression::gz}});
    CHECK(brief(run.read()) == "[b] unended " + wide + " last ");
  }
}

TEST_CASE("an error of the disk doesn't turn a position in lines into one in bytes") {
  const TestFolder folder;
  Run run(folder);
  run.positions->put(folder.key(), "3");
  Turn turn{.environment = run.environment,
            .tail = *run.tail,
            .state = *run.tail,
            .key = folder.key(),
            .settings = std::make_shared<const TailSettings>(
                TailSettings{.read = {.encoding = "", .compression = Compression::gz}})};
  // A folder can be opened, but not read.
  CHECK_FALSE(find_start_position(turn, {folder.log, *open_file(folder.path), {}}).has_value());
  CHECK(turn.is_hindered);
}

TEST_CASE("a log without a copy isn't polled while its receiver holds its lines") {
  class Holder final : public LogsReceiver {
   public:
    Result<> receive(const LogBatch& batch) override {
      held = batch.delivery;
      return {};
    }
    DeliveryPointer held;
  };
  const TestFolder folder;
  folder.write("one\n");
  Run run(folder);
  run.set_receivers({std::make_shared<Holder>()});
  const TailSettings polled{.poll_min = 1s, .poll_max = 1s};
  run.tail->set_settings(std::make_shared<const TailSettings>(polled));
  run.read();
  ReadBuffers buffers;
  CHECK((run.tail->work(buffers).after >= 1s));
}

TEST_CASE("an archive that is packed again goes on behind the text that was read") {
  const TailSettings packed{.read = {.encoding = "", .compression = Compression::gz}};
  for (const char* step : {"cp a.log x; mv x a.log", "gzip -1 < text > x; mv x a.log",
                           "rm a.log; gzip -1 < text > a.log", "gzip -1 < text > a.log"}) {
    for (const bool is_running : {true, false}) {
      CAPTURE(fmt::format("{}, {}", step, is_running));
      const TestFolder folder;
      const TestFolder storage;
      const auto run_step = [&](std::string_view command) {
        folder.let_time_pass();
        REQUIRE(std::system(fmt::format("cd {} && {}", folder.path, command).c_str()) == 0);
      };
      append_to(folder.path + "/text", many("a"));
      run_step("gzip -9 < text > a.log");
      std::optional<Run> run(storage);
      restart_with(*run, folder, packed);
      CHECK(brief(run->read()) == "[a] ");
      run->collector->lines.clear();
      for (const char* change : {step, "echo more >> text; gzip < text > x; mv x a.log"}) {
        run_step(change);
        if (!is_running) restart_with(run.emplace(storage), folder, packed);
        run->clock.advance(3s);
        run->read();
        run->clock.advance(3s);
        CHECK(run->read() == (change == step ? "" : "more "));
      }
    }
  }
}

TEST_CASE("a file that is moved far away while it might still become a copy is read") {
  const TestFolder folder;
  const TestFolder elsewhere;
  folder.write(many("a"));
  Run run(folder);
  run.read();
  for (const std::string name : {"b", "c"}) {
    std::filesystem::rename(folder.log, elsewhere.path + "/" + name);
    folder.write("");
    run.read();
    folder.write(many(name));
  }
  CHECK(brief(run.read()) == "[a] [b] [c] ");
}

TEST_CASE("a rotation into dated folders goes on in the next one, but not in another host's") {
  const TestFolder folder;
  folder.write("one\n");
  Run(folder).read();
  run_steps(folder, {"mkdir 2024-11 2024-12 host; mv a.log 2024-11/a-2024-11-30-1.log",
                     "echo two > a.log; echo foreign > host/a-2024-12-01-1.log",
                     "mv a.log 2024-12/a-2024-12-01-1.log; gzip */*.log", "echo three > a.log"});
  CHECK(Run(folder).read() == "two three ");
}

}  // namespace alloy::file_tail
