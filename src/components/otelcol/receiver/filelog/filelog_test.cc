#include <thread>

#include <fmt/format.h>

#include "base/linux/file_info.h"
#include "base/memory/memory_budget.h"
#include "base/testing/large_test.h"
#include "components/otelcol/receiver/filelog/file_search.h"
#include "components/otelcol/shared/testing/test_receiver.h"

namespace alloy {

extern const ComponentType otelcol_receiver_filelog;

TEST_CASE("the patterns of a filelog receiver share one budget for their braces") {
  otelcol::receiver_filelog::Arguments arguments;
  arguments.include.assign(10'000, "/var/log/{a,b}/*.{log,txt}");
  CHECK(otelcol::receiver_filelog::FileSearch::create(arguments));
  arguments.include.assign(300, "/{a,b}{a,b}{a,b}{a,b}{a,b}{a,b}{a,b}{a,b}{a,b}{a,b}{a,b}{a,b}");
  CHECK_FALSE(otelcol::receiver_filelog::FileSearch::create(arguments));
}

TEST_CASE("otelcol.receiver.filelog reads lines and says where they are from") {
  const otelcol::TestDirectory folder;
  folder.write("a.log", "first\nsecond\n");
  folder.write("b.txt", "nobody asks for this\n");
  otelcol::TestReceiver receiver(otelcol_receiver_filelog, fmt::format(R"(
      include           = ["{}/*.log"]
      start_at          = "beginning"
      include_file_path = true
      output {{ logs = [test] }})",
                                                                       folder.path));
  std::string logs;
  const auto wait_for = [&](std::string_view text) {
    return receiver.harness.wait_until([&] {
      receiver.harness.clock().advance(200ms);
      for (const std::string& batch : receiver.consumer->take()) logs += batch;
      return logs.contains(text);
    });
  };
  REQUIRE(wait_for("second"));
  CHECK(logs.contains(R"("body":{"stringValue":"first"})"));
  CHECK(logs.contains(R"("key":"log.file.name","value":{"stringValue":"a.log"})"));
  CHECK(logs.contains(fmt::format(R"("stringValue":"{}/a.log")", folder.path)));
  folder.write("a.log", "third\n");
  REQUIRE(wait_for("third"));
  folder.write("c.log", "of a new file\n");
  REQUIRE(wait_for("of a new file"));
  CHECK_FALSE(logs.contains("nobody"));
}

TEST_CASE("otelcol.receiver.filelog passes on files that are no text unsplit") {
  const otelcol::TestDirectory folder;
  folder.write("a.log", " \xff\n\r\nb");
  otelcol::TestReceiver receiver(otelcol_receiver_filelog, fmt::format(R"(
      include  = ["{}/*.log"]
      start_at = "beginning"
      encoding = "nop"
      output {{ logs = [test] }})",
                                                                       folder.path));
  std::string logs;
  REQUIRE(receiver.harness.wait_until([&] {
    receiver.harness.clock().advance(200ms);
    for (const std::string& batch : receiver.consumer->take()) logs += batch;
    return !logs.empty();
  }));
  CHECK(logs.contains(R"("body":{"bytesValue":"IP8KDQpi"})"));
}

TEST_CASE("files on a mount that hangs stay followed, and hold up no search") {
  const otelcol::TestDirectory folder;
  const auto path = [&folder](const char* name) { return folder.path + "/" + name; };
  std::filesystem::create_directory(path("far"));
  for (const char* name : {"a.log", "b.log", "far/c.log", "far/d.log"}) folder.write(name, name);
  otelcol::receiver_filelog::Arguments arguments;
  arguments.include = {path("**/*.log")};
  const auto search = otelcol::receiver_filelog::FileSearch::create(arguments);
  REQUIRE(search);
  const std::vector<std::string> followed = {path("a.log"), path("far/c.log")};
  using Paths = std::vector<std::string>;
  // Nobody learns of the other file there until the mount answers.
  CHECK(search->find(followed, file_tail::HangingMounts({path("far")})).value() ==
        Paths{path("a.log"), path("b.log"), path("far/c.log")});
  CHECK(search->find(followed, {}).value().size() == 4);
}

