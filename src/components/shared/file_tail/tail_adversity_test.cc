// Tests adverse cases: files that only look like the same file, and files that can't be read or
// opened for a while.
#include <fcntl.h>
#include <sys/fsuid.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <doctest/doctest.h>

#include "base/system/is_sanitized.h"
#include "base/testing/large_test.h"
#include "components/shared/testing/tail_fixture.h"

namespace alloy::file_tail {
namespace {

// The banner is longer than the hashed beginning of a file.
const std::string banner = std::string(1500, '=') + "\n";

// The descriptor under which the log is being read.
int find_descriptor(const TestFolder& folder) {
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
    std::error_code ignored;
    if (std::filesystem::read_symlink(entry.path(), ignored) == folder.log)
      return std::stoi(entry.path().filename().string());
  }
  return -1;
}

// Keeps the process from opening more file descriptors, as long as it lives.
class NoDescriptors {
 public:
  NoDescriptors() {
    REQUIRE(::getrlimit(RLIMIT_NOFILE, &before_) == 0);
    const Descriptor next(::open("/dev/null", O_RDONLY | O_CLOEXEC));
    const rlimit few = {static_cast<rlim_t>(next.get()), before_.rlim_max};
    REQUIRE(::setrlimit(RLIMIT_NOFILE, &few) == 0);
  }
  ~NoDescriptors() { ::setrlimit(RLIMIT_NOFILE, &before_); }

 private:
  rlimit before_ = {};
};

// Changes the mark so that the file seems to be another one than the one that was read.
void make_reborn(const TestFolder& folder) {
  const auto marks = *ReadMarks::open(folder.path + "/read_marks");
  auto mark = marks->find(folder.key()).back();
  CHECK(mark.born_ns() == inspect(folder.log)->born_ns);
  mark.set_born_ns(mark.born_ns() - 1);
}

}  // namespace

TEST_CASE("rotated files are found in an olddir that is a link") {
  namespace fs = std::filesystem;
  const TestFolder folder;
  const TestFolder elsewhere;
  fs::create_symlink(elsewhere.path, folder.path + "/old");
  folder.write("one\n");
  CHECK(Run(folder).read() == "one ");
  folder.write("two\n");
  for (const char* day : {"1", "2"}) {
    folder.let_time_pass();
    fs::rename(folder.log, folder.path + "/old/a.log-2024010" + day);
    folder.write(std::string(day) + "\n");
  }
  CHECK(Run(folder).read() == "two 1 2 ");
}

TEST_CASE("a rotated file of another user is watched while the next log is empty") {
  namespace fs = std::filesystem;
  const TestFolder folder;
  fs::permissions(folder.path, fs::perms::all);
  folder.write("one\n");
  Run run(folder);
  CHECK(run.read() == "one ");
  std::ofstream writer(folder.log, std::ios::app);
  fs::rename(folder.log, folder.log + ".1");
  folder.write("");
  // Root can tell whether any file has a writer.
  const uid_t user = ::geteuid();
  std::ignore = ::seteuid(65534);
  for (int minute = 0; minute < 4; ++minute) {
    run.read();
    run.clock.advance(1min);
  }
  REQUIRE(::seteuid(user) == 0);
  writer << "two\n" << std::flush;
  CHECK(run.read() == "one two ");
}

TEST_CASE("files that a link into another folder has passed unseen are counted") {
  namespace fs = std::filesystem;
  const TestFolder folder;
  const TestFolder elsewhere;
  const auto turn_to = [&](std::string_view number) {
    folder.let_time_pass();
    fs::remove(folder.log);
    fs::create_symlink(fmt::format("{}/run-{}.log", elsewhere.path, number), folder.log);
    folder.write(fmt::format("{}\n", number));
  };
  turn_to("101");
  CHECK(Run(folder).read() == "101 ");
  turn_to("102");
  turn_to("103");
  Run run(folder);
  CHECK(run.read() == "103 ");
  CHECK(run.tail->counters().lost_bytes == 4);
}

