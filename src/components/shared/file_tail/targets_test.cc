// Tests that files keep the right targets while they come, go and change their names.
#include "components/shared/file_tail/targets.h"

#include <algorithm>
#include <initializer_list>
#include <thread>

#include <doctest/doctest.h>

#include "base/mutex.h"
#include "components/shared/testing/tail_fixture.h"

namespace alloy::file_tail {
namespace {

// Collects lines from any thread.
class SharedCollector final : public LogsReceiver {
 public:
  Result<> receive(const LogBatch& batch) override {
    {
      const MutexLock lock(mutex_);
      for (const LogEntry& entry : batch.entries) lines_.emplace_back(entry.line);
    }
    has_more_.notify_all();
    return {};
  }
  // Returns once it has the line, or when that takes too long.
  void wait_for(const std::string& line) {
    const MutexLock lock(mutex_);
    const auto deadline = std::chrono::steady_clock::now() + 100s;
    while (std::ranges::find(lines_, line) == lines_.end())
      if (!has_more_.wait_until(mutex_, deadline)) break;
  }
  // Returns the lines sorted by text, since the order of different files doesn't matter.
  std::string sorted() const {
    const MutexLock lock(mutex_);
    std::vector<std::string> lines = lines_;
    std::ranges::sort(lines);
    return fmt::format("{}", fmt::join(lines, " "));
  }

 private:
  ConditionVariable has_more_;
  mutable Mutex mutex_;
  std::vector<std::string> lines_ GUARDED_BY(mutex_);
};

// A network mount in a folder. It answers only when it is told to.
class TestMount {
 public:
  explicit TestMount(const TestFolder& folder) : path(folder.path + "/remote") {
    std::filesystem::create_directory(path);
  }
  void set_answering(bool answers) const {
    *answers_ = answers;
    answers_->notify_all();
  }
  MountWatch::System system() const {
    return {.list = [path = path] { return std::vector{path}; },
            .ask = [answers = answers_](const std::string&) { answers->wait(false); }};
  }

  const std::string path;

 private:
  // The flag is shared, because probe threads may outlive the test.
  const std::shared_ptr<std::atomic<bool>> answers_ = std::make_shared<std::atomic<bool>>(false);
};

// Runs the targets by the machine's clock, because they wait for each other and a manual clock
// might run ahead of them. Its end is like a kill: positions.yml is not written.
class TargetsRun {
 public:
  explicit TargetsRun(const TestFolder& folder,
                      MountWatch::System mounts = MountWatch::real_system())
      : targets_({.executor = executor_,
                  .clock = real_clock(),
                  .logger = {},
                  .store = store_,
                  .route = route_,
                  .data_folder = folder.path,
                  .marks = *ReadMarks::open(folder.path + "/read_marks"),
                  .positions = *PositionsFile::open(folder.path + "/positions.yml", nullptr),
                  .mounts = std::move(mounts)}) {
    route_.set_receivers({collector_}, outgoing::no_targets);
    reader_ = std::thread([this] { executor_.run(targets_.run(stop_.get_token())); });
  }
  ~TargetsRun() {
    stop_.request_stop();
    reader_.join();
  }
  TargetsRun(const TargetsRun&) = delete;
  TargetsRun& operator=(const TargetsRun&) = delete;

  // Reports these files as if a search had found them.
  bool find(std::initializer_list<std::string> paths) {
    std::vector<Target> found;
    for (const std::string& path : paths) {
      const std::vector<Label> labels = {{"__path__", path}};
      found.push_back(LabelSet::from_sorted(labels));
    }
    search_.targets = TargetList(std::move(found));
    return targets_.reconcile(search_);
  }
  // Searches for files itself.
  bool search(const std::string& pattern) {
    search_.has_patterns = true;
    return find({pattern});
  }
  void accept_any_path() {
    search_.would_find = [](const std::string&) { return true; };
  }
  void save_positions() { targets_.save_positions(); }
  void set_age_max(Duration age) { search_.ignore_older_than = age; }
  size_t count() const { return targets_.states().size(); }
  // Waits for the line `last`, and then returns all lines.
  std::string read_until(const std::string& last) {
    collector_->wait_for(last);
    return collector_->sorted();
  }

