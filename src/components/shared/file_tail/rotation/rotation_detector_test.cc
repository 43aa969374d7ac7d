#include "components/shared/file_tail/rotation/rotation_detector.h"

#include <list>
#include <utility>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/text.h"

namespace alloy::file_tail {
namespace {

// A folder in memory, in which each change takes a second. The target is "log".
class MemoryFolder final : public Folder {
 public:
  // Does what a line of the table says. Each letter of a content stands for a line; a capital
  // letter for one that is long enough to identify a file.
  void run(std::string_view steps) {
    for (const std::string_view step : split(steps, ';')) {
      const std::vector<std::string_view> words = split(trim(step), ' ');
      if (words.size() < 2) continue;
      now_ += second_ns;
      const std::string name(words[1]);
      const std::string other(words.size() > 2 ? words[2] : "");
      if (words[0] == "write") write(name, lines_of(other));
      if (words[0] == "cp") write(other, named(name)->text);
      if (words[0] == "truncate") {
        named(name)->text.clear();
        write(name, "");
      }
      if (words[0] == "rm" || words[0] == "mv") {
        if (File* replaced = other.empty() ? nullptr : named(other)) replaced->name.clear();
        named(name)->info.changed_ns = now_;
        named(name)->name = other;
        changed_ = now_;
      }
    }
  }

  // Returns what a reader knows after it has read all that "log" has now.
  KnownFile read_all() {
    const FoundFile file = *at("log");
    return {.identity = {.inode = file.info.inode,
                         .head = Head::of_file(file.bytes(), file.info.size),
                         .born_max_ns = file.info.born_ns,
                         .born_ns = file.info.born_ns,
                         .print = Print::of_file(file.bytes(), file.info.size)},
            .seen_ns = changed_ + 1,
            .modified_ns = file.info.modified_ns,
            .position = file.info.size};
  }
  // Adds what a reader knows that has kept the file open.
  void keep_open(KnownFile& known) {
    const auto file = std::ranges::find(files_, known.identity.inode,
                                        [](const File& each) { return each.info.inode; });
    known.bytes = Bytes(std::string_view(file->text));
    known.open_inode = file->info.inode;
    known.size = std::ssize(file->text);
    known.links = file->name.empty() ? 0 : 1;
  }
  std::optional<FoundFile> at(std::string_view name) {
    const File* file = named(name);
    if (file == nullptr) return std::nullopt;
    return FoundFile{.path = file->name, .info = file->info, .text = file->text};
  }

  std::vector<std::string> own_names() const override { return {"log"}; }
  std::optional<FoundFile> find_renamed(const Identity& identity) override {
    for (const File& file : files_) {
      if (!file.name.empty() && is_same_file(*at(file.name), identity)) return at(file.name);
    }
    return std::nullopt;
  }
  std::optional<FoundFile> find_copy(
      const CopyWanted& wanted, const std::function<bool(const FoundFile&)>& is_alike) override {
    std::vector<FoundFile> copies = find_between(0, no_time_limit);
    std::erase_if(copies, [&](const FoundFile& file) {
      return file.info.inode == wanted.except || file.info.size < wanted.size_min ||
             !is_alike(file);
    });
    return choose_copy(std::move(copies), wanted);
  }
  std::vector<FoundFile> find_between(int64_t after_ns, int64_t before_ns) override {
    std::vector<FoundFile> found;
    for (const File& file : files_) {
      const bool is_between = file.info.born_ns >= after_ns && file.info.born_ns <= before_ns;
      if (is_between && is_rotated_name("log", file.name)) found.push_back(*at(file.name));
    }
    return found;
  }
  std::vector<Counter> counters() override {
    std::vector<Counter> counters;
    for (const File& file : files_)
      if (const auto counter = counter_in("log", file.name)) counters.push_back(*counter);
    return counters;
  }
  bool is_read_elsewhere(const FoundFile& found) override { return found.path == "log.99"; }
  bool has_archives(int64_t) override { return false; }
  bool is_excluded(const FoundFile& found) override { return found.path == "log.98"; }
  bool is_being_written(const FoundFile&) override { return false; }
  void report_neighbour(const FoundFile&) override {}
  void count_unattributed(const KnownFile&, const Window&, const UnreadPart&) override {}
  std::optional<std::string> find_archive_of(const KnownFile&) override { return std::nullopt; }
  std::optional<FoundFile> unpack_rest(const KnownFile&, const FileFilter&) override {
    return std::nullopt;
  }
  std::vector<Unread> unpack_unread(const Window&, const UnreadPart&) override { return {}; }
  std::optional<int64_t> changed_ns() override { return changed_; }
  int64_t now_ns() override { return now_; }
  bool is_cut_short() override { return is_hindered; }