TEST_CASE("a rotated file that can't be opened is counted, and read once it can") {
  namespace fs = std::filesystem;
  const TestFolder folder;
  fs::permissions(folder.path, fs::perms::all);
  std::ofstream(folder.log + ".1").close();
  folder.write("one\n");
  Run run(folder);
  CHECK(run.read() == "one ");
  for (const char* line : {"two\n", "three\n"}) {
    folder.let_time_pass();
    folder.rotate_by_rename();
    folder.write(line);
  }
  // Root may open any file.
  const auto read_with = [&](fs::perms permissions) {
    fs::permissions(folder.log + ".1", permissions);
    const int user = ::setfsuid(65534);
    const std::string lines = run.read();
    ::setfsuid(static_cast<uid_t>(user));
    return lines;
  };
  fs::permissions(folder.log, fs::perms::all);
  fs::permissions(folder.log + ".2", fs::perms::all);
  CHECK(read_with(fs::perms::none) == "one three ");
  CHECK(run.tail->counters().lost_bytes == 4);
  CHECK(read_with(fs::perms::all) == "one three two ");
  folder.write("four\n");
  CHECK(run.read() == "one three two four ");
}

TEST_CASE("an old copy of a log in another folder hides none of its rotated files") {
  namespace fs = std::filesystem;
  const TestFolder folder;
  for (const char* name : {"/old", "/v1"}) fs::create_directory(folder.path + name);
  std::ofstream(folder.path + "/v1/a.log") << "other\n";
  folder.let_time_pass(folder.path + "/v1/a.log");
  folder.write("one\n");
  CHECK(Run(folder).read() == "one ");
  for (const char* day : {"1", "2"}) {
    folder.let_time_pass();
    fs::rename(folder.log, folder.path + "/old/a.log-2024010" + day);
    folder.write(std::string(day) + "\n");
  }
  CHECK(Run(folder).read() == "1 2 ");
}

TEST_CASE("a folder for old logs doesn't make another log's files this one's") {
  namespace fs = std::filesystem;
  const TestFolder folder;
  fs::create_directory(folder.path + "/old");
  folder.write("one\n");
  CHECK(Run(folder).read() == "one ");
  folder.write("two\n");
  folder.let_time_pass();
  const std::string foreign = folder.path + "/foreign";
  std::ofstream(foreign) << "foreign\n";
  folder.let_time_pass(foreign);
  fs::rename(foreign, folder.path + "/old/a.log-20240101");
  uint64_t lost = 0;
  SUBCASE("if the log is rotated elsewhere") { fs::rename(folder.log, folder.log + "-20240102"); }
  SUBCASE("if a log of the same name may share it") {
    fs::create_directory(folder.path + "/b");
    std::ofstream(folder.path + "/b/a.log") << "other\n";
    fs::rename(folder.log, folder.path + "/old/a.log-20240102");
    lost = 8;
  }
  folder.write("three\n");
  Run run(folder);
  CHECK(run.read() == "two three ");
  CHECK(run.tail->counters().lost_bytes == lost);
}

TEST_CASE("the times of lines rise, but don't stay ahead when the clock is set back") {
  constexpr int64_t second = 1'000'000'000;
  CHECK(timestamp_after(10, 20) == 20);
  CHECK(timestamp_after(20, 20) == 21);
  CHECK(timestamp_after(5 * second + 7, 5 * second) == 5 * second + 8);
  CHECK(timestamp_after(3600 * second, 5 * second) == 5 * second);
}

TEST_CASE("a file that was written anew with the same beginning is read from its start") {
  const TestFolder folder;
  folder.write(banner + "one\n");
  std::string again = banner + "two\n";
  SUBCASE("when it is as long as before") {}
  SUBCASE("when it is longer") { again += "three\n"; }
  SUBCASE("when it is shorter") { again = banner; }
  std::string expected = again;
  std::ranges::replace(expected, '\n', ' ');
  SUBCASE("while it is read") {
    Run run(folder);
    const std::string before = run.read();
    folder.write(again, std::ios::trunc);
    CHECK(run.read() == before + expected);
  }
  SUBCASE("while nobody looked") {
    Run(folder).read();
    folder.write(again, std::ios::trunc);
    CHECK(Run(folder).read() == expected);
    CHECK(Run(folder).read().empty());
  }
}

TEST_CASE("a file that was truncated and got as many bytes within one tick of the clock is read") {
  const TestFolder folder;
  folder.write("one\n");
  // A time in the future is recent enough, however slow the machine is.
  const auto modified = std::filesystem::file_time_type::clock::now() + 1h;
  std::filesystem::last_write_time(folder.log, modified);
  Run run(folder);
  CHECK(run.read() == "one ");
  folder.write("two\n", std::ios::trunc);
  std::filesystem::last_write_time(folder.log, modified);
  CHECK(run.read() == "one two ");
}