TEST_CASE("logs with the same long banner are two files, and a copy is none") {
  const otelcol::TestDirectory folder;
  const std::string banner = std::string(2000, '*') + "\n";
  folder.write("a.log", banner + "one\nmore\n");
  folder.write("b.log", banner + "two\n");
  folder.write("copy.log", banner + "one\n");
  // However long the machine has paused, the copy must not look like a later run of a job.
  std::filesystem::last_write_time(folder.path + "/copy.log",
                                   std::filesystem::last_write_time(folder.path + "/a.log"));
  otelcol::receiver_filelog::Arguments arguments;
  arguments.include = {folder.path + "/*.log"};
  const auto search = otelcol::receiver_filelog::FileSearch::create(arguments).value();
  std::vector<std::string> paths = search.find({}, {}).value();
  search.remove_doubles(paths, {}, [](const std::string&) { return false; });
  CHECK(paths == std::vector{folder.path + "/a.log", folder.path + "/b.log"});
}

TEST_CASE("a later run of a job with the same text is no copy") {
  const otelcol::TestDirectory folder;
  folder.write("backup-1.log", "backup OK\n");
  folder.write("backup-2.log", "backup OK\n");
  const std::string first = folder.path + "/backup-1.log";
  std::filesystem::last_write_time(first, std::filesystem::last_write_time(first) - 1h);
  otelcol::receiver_filelog::Arguments arguments;
  arguments.include = {folder.path + "/*.log"};
  const auto search = otelcol::receiver_filelog::FileSearch::create(arguments).value();
  std::vector<std::string> paths = search.find({}, {}).value();
  search.remove_doubles(paths, {}, [](const std::string&) { return false; });
  CHECK(paths.size() == 2);
}

TEST_CASE("a log that has only its banner is no copy of its rotated file") {
  const otelcol::TestDirectory folder;
  const std::string banner = std::string(2000, '*') + "\n";
  folder.write("a-20240131.log", banner + "one\n");
  folder.write("a.log", banner);
  otelcol::receiver_filelog::Arguments arguments;
  arguments.include = {folder.path + "/*.log"};
  const auto search = otelcol::receiver_filelog::FileSearch::create(arguments).value();
  std::vector<std::string> paths = search.find({}, {}).value();
  search.remove_doubles(paths, {}, [](const std::string&) { return false; });
  CHECK(paths.size() == 2);
}

TEST_CASE(
    "otelcol.receiver.filelog closes a file that has become old, and reads on when it grows") {
  const otelcol::TestDirectory folder;
  folder.write("a.log", "first\n");
  otelcol::TestReceiver receiver(otelcol_receiver_filelog, fmt::format(R"(
      include            = ["{}/*.log"]
      start_at           = "beginning"
      exclude_older_than = "1h"
      output {{ logs = [test] }})",
                                                                       folder.path));
  std::string logs;
  const auto wait_for = [&](std::string_view text, double open_files) {
    return receiver.harness.wait_until([&] {
      receiver.harness.clock().advance(200ms);
      for (const std::string& batch : receiver.consumer->take()) logs += batch;
      return logs.contains(text) &&
             receiver.harness.metric("otelcol_fileconsumer_open_files") == open_files;
    });
  };
  REQUIRE(wait_for("first", 1));
  std::filesystem::last_write_time(folder.path + "/a.log", std::chrono::file_clock::now() - 2h);
  REQUIRE(wait_for("first", 0));
  folder.write("a.log", "second\n");
  REQUIRE(wait_for("second", 1));
  CHECK(logs.find("first") == logs.rfind("first"));
}

