// Fixtures for tests of file tailing: a log file in its own folder and the tail's environment.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <functional>
#include <thread>

#include "components/shared/file_tail/tail.h"
#include "signals/labels.h"

namespace alloy::file_tail {

// Returns enough lines that no other file is likely to begin in the same way.
inline std::string many(std::string_view name) {
  std::string lines;
  for (int i = 0; i < 300; ++i) lines += fmt::format("{}-{}\n", name, i);
  return lines;
}

// Returns the received lines, with "[name]" instead of the many lines of a name.
inline std::string brief(std::string lines) {
  for (size_t end = lines.find("-0 "); end != std::string::npos; end = lines.find("-0 ", end)) {
    const size_t begin = lines.rfind(' ', end) + 1;
    const std::string name = lines.substr(begin, end - begin);
    std::string all = many(name);
    std::ranges::replace(all, '\n', ' ');
    ++end;
    if (lines.compare(begin, all.size(), all) != 0) continue;
    lines.replace(begin, all.size(), "[" + name + "] ");
    end = begin;
  }
  return lines;
}

// A receiver that records all lines.
class Collector final : public LogsReceiver {
 public:
  Result<> receive(const LogBatch& batch) override {
    if (is_full) return fail("no room", ErrorKind::full);
    for (const LogEntry& entry : batch.entries) lines.append(entry.line) += ' ';
    largest_batch = std::max(largest_batch, batch.entries.size());
    return {};
  }
  std::string lines;
  size_t largest_batch = 0;
  bool is_full = false;
};

struct TestFolder {
  TestFolder() {
    char name[] = "/tmp/tail.XXXXXX";
    path = mkdtemp(name);
    log = path + "/a.log";
  }
  ~TestFolder() { std::filesystem::remove_all(path); }
  void write(std::string_view text, std::ios::openmode mode = std::ios::app) const {
    std::ofstream(log, std::ios::binary | mode) << text;
  }
  // Waits until new files get a later creation time than the log file and all reads so far.
  void let_time_pass() const { let_time_pass(log); }
  void let_time_pass(const std::string& since) const {
    int64_t born = std::chrono::system_clock::now().time_since_epoch() / 1ns;
    if (const auto file = inspect(since)) born = std::max(born, file->born_ns);
    const std::string probe = path + "/probe";
    do {
      std::filesystem::remove(probe);
      std::ofstream(probe) << "x";
    } while (inspect(probe)->born_ns <= born);
    std::filesystem::remove(probe);
    // Newer kernels give files times that are ahead of the clock with which they are compared.
    while (file_time_now() <= born) std::this_thread::sleep_for(200us);
  }
  void rotate_by_copy() const {
    let_time_pass();
    std::filesystem::copy_file(log, log + ".1");
    write("", std::ios::trunc);
  }
  void rotate_by_rename() const {
    std::filesystem::rename(log + ".1", log + ".2");
    std::filesystem::rename(log, log + ".1");
  }

  std::string path;
  std::string log;
  PositionKey key() const { return {log, "{}"}; }
};

// Waits before each step, so that the steps leave different file times.
inline void run_steps(const TestFolder& folder, std::initializer_list<std::string_view> steps) {
  for (const std::string_view step : steps) {
    folder.let_time_pass();
    ASSERT(std::system(fmt::format("cd {} && {}", folder.path, step).c_str()) == 0);
  }
  folder.let_time_pass();
}

// Lets a test change the folder in the middle of a search.
struct WatchedDirectories final : Directories {
  std::shared_ptr<const Listing> list(const std::string& directory) override {
    before_listing();
    return Directories::list(directory);
  }
  std::function<void()> before_listing = [] {};
};

// State that lives as long as the program. Destroying it is like killing the program.
struct Run {
  // `on_search` is called when a rotated file is found that may be unread.
  explicit Run(
      const TestFolder& folder, const std::function<void()>& on_search = [] {},
      bool is_stopping = false, FileTable* table = nullptr)
      : is_stopped(is_stopping),
        positions(*PositionsFile::open(folder.path + "/positions.yml", nullptr)) {
    set_receivers({collector});
    environment.read.marks = *ReadMarks::open(folder.path + "/read_marks");
    environment.table = table;
    if (table != nullptr)
      section = table->add({environment.read.marks, [](const std::string&) { return true; }});
    environment.is_target = [on_search](const std::string&) {
      on_search();
      return false;
    };
    tail = make_tail(folder);
  }
  void set_receivers(std::vector<LogsReceiverPointer> receivers) {
    route.set_receivers(std::move(receivers), outgoing::no_targets);
  }
  std::shared_ptr<Tail> make_tail(const TestFolder& folder) { return make_tail(folder.key()); }
  std::shared_ptr<Tail> make_tail(const PositionKey& key) {
    LabelBuilder labels;
    auto made = std::make_shared<Tail>(environment, key, store.intern(labels.labels()),
                                       std::make_shared<const TailSettings>());
    made->load();
    made->open();
    return made;
  }
  // Reads the file and returns all lines so far, each followed by a space.
  std::string read() { return read_with(*tail); }
  // Lets the given tail work until it is idle, and returns all lines so far.
  std::string read_with(Tail& other) {
    ReadBuffers buffers;
    for (int i = 0; i < 4; ++i) {
      other.work(buffers);
      clock.advance(100ms);
    }
    return collector->lines;
  }

  bool is_stopped;
  std::shared_ptr<Collector> collector = std::make_shared<Collector>();
  SeriesStore store;
  outgoing::SourceRoute route;
  ManualClock clock;
  std::unique_ptr<PositionsFile> positions;
  OpenFiles open_files;
  WatchedDirectories directories;
  TailEnvironment environment{.read = {.route = route, .clock = clock},
                              .positions = *positions,
                              .open_files = open_files,
                              .directories = directories,
                              .wake = [](std::shared_ptr<Tail>) {},
                              .is_target = [](const std::string&) { return false; },
                              .is_target_key = [](const PositionKey&) { return false; },
                              .is_stopped = [this] { return is_stopped; }};
  std::shared_ptr<const FileTable::Section> section;
  std::shared_ptr<Tail> tail;
};

}  // namespace alloy::file_tail