TEST_CASE("a new file with the number and the beginning of one that was removed is a new one") {
  const TestFolder folder;
  folder.write("start\n");
  CHECK(Run(folder).read() == "start ");
  if (!inspect(folder.log)->is_birth_known) {
    MESSAGE("skipped: the file system has no times of birth");
    return;
  }
  make_reborn(folder);
  CHECK(Run(folder).read() == "start ");
  CHECK(Run(folder).read().empty());
}

TEST_CASE("what replaced a file twice unseen, and got its number, goes on where it stopped") {
  const TestFolder folder;
  const std::string much(Head::size_max, 'x');
  folder.write(much + "\n");
  CHECK(Run(folder).read() == much + " ");
  if (!inspect(folder.log)->is_birth_known) {
    MESSAGE("skipped: the file system has no times of birth");
    return;
  }
  make_reborn(folder);
  folder.write("two\n");
  SUBCASE("and is still there") {
    CHECK(Run(folder).read() == "two ");
    const auto marks = *ReadMarks::open(folder.path + "/read_marks");
    CHECK(marks->find(folder.key()).back().born_ns() == inspect(folder.log)->born_ns);
  }
  SUBCASE("and was rotated since") {
    folder.let_time_pass();
    std::filesystem::rename(folder.log, folder.log + ".1");
    folder.write("three\n");
    CHECK(Run(folder).read() == "two three ");
  }
}

TEST_CASE("a new file that begins with the first lines of the removed one is read from its start") {
  const TestFolder folder;
  folder.write("start\none\n");
  Run run(folder);
  CHECK(run.read() == "start one ");
  std::filesystem::remove(folder.log);
  folder.write("start\n");
  CHECK(run.read() == "start one start ");
  folder.write("two\n");
  CHECK(run.read() == "start one start two ");
}

TEST_CASE("a file that was removed and made again with the same lines is a new one") {
  const TestFolder folder;
  folder.write("start\n");
  Run run(folder);
  CHECK(run.read() == "start ");
  std::filesystem::remove(folder.log);
  run.read();
  folder.write("start\ntwo\n");
  CHECK(run.read() == "start start two ");
}

TEST_CASE("a link that is turned to another file and back goes on where each of them was") {
  const TestFolder folder;
  const auto write_to = [&](const std::string& name, std::string_view text) {
    std::ofstream(folder.path + "/" + name, std::ios::app) << text;
  };
  const auto turn_to = [&](const std::string& name) {
    std::filesystem::create_symlink(name, folder.log + ".new");
    std::filesystem::rename(folder.log + ".new", folder.log);
  };
  write_to("a", "a1\n");
  write_to("b", "b1\n");
  turn_to("a");
  Run run(folder);
  CHECK(run.read() == "a1 ");
  write_to("a", "a2\n");
  turn_to("b");
  CHECK(run.read() == "a1 a2 b1 ");
  write_to("b", "b2\n");
  turn_to("a");
  write_to("a", "a3\n");
  CHECK(run.read() == "a1 a2 b1 b2 a3 ");
  turn_to("b");
  write_to("b", "b3\n");
  CHECK(run.read() == "a1 a2 b1 b2 a3 b3 ");
}

TEST_CASE("a file that can't be read for a while is read on where it was") {
  const TestFolder folder;
  folder.write("one\n");
  Run run(folder);
  CHECK(run.read() == "one ");
  const int descriptor = find_descriptor(folder);
  REQUIRE(descriptor >= 0);
  const Descriptor readable(::dup(descriptor));
  const Descriptor unreadable(::open(folder.log.c_str(), O_WRONLY | O_CLOEXEC));
  ::dup2(unreadable.get(), descriptor);
  folder.write("two\n");
  CHECK(run.read() == "one ");
  ::dup2(readable.get(), descriptor);
  run.clock.advance(1s);
  CHECK(run.read() == "one two ");
  CHECK(Run(folder).read().empty());
}