  bool is_hindered = false;

 private:
  struct File {
    std::string name;  // The name is empty once the file is deleted.
    std::string text;
    FileInfo info;
  };

  static std::string lines_of(std::string_view letters) {
    std::string text;
    for (const char letter : letters) text += std::string(letter <= 'Z' ? 1999 : 9, letter) + "\n";
    return text;
  }
  File* named(std::string_view name) {
    const auto found = std::ranges::find(files_, name, &File::name);
    return found == files_.end() ? nullptr : &*found;
  }
  void write(const std::string& name, const std::string& text) {
    File* file = named(name);
    if (file == nullptr) {
      file = &files_.emplace_back(File{.name = name});
      file->info = {
          .inode = {1, files_.size()}, .born_ns = now_, .is_birth_known = true, .links = 1};
      changed_ = now_;
    }
    file->text += text;
    file->info.size = std::ssize(file->text);
    file->info.modified_ns = file->info.changed_ns = now_;
  }

  std::list<File> files_;  // The files are in the order of their creation.
  int64_t now_ = 1000 * second_ns;
  int64_t changed_ = 0;
};

std::string told(const Finding& finding) {
  constexpr std::string_view kinds[] = {"unknown", "same file", "copy", "unfinished copy", "new"};
  std::string text(kinds[std::to_underlying(finding.kind)]);
  if (finding.rest) text += ", rest in " + finding.rest->path;
  for (const FoundFile& file : finding.rewritten) text += ", rewritten " + file.path;
  for (const Unread& each : finding.unread) {
    text += ", unread " + each.file.path;
    if (each.offset > 0) text += fmt::format(" from {}", each.offset);
  }
  return text;
}

struct Rotation {
  std::string_view name;
  std::string_view before;  // All of "log" is read after these steps.
  std::string_view then;
  std::string_view while_running;  // The expected finding if the program has the file open.
  std::string_view after_restart;
};

constexpr Rotation rotations[] = {
    {"it grows", "write log A", "write log b", "same file", "same file"},
    {"renaming", "write log A", "write log b; mv log log.1; write log c", "new",
     "new, rest in log.1"},
    {"renaming twice", "write log A",
     "mv log log.1; write log b; mv log.1 log.2; mv log log.1; write log c", "new, unread log.1",
     "new, rest in log.2, unread log.1"},
    {"renaming, and no new file yet", "write log A", "mv log log.1", "missing",
     "new, rest in log.1"},
    {"renaming, and the new file begins alike", "write log A", "mv log log.1; write log Ab", "new",
     "new, rest in log.1"},
    {"old rotated files are left alone", "write log.1 x; write log A",
     "mv log.1 log.2; mv log log.1; write log b", "new", "new, rest in log.1"},
    {"another target reads the file in between", "write log A",
     "mv log log.1; write log b; mv log log.99; write log c", "new", "new, rest in log.1"},
    {"the file in between is excluded", "write log A",
     "mv log log.1; write log b; mv log log.98; write log c", "new", "new, rest in log.1"},
    {"a neighbour is named after a port", "write log A",
     "write log-5433 x; mv log log.1; write log b; write log-5433 y", "new", "new, rest in log.1"},
    {"a quiet neighbour is named like the rotated files", "write log A",
     "write log.2 x; mv log log.1; write log b", "new", "new, rest in log.1"},
    {"a busy neighbour is named like the rotated files", "write log A",
     "write log-2 x; mv log log-1; write log b; write log-2 y", "new", "new, rest in log-1"},
    {"a busy neighbour has a counter, and the rotated files have dates", "write log A",
     "write log.2 x; mv log log-20240131; write log b; write log.2 y", "new",
     "new, rest in log-20240131"},
    {"a neighbour has a date, and the copies have counters", "write log A",
     "cp log log.1; write log-20240131 x; truncate log; write log b", "new, rest in log.1",
     "new, rest in log.1"},
    {"a neighbour of a deleted file", "write log A", "write log-2 x; rm log; write log b", "new",
     "new"},
    {"a neighbour of a truncated file", "write log A",
     "cp log log.1; write log-2 x; truncate log; write log b", "new, rest in log.1",
     "new, rest in log.1"},
    {"renaming twice, to names that workers have too", "write log A",
     "mv log log-9; write log b; mv log log-10; write log c", "new, unread log-10",
     "new, rest in log-9, unread log-10"},
    {"copying and truncating", "write log A",
     "write log b; cp log log.1; truncate log; write log c", "new, rest in log.1",
     "new, rest in log.1"},
    {"copying and truncating twice", "write log A",
     "cp log log.1; truncate log; write log b; cp log log.2; truncate log; write log c",
     "new, rest in log.1, unread log.2", "new, rest in log.1, unread log.2"},
    {"truncating without a copy", "write log A", "truncate log; write log b", "new", "new"},
    {"copying, truncating and renaming", "write log A",
     "cp log log.2; truncate log; write log b; mv log log.1; write log c", "new, rest in log.2",
     "new, rest in log.2, rewritten log.1"},
    {"truncating, and the same first line again", "write log a",
     "write log b; cp log log.1; truncate log; write log ac", "new, rest in log.1",
     "new, rest in log.1"},
    {"truncating twice, and the same long header each time", "write log A",
     "write log b; cp log log.2; truncate log; write log Ac; cp log log.1; truncate log; write log "
     "A",
     "new, rest in log.2, unread log.1", "new, rest in log.2, unread log.1"},
    {"a neighbour has the same long header", "write log A", "write log-2 Ax; write log b",
     "same file", "same file"},
    {"deleting", "write log A", "rm log; write log b", "new", "new"},
    {"an editor replaces it", "write log A", "cp log draft; write draft b; mv draft log", "copy",
     "same file"},
    {"an editor keeps a backup", "write log A", "mv log log~; cp log~ log", "copy", "same file"},
    {"a copy is still being written", "write log AB", "rm log; write log A", "unfinished copy",
     "new"},
    {"a synchronised folder gets the rotation as new files", "write log A",
     "write log.1 Ab; write next c; mv next log", "new, rest in log.1", "new, rest in log.1"},
    {"a rotated file gets a copy with more lines", "write log A",
     "mv log log.2; write log.1 Ab; write log c", "new, unread log.1 from 2000",
     "new, rest in log.2, unread log.1 from 2000"},
};

// Asks as PathFollower does: first about the content of the open file, then about the path.
std::string found_while_running(KnownFile last, MemoryFolder& folder) {
  folder.keep_open(last);
  const ReadHistory history{.files = {last}};
  const auto at_path = folder.at("log");
  const auto itself =
      folder.find_renamed({.inode = last.identity.inode, .born_ns = last.identity.born_ns});
  if (itself && (!is_same_file(*itself, last.identity) ||
                 (itself->path == "log" && has_begun_alike(history, *itself, folder))))
    return told(after_truncation(history, *itself, WaitMode::none, folder));
  if (!at_path) return "missing";
  if (last.is(*at_path)) return "same file";
  return told(after_replacement(history, *at_path, WaitMode::wait, folder));
}

}  // namespace

TEST_CASE("what has happened to a file follows from its mark and its folder") {
  for (const Rotation& rotation : rotations) {
    CAPTURE(rotation.name);
    MemoryFolder folder;
    folder.run(rotation.before);
    const KnownFile last = folder.read_all();
    folder.run(rotation.then);
    CHECK(found_while_running(last, folder) == rotation.while_running);
    const auto at_path = folder.at("log");
    CHECK(told(after_restart({.files = {last}}, at_path ? &*at_path : nullptr, {}, folder)) ==
          rotation.after_restart);
  }
}

TEST_CASE("nothing follows from a search that is cut short, or from a copy that may still come") {
  MemoryFolder folder;
  folder.run("write log A");
  const ReadHistory history{.files = {folder.read_all()}};
  folder.run("truncate log; write log b");
  const FoundFile at_path = *folder.at("log");
  CHECK(told(after_truncation(history, at_path, WaitMode::wait, folder)) == "unknown");
  folder.is_hindered = true;
  CHECK(told(after_truncation(history, at_path, WaitMode::none, folder)) == "unknown");
  CHECK(told(after_restart(history, &at_path, {}, folder)) == "unknown");
}

}  // namespace alloy::file_tail