 private:
  Executor executor_{2};
  SeriesStore store_;
  outgoing::SourceRoute route_;
  std::shared_ptr<SharedCollector> collector_ = std::make_shared<SharedCollector>();
  FileSearch search_;
  TailedTargets targets_;
  StopSource stop_;
  std::thread reader_;
};

}  // namespace

TEST_CASE("a link doesn't take the place of a log that is missing at the first start") {
  const TestFolder folder;
  const std::string link = folder.path + "/current.log";
  std::filesystem::create_symlink(folder.log, link);
  TargetsRun run(folder);
  run.accept_any_path();
  run.find({link});
  CHECK(run.count() == 0);
  folder.write("one\n");
  run.find({folder.log, link});
  CHECK(run.read_until("one") == "one");
  CHECK(run.count() == 1);
}

TEST_CASE("a file that a start finds under its rotated name only is not read again") {
  const TestFolder folder;
  const std::string rotated = folder.log + ".1";
  folder.write("one\n");
  {
    TargetsRun run(folder);
    run.find({folder.log});
    CHECK(run.read_until("one") == "one");
  }
  folder.write("two\n");
  std::filesystem::rename(folder.log, rotated);
  TargetsRun run(folder);
  run.find({rotated});
  CHECK(run.read_until("two") == "two");
  folder.write("new\n");
  run.find({folder.log, rotated});
  CHECK(run.read_until("new") == "new two");
}

TEST_CASE(
    "a log that is no target any more is left alone by a start, though its rotated file is one") {
  const TestFolder folder;
  const std::string rotated = folder.log + ".1";
  folder.write("one\n");
  {
    TargetsRun run(folder);
    run.find({folder.log});
    CHECK(run.read_until("one") == "one");
  }
  folder.write("two\n");
  std::ofstream(rotated) << "old\n";
  TargetsRun run(folder);
  run.find({rotated});
  CHECK(run.read_until("old") == "old");
  std::ofstream(rotated, std::ios::app) << "older\n";
  CHECK(run.read_until("older") == "old older");
}

TEST_CASE("files on a mount that hangs wait for it, and hold up no others") {
  const TestFolder folder;
  const TestMount mount(folder);
  const std::string far = mount.path + "/b.log";
  std::ofstream(far) << "there\n";
  folder.write("here\n");
  TargetsRun run(folder, mount.system());
  CHECK_FALSE(run.find({far, folder.log}));
  CHECK(run.read_until("here") == "here");
  mount.set_answering(true);
  while (!run.find({far, folder.log})) std::this_thread::yield();
  CHECK(run.read_until("there") == "here there");
}

TEST_CASE("a pattern that leads into a mount that hangs goes on finding files elsewhere") {
  const TestFolder folder;
  const TestMount mount(folder);
  const std::string pattern = folder.path + "/**/*.log";
  std::ofstream(mount.path + "/b.log") << "b1\n";
  folder.write("a1\n");
  TargetsRun run(folder, mount.system());
  mount.set_answering(true);
  run.search(pattern);
  run.read_until("a1");
  CHECK(run.read_until("b1") == "a1 b1");

  mount.set_answering(false);
  std::ofstream(folder.path + "/c.log") << "c1\n";
  run.search(pattern);
  folder.write("a2\n");
  run.read_until("c1");
  CHECK(run.read_until("a2") == "a1 a2 b1 c1");

  mount.set_answering(true);
  std::ofstream(mount.path + "/b.log", std::ios::app) << "b2\n";
  run.search(pattern);
  CHECK(run.read_until("b2") == "a1 a2 b1 b2 c1");
}

TEST_CASE("positions are saved while a mount hangs, and nothing there counts as gone") {
  const TestFolder folder;
  const TestMount mount(folder);
  const std::string path = folder.path + "/positions.yml";
  const PositionKey gone{mount.path + "/gone.log", "{}"};
  std::ofstream(path) << write_positions({{gone, "5"}});
  folder.write("here\n");
  TargetsRun run(folder, mount.system());
  mount.set_answering(true);
  run.find({folder.log});
  run.read_until("here");

  mount.set_answering(false);
  run.save_positions();
  const auto saved = [&path] { return (*PositionsFile::open(path, nullptr))->all(); };
  CHECK(saved().contains(folder.key()));
  CHECK(saved().contains(gone));

  mount.set_answering(true);
  while (saved().contains(gone)) run.save_positions();
}

TEST_CASE("a copy is not read again while there is nothing under the path of its original") {
  const TestFolder folder;
  const std::string rotated = folder.log + ".1";
  const std::string copy = folder.log + ".2";
  const auto rotate = [&] {
    folder.rotate_by_copy();
    folder.write("two\n");
    folder.let_time_pass();
    folder.rotate_by_rename();
  };
  folder.write("one\n");
  std::optional<TargetsRun> run(folder);
  run->find({folder.log});
  CHECK(run->read_until("one") == "one");
  std::string before;
  SUBCASE("when that is found while it runs") {
    rotate();
    before = "one ";
  }
  SUBCASE("when it starts") {
    run.reset();
    rotate();
    run.emplace(folder);
  }
  run->find({rotated, copy});
  CHECK(run->read_until("two") == before + "two");
  folder.write("zero\n");
  run->find({folder.log, rotated, copy});
  CHECK(run->read_until("zero") == before + "two zero");
}

TEST_CASE("a quiet file is closed, and read on when it grows") {
  const TestFolder folder;
  const std::string pattern = folder.path + "/*.log";
  folder.write("one\n");
  TargetsRun run(folder);
  run.set_age_max(1h);
  run.search(pattern);
  CHECK(run.read_until("one") == "one");
  std::filesystem::last_write_time(folder.log, std::filesystem::file_time_type::clock::now() - 2h);
  const auto is_open = [&] {
    return std::ranges::any_of(
        std::filesystem::directory_iterator("/proc/self/fd"), [&](const auto& entry) {
          std::error_code ignored;
          return std::filesystem::read_symlink(entry.path(), ignored) == folder.log;
        });
  };
  while (run.count() > 0 || is_open()) run.search(pattern);
  folder.write("two\n");
  while (!run.search(pattern)) std::this_thread::yield();
  CHECK(run.read_until("two") == "one two");
}

TEST_CASE("the index of patterns finds each one that names a path") {
  const std::vector<std::string> texts = {"/a/b.log", "/a/*.log",    "/a/b.log/",   "/a/b.log/.",
                                          "/a//b.*",  "/./a/b.log",  "/x/../a/b.*", "/a/b.log/**",
                                          "/**",      "{/a,/x}/b.*", "/a/{.,x}/b*", "/a/\\b.log"};
  std::vector<Target> all;
  for (const std::string& text : texts) all.emplace_back(std::vector<Label>{{path_label, text}});
  all.emplace_back(std::vector<Label>{{path_label, "/other/*.log"}});
  const TargetList patterns(std::move(all));
  PatternIndex index;
  for (const std::string path : {"/a/b.log", "/a//b.log"}) {
    const auto found = index.candidates(patterns, path);
    for (const Target& pattern : patterns)
      if (has_pattern_for(pattern, path)) CHECK(std::ranges::count(found, &pattern) == 1);
  }
  CHECK(index.candidates(patterns, "/a/b.log").size() == texts.size());
}

}  // namespace alloy::file_tail