TEST_CASE("without descriptors to look for rotated files, they are looked for later" *
          doctest::skip(is_sanitized)) {
  const TestFolder folder;
  folder.write("one\n");
  std::optional<Run> run(folder);
  CHECK(run->read() == "one ");
  const auto change = [&] {
    folder.write("two\n");
    folder.rotate_by_copy();
    folder.write("three\n");
    folder.rotate_by_rename();
    folder.write("four\n");
  };
  SUBCASE("while they are read") {
    change();
    {
      const NoDescriptors limit;
      run->read();
    }
    CHECK(run->read() == "one two three four ");
  }
  SUBCASE("at the start") {
    run.reset();
    change();
    const auto make = [&] { run.emplace(folder); };
    make();
    {
      // The marks and positions are open already, but the log files can't be opened.
      const NoDescriptors limit;
      run->tail = run->make_tail(folder);
      CHECK(run->read().empty());
    }
    CHECK(run->read() == "two three four ");
  }
}

TEST_CASE("what was truncated before it was read, and has no copy, is counted") {
  const TestFolder folder;
  folder.write("one\ntw");
  Run run(folder);
  CHECK(run.read() == "one ");
  folder.write("three\n", std::ios::trunc);
  CHECK(run.read() == "one three ");
  CHECK(run.tail->counters().lost_bytes == 2);
}

TEST_CASE("positions that the disk has no room for are in the marks") {
  const TestFolder folder;
  folder.write("one\n");
  // Whatever is written under this name meets a full disk.
  std::filesystem::create_symlink("/dev/full", folder.path + "/positions.yml.new");
  {
    Run run(folder);
    CHECK(run.read() == "one ");
    run.tail->publish_begin();
    CHECK_FALSE(run.positions->save());
    CHECK_FALSE(std::filesystem::exists(folder.path + "/positions.yml"));
  }
  folder.write("two\n");
  CHECK(Run(folder).read() == "two ");
}

namespace {

// Wraps another clock, and calls a function whenever it is asked for the time.
class AskedClock final : public Clock {
 public:
  AskedClock(Clock& clock, std::function<void()> on_asked)
      : clock_(clock), on_asked_(std::move(on_asked)) {}
  WallTime wall() const override { return clock_.wall(); }
  SteadyTime steady() const override {
    on_asked_();
    return clock_.steady();
  }
  Task<Wake> sleep_until(SteadyTime when, StopToken stop) override {
    return clock_.sleep_until(when, std::move(stop));
  }

 private:
  Clock& clock_;
  const std::function<void()> on_asked_;
};

// Replaces a file by a longer copy, which is copied and truncated after `asked_before` more reads
// of the clock. Returns the lines read, or nothing if the clock wasn't read that often.
std::optional<std::string> read_replaced(int asked_before, bool is_read, const std::string& later) {
  const TestFolder folder;
  Run run(folder);
  int left = -1;
  const auto asked = [&] {
    if (left < 0 || left-- > 0) return;
    folder.rotate_by_copy();
    folder.write(later + "\n");
  };
  AskedClock clock(run.clock, asked);
  const TailEnvironment environment{
      .read = {.route = run.route, .clock = clock, .marks = run.environment.read.marks},
      .positions = *run.positions,
      .open_files = run.open_files,
      .directories = run.directories,
      .wake = run.environment.wake,
      .is_target = run.environment.is_target,
      .is_target_key = run.environment.is_target_key,
      .is_stopped = [&] {
        asked();
        return false;
      }};
  folder.write(is_read ? "one\n" : "");
  LabelBuilder labels;
  const auto tail =
      std::make_shared<Tail>(environment, folder.key(), run.store.intern(labels.labels()),
                             std::make_shared<const TailSettings>());
  tail->open();
  CHECK(run.read_with(*tail) == (is_read ? "one " : ""));
  if (!is_read) folder.write("one\n");
  std::ofstream(folder.log + ".new~") << "one\ntwo\n";
  std::filesystem::rename(folder.log + ".new~", folder.log);
  left = asked_before;
  for (int i = 0; i < 10; ++i) run.read_with(*tail);
  return left < 0 ? std::optional(run.collector->lines) : std::nullopt;
}

}  // namespace

TEST_CASE("what is replaced, and copied and truncated at whatever moment then, is read once" *
          large_test()) {
  for (const bool is_read : {true, false}) {
    for (int moment = 0; moment < 40; ++moment) {
      CAPTURE(is_read);
      CAPTURE(moment);
      for (const std::string later :
           {"three", "three, which is longer than all that there was before"})
        CHECK(read_replaced(moment, is_read, later).value_or("") == "one two " + later + " ");
    }
  }
}

}  // namespace alloy::file_tail