TEST_CASE("only the first lines of a file are its header") {
  const otelcol::TestDirectory folder;
  folder.write("a.log", "#level=high\none\n#two=2\nthree\n");
  constexpr std::string_view header = R"_(
      start_at = "beginning"
      header {
        pattern            = "^#"
        metadata_operators = [{type = "regex_parser", regex = "#(?P<key>.*)=(?P<value>.*)"}]
      }
      output { logs = [test] })_";
  otelcol::TestReceiver receiver(otelcol_receiver_filelog,
                                 fmt::format("include = [\"{}/*\"]{}", folder.path, header));
  std::string logs;
  REQUIRE(receiver.harness.wait_until([&] {
    receiver.harness.clock().advance(200ms);
    for (const std::string& batch : receiver.consumer->take()) logs += batch;
    return logs.contains("three");
  }));
  CHECK_FALSE(logs.contains("#level"));
  CHECK(logs.contains(R"("body":{"stringValue":"#two=2"})"));
  size_t levels = 0;
  for (size_t at = 0; (at = logs.find(R"({"stringValue":"level"})", at)) != std::string::npos; ++at)
    ++levels;
  CHECK(levels == 3);
}

TEST_CASE("otelcol.receiver.filelog doesn't read a file again when it has been compressed" *
          large_test()) {
  for (const int count : {3, 300}) {
    for (const char* archive : {"a-1.log.gz", "a.log.1.gz", "other.gz"}) {
      CAPTURE(count);
      CAPTURE(std::string(archive));
      const otelcol::TestDirectory folder;
      for (int i = 0; i < count; ++i) folder.write("a.log", fmt::format("line-{}\n", i));
      otelcol::TestReceiver receiver(otelcol_receiver_filelog,
                                     fmt::format(R"(
          include     = ["{}/*.log", "{}/*.gz"]
          start_at    = "beginning"
          compression = "auto"
          output {{ logs = [test] }})",
                                                 folder.path, folder.path));
      std::string logs;
      const auto wait_for = [&](const std::function<bool()>& is_done) {
        REQUIRE(receiver.harness.wait_until([&] {
          receiver.harness.clock().advance(200ms);
          for (const std::string& batch : receiver.consumer->take()) logs += batch;
          return is_done();
        }));
      };
      wait_for([&] { return logs.contains("line-0"); });
      // The second member of the archive shows when the archive has been read.
      const std::string more = count > 3 ? "echo last | gzip >> x" : "true";
      REQUIRE(
          std::system(
              fmt::format("cd {} && echo late >> a.log && gzip -c a.log > x && {} && mv x {} && "
                          "rm a.log && echo new > a.log",
                          folder.path, more, archive)
                  .c_str()) == 0);
      wait_for(
          [&] { return logs.contains("\"new\"") && (count == 3 || logs.contains("\"last\"")); });
      const SteadyTime then = receiver.harness.clock().steady() + 1min;
      wait_for([&] { return receiver.harness.clock().steady() > then; });
      for (const char* line : {"\"line-0\"", "\"late\"", "\"new\""}) {
        CHECK(logs.contains(line));
        CHECK(logs.find(line) == logs.rfind(line));
      }
    }
  }
}

TEST_CASE("otelcol.receiver.filelog deletes files once all of them has been taken") {
  const otelcol::TestDirectory folder;
  folder.write("a.log", "plain\n");
  folder.write("b.log", "packed\n");
  REQUIRE(std::system(("gzip " + folder.path + "/b.log").c_str()) == 0);
  otelcol::TestReceiver receiver(otelcol_receiver_filelog, fmt::format(R"(
      include           = ["{}/*"]
      start_at          = "beginning"
      compression       = "auto"
      delete_after_read = true
      output {{ logs = [test] }})",
                                                                       folder.path));
  std::string logs;
  CHECK(receiver.harness.wait_until([&] {
    receiver.harness.clock().advance(200ms);
    return std::filesystem::is_empty(folder.path);
  }));
  for (const std::string& batch : receiver.consumer->take()) logs += batch;
  CHECK(logs.contains("plain"));
  CHECK(logs.contains("packed"));
}

TEST_CASE("a reload while nobody takes records loses none that waited for their end") {
  const otelcol::TestDirectory folder;
  const std::string arguments = fmt::format(R"(
      include            = ["{}/*"]
      start_at           = "beginning"
      force_flush_period = "0s"
      multiline {{ line_start_pattern = "^#" }}
      output {{ logs = [test] }})",
                                            folder.path);
  otelcol::TestReceiver receiver(otelcol_receiver_filelog, arguments);
  receiver.consumer->set_full(true);
  folder.write("a.log", "# first\nmore\n# second\nand more\n");
  REQUIRE(receiver.harness.wait_until([&] {
    receiver.harness.clock().advance(200ms);
    return receiver.harness.metric("otelcol_receiver_refused_log_records_total") > 0;
  }));
  REQUIRE(receiver.harness.update(arguments + "\nattributes = {\"a\" = \"b\"}"));
  receiver.consumer->set_full(false);
  std::string logs;
  CHECK(receiver.harness.wait_until([&] {
    receiver.harness.clock().advance(200ms);
    for (const std::string& batch : receiver.consumer->take()) logs += batch;
    return logs.contains("first") && logs.contains("second");
  }));
}

