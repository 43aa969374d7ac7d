// Tests that lines arrive once while stages hold some back, and while their target is removed.
#include <doctest/doctest.h>

#include "components/shared/line_joiner.h"
#include "components/shared/testing/tail_fixture.h"

namespace alloy::file_tail {
namespace {

// Holds the lines that begin with "open". The destructor fails them, so they stay undelivered.
class OpenLineHolder final : public LogsReceiver {
 public:
  ~OpenLineHolder() override { fail_all(); }
  Result<> receive(const LogBatch& batch) override {
    for (const LogEntry& entry : batch.entries)
      if (entry.line.starts_with("open"))
        hold_line(batch.delivery, {.line = entry.line.substr(2)}, holds);
    if (std::exchange(fails_batch, false)) batch.delivery->fail();
    return {};
  }
  void fail_all() {
    for (const DeliveryPointer& hold : std::exchange(holds, {})) hold->fail();
  }

  std::vector<DeliveryPointer> holds;
  bool fails_batch = false;
};

struct HoldingRun {
  explicit HoldingRun(const TestFolder& folder) : run(folder) {
    run.set_receivers({run.collector, holder});
  }
  Run run;
  std::shared_ptr<OpenLineHolder> holder = std::make_shared<OpenLineHolder>();
};

}  // namespace

TEST_CASE("after a kill, only the lines that were held back are read again") {
  const TestFolder folder;
  folder.write("a\nopen1\nb\nopen2\nopen3\nc\n");
  {
    HoldingRun first(folder);
    first.run.read();
    folder.write("d\n");
    first.run.read();
  }
  SUBCASE("under the same name") {}
  SUBCASE("after a rotation") { std::filesystem::rename(folder.log, folder.log + ".1"); }
  folder.write("e\n");
  CHECK(HoldingRun(folder).run.read() == "open1 open2 open3 e ");
  CHECK(Run(folder).read() == "open1 open2 open3 ");
  CHECK(Run(folder).read().empty());
}

TEST_CASE("only the lines that were held back are read again if the file has an encoding") {
  const TestFolder folder;
  std::string wide = "\xFF\xFE";
  for (const char c : std::string_view("a\r\nopen1\r\n\nb\nopen2\nopen3\nc\n")) wide += {c, '\0'};
  folder.write(wide);
  HoldingRun(folder).run.read();
  CHECK(Run(folder).read() == "open1 open2 open3 ");
  CHECK(Run(folder).read().empty());
}

TEST_CASE("a copy shows the log's names although the truncation follows the delivery at once") {
  const TestFolder folder;
  folder.write("one\n");
  {
    HoldingRun first(folder);
    first.run.read();
    run_steps(folder, {"cp a.log a.log00000"});
    first.run.read();
    folder.write("open\n");
    first.run.read();
    first.holder->holds.clear();
  }
  run_steps(folder, {"echo two > a.log", "cp a.log a.log00001", "echo three > a.log"});
  CHECK(Run(folder).read() == "two three ");
}

TEST_CASE("delivered ranges don't count after a loss of power") {
  const TestFolder folder;
  const std::string path = folder.path + "/read_marks";
  const auto killed = *ReadMarks::open(path, std::nullopt, 1);
  killed->add_delivered(*killed->add(folder.key(), {}, {}, 0), {5, 9});
  const auto same_boot = *ReadMarks::open(path, std::nullopt, 1);
  CHECK(same_boot->delivered(same_boot->find(folder.key()).at(0)) == std::vector<Range>{{5, 9}});
  const auto next_boot = *ReadMarks::open(path, std::nullopt, 2);
  CHECK(next_boot->delivered(next_boot->find(folder.key()).at(0)).empty());
}

TEST_CASE("what has failed is handed on again once") {
  const TestFolder folder;
  folder.write("a\nopen\nb\n");
  HoldingRun holding(folder);
  std::string again = "open ";
  SUBCASE("a held line") {}
  SUBCASE("its batch too") {
    holding.holder->fails_batch = true;
    again = "a open b ";
  }
  CHECK(holding.run.read() == "a open b ");
  holding.holder->fail_all();
  CHECK(holding.run.read() == "a open b " + again);
}

TEST_CASE("after a pause, an open line waits until its reader has looked again") {
  const TestFolder folder;
  folder.write("open\n");
  HoldingRun holding(folder);
  Run& run = holding.run;
  run.read();
  const auto wakes = std::make_shared<int>(0);
  run.environment.wake = [wakes](const auto&) { ++*wakes; };
  LineJoiner<int, int> joiner({.quiet_max = 1s, .age_max = 1s}, nullptr);
  REQUIRE(joiner.append(joiner.open(0),
                        {.text = "open", .origin = {.parts = holding.holder->holds}},
                        run.clock.steady()));
  const auto is_released = [&] {
    joiner.flush({run.clock.steady()}, [&](auto& group) { joiner.take(group); });
    return joiner.size() == 0;
  };
  run.clock.advance(1h);
  CHECK_FALSE(is_released());
  CHECK_FALSE(is_released());
  CHECK(*wakes == 1);
  CHECK((joiner.deadline() > run.clock.steady()));
  SUBCASE("the reader finds nothing") { run.read(); }
  SUBCASE("the reader hangs") { run.clock.advance(5min); }
  CHECK(is_released());
}

TEST_CASE("a log ends with its file or its target, but not with a rotation") {
  const TestFolder folder;
  folder.write("open\n");
  HoldingRun holding(folder);
  holding.run.read();
  std::filesystem::rename(folder.log, folder.log + ".1");
  holding.run.read();
  CHECK(source_state(holding.holder->holds.at(0)) == SourceState::open);
  folder.write("next\n");
  holding.run.read();
  CHECK(source_state(holding.holder->holds.at(0)) == SourceState::open);
  SUBCASE("deleted") { std::filesystem::remove(folder.log); }
  SUBCASE("removed") { holding.run.tail->retire(); }
  holding.run.read();
  CHECK(source_state(holding.holder->holds.at(0)) == SourceState::ended);
}

TEST_CASE("at a stop, a line is left in its file only if that may go on") {
  const TestFolder folder;
  folder.write("open\n");
  HoldingRun holding(folder);
  holding.run.read();
  std::ofstream writer;
  SourceState state = SourceState::paused;
  SUBCASE("without a writer") { state = SourceState::ended; }
  SUBCASE("with a writer") { writer.open(folder.log, std::ios::app); }
  SUBCASE("rotated") {
    std::filesystem::rename(folder.log, folder.log + ".1");
    folder.write("");
    holding.run.read();
  }
  SUBCASE("with unread text") {
    folder.write("more");
    state = SourceState::paused_behind;
  }
  SUBCASE("with refused text") {
    folder.write("more\n");
    holding.run.collector->is_full = true;
    holding.run.read();
    state = SourceState::paused_behind;
  }
  holding.run.tail->announce_pause();
  CHECK(source_state(holding.holder->holds.at(0)) == state);
  // The collector has the line already, so a block would reach it twice.
  CHECK_FALSE(leave_to_next_run(holding.holder->holds, TextEnd::unknown));
  CHECK(leave_to_next_run(holding.holder->holds, TextEnd::missing) ==
        (state != SourceState::ended));
}

TEST_CASE("a removed target finds the lines that were refused in the copy of its file") {
  const TestFolder folder;
  folder.write("one\n");
  Run run(folder);
  run.collector->is_full = true;
  run.read();
  run.tail->retire();
  run.read();
  folder.rotate_by_copy();
  run.collector->is_full = false;
  run.clock.advance(2s);
  run.read();
  run.clock.advance(2s);
  CHECK(run.read() == "one ");
}

TEST_CASE("a target that is removed while it lags reads the rest") {
  const TestFolder folder;
  folder.write("first\n");
  Run run(folder);
  run.read();
  for (int i = 0; i < 30; ++i) folder.write(std::string(99'999, 'x') + "\n");
  SUBCASE("of its file") {}
  SUBCASE("of a rotated file too") { std::filesystem::rename(folder.log, folder.log + ".1"); }
  folder.write("last\n");
  run.tail->retire(*inspect(folder.log));
  folder.write("too late\n");
  ReadBuffers buffers;
  int turns = 0;
  while (!run.tail->work(buffers).is_over) REQUIRE(++turns < 100);
  CHECK(run.tail->counters().lines.load() == 32);
}

TEST_CASE("a very large rest of a removed target is counted") {
  const TestFolder folder;
  folder.write("first\n");
  Run run(folder);
  run.read();
  std::filesystem::resize_file(folder.log, 100'000'006);
  run.tail->retire(*inspect(folder.log));
  ReadBuffers buffers;
  CHECK(run.tail->work(buffers).is_over);
  CHECK(run.tail->counters().lost_bytes.load() == 100'000'000);
}

}  // namespace alloy::file_tail