TEST_CASE("a record of very many lines takes no longer than others of its size") {
  const otelcol::TestDirectory folder;
  std::string text = "# first\n";
  for (int i = 0; i < 300'000; ++i) text += "x\n";
  folder.write("a.log", text + "# second\n# third\n");
  otelcol::TestReceiver receiver(otelcol_receiver_filelog, fmt::format(R"(
      include            = ["{}/*"]
      start_at           = "beginning"
      force_flush_period = "0s"
      multiline {{ line_start_pattern = "^#" }}
      output {{ logs = [test] }})",
                                                                       folder.path));
  std::string logs;
  CHECK(receiver.harness.wait_until([&] {
    receiver.harness.clock().advance(200ms);
    for (const std::string& batch : receiver.consumer->take()) logs += batch;
    return logs.contains("# second");
  }));
  CHECK(logs.contains("# first\\nx\\nx"));
}

TEST_CASE("files that are gone for long are forgotten") {
  const otelcol::TestDirectory folder;
  folder.write("a.log", "one\n");
  otelcol::TestReceiver receiver(otelcol_receiver_filelog, fmt::format(R"(
      include                    = ["{}/*"]
      start_at                   = "beginning"
      include_file_record_number = true
      output {{ logs = [test] }})",
                                                                       folder.path));
  std::string logs;
  const auto wait_for = [&](std::string_view text) {
    return receiver.harness.wait_until([&] {
      receiver.harness.clock().advance(200ms);
      for (const std::string& batch : receiver.consumer->take()) logs += batch;
      return logs.contains(text);
    });
  };
  REQUIRE(wait_for("one"));
  std::filesystem::remove(folder.path + "/a.log");
  REQUIRE(receiver.harness.wait_until([&] {
    receiver.harness.clock().advance(10s);
    return receiver.harness.metric("otelcol_fileconsumer_open_files") == 0;
  }));
  receiver.harness.clock().advance(15min);
  // Once the second one is found, the search that found the first one has ended.
  for (const char* other : {"b", "c"}) {
    folder.write(other, other + std::string("-line\n"));
    REQUIRE(wait_for(other + std::string("-line")));
  }
  logs.clear();
  folder.write("a.log", "two\n");
  REQUIRE(wait_for("two"));
  CHECK(logs.contains(R"("intValue":"1")"));
}

TEST_CASE("what is written to new files between two runs is read whole") {
  const otelcol::TestDirectory folder;
  const otelcol::TestDirectory storage;
  folder.write("a.log", "before the first run\n");
  for (const std::string name : {"quiet.log", "quieter.log"}) {
    folder.write(name, name + " long before\n");
    std::filesystem::last_write_time(folder.path + "/" + name, std::chrono::file_clock::now() - 2h);
  }
  // Reads files, which `write` may change, until there is such a text.
  const auto read_until = [&](std::string_view text, const std::function<void()>& write) {
    SeriesStore series;
    const auto consumer = std::make_shared<otelcol::TestConsumer>();
    ComponentHarness harness(otelcol_receiver_filelog);
    harness.services().add(series);
    use_as_output(harness.variables(), consumer);
    harness.variables().set("storage",
                            encapsulate<otelcol::StorageHandler>(
                                std::make_shared<otelcol::StorageHandler>(storage.path)));
    REQUIRE(
        harness.update(fmt::format("include = [\"{}/*\"]\nstart_at = \"end\"\nstorage = storage\n"
                                   "exclude_older_than = \"1h\"\noutput {{ logs = [test] }}",
                                   folder.path)));
    harness.start();
    std::string logs;
    CHECK(harness.wait_until([&] {
      write();
      harness.clock().advance(200ms);
      for (const std::string& batch : consumer->take()) logs += batch;
      return logs.contains(text);
    }));
    harness.stop();
    return logs;
  };
  const std::string first = read_until("during it", [&] { folder.write("a.log", "during it\n"); });
  CHECK_FALSE(first.contains("before"));
  // The clock of files lags behind the one that has dated the first run.
  const int64_t stopped_ns = std::chrono::system_clock::now().time_since_epoch() / 1ns;
  while (file_time_now() <= stopped_ns) std::this_thread::yield();
  folder.write("b.log", "between them\n");
  // Grafana Alloy has a file of this name, and earlier releases had their folder there.
  const std::filesystem::path own = *std::filesystem::directory_iterator(storage.path);
  const std::filesystem::path originals = own.parent_path() / own.stem();
  SUBCASE("beside the file of Grafana Alloy") { std::ofstream(originals) << "bbolt"; }
  SUBCASE("with the folder of an earlier release") { std::filesystem::rename(own, originals); }
  CHECK_FALSE(read_until("between them", [] {}).contains("before"));
  CHECK(!std::filesystem::is_directory(originals));
  folder.write("quiet.log", "woken\n");
  CHECK_FALSE(read_until("woken", [] {}).contains("before"));
  std::ofstream(folder.path + "/quieter.log") << "rewritten\nwith more text than it had\n";
  read_until("rewritten", [] {});
}

TEST_CASE("records that are refused for good don't hold up their file") {
  struct Picky final : otelcol::Consumer {
    Result<> receive(const otlp::Batch& batch) override {
      if (batch.encoded.contains("bad")) return fail("never", ErrorKind::invalid);
      has_got_more = true;
      return {};
    }
    std::atomic<bool> has_got_more = false;
  };
  const otelcol::TestDirectory folder;
  folder.write("a.log", "bad\n");
  SeriesStore series;
  const auto picky = std::make_shared<Picky>();
  ComponentHarness harness(otelcol_receiver_filelog);
  harness.services().add(series);
  harness.variables().set("picky", encapsulate<otelcol::Consumer>(picky));
  REQUIRE(harness.update(fmt::format(
      "include = [\"{}/*\"]\nstart_at = \"beginning\"\noutput {{ logs = [picky] }}", folder.path)));
  harness.start();
  REQUIRE(harness.wait_until([&] {
    harness.clock().advance(200ms);
    return harness.metric("otelcol_receiver_dropped_log_records_total") == 1;
  }));
  folder.write("a.log", "good\n");
  CHECK(harness.wait_until([&] {
    harness.clock().advance(200ms);
    return picky->has_got_more.load();
  }));
}

TEST_CASE("otelcol.receiver.filelog refuses arguments that can't be") {
  const otelcol::TestDirectory folder;
  otelcol::TestReceiver receiver(
      otelcol_receiver_filelog,
      fmt::format("include = [\"{}/*\"]\noutput {{ logs = [test] }}", folder.path));
  const auto refusal = [&](const std::string& more) {
    const auto updated = receiver.harness.update(
        fmt::format("include = [\"{}/*\"]\noutput {{ logs = [test] }}\n{}", folder.path, more));
    return updated ? std::string() : std::string(updated.error().message());
  };
  CHECK(refusal("start_at = \"middle\"").contains("invalid start_at location 'middle'"));
  CHECK(refusal("delete_after_read = true\nstart_at = \"end\"").contains("delete_after_read"));
  CHECK(refusal("encoding = \"klingon\"").contains("klingon"));
}

TEST_CASE("otelcol.receiver.filelog holds no more than a limit of open records of all its files") {
  const otelcol::TestDirectory folder;
  for (int i = 0; i < 5; ++i)
    folder.write(fmt::format("{}.log", i), fmt::format("#{}\n{:x>850000}\n", i, ""));
  MemoryBudget memory(100 << 20, real_clock(), [] { return uint64_t{90} << 20; });
  SeriesStore series;
  ComponentHarness harness(otelcol_receiver_filelog);
  const auto consumer = std::make_shared<otelcol::TestConsumer>();
  harness.services().add(series);
  harness.services().add(memory);
  use_as_output(harness.variables(), consumer);
  REQUIRE(harness.update(fmt::format(R"(
      include            = ["{}/*.log"]
      start_at           = "beginning"
      force_flush_period = "0s"
      multiline {{ line_start_pattern = "^#" }}
      output {{ logs = [test] }})",
                                     folder.path)));
  harness.start();
  CHECK(harness.wait_until([&] {
    harness.clock().advance(200ms);
    return !consumer->take().empty();
  }));
}

}  // namespace alloy
