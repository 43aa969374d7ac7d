#include "components/shared/file_tail/rotation/rotated_files.h"

#include <filesystem>
#include <fstream>

#include <doctest/doctest.h>

namespace alloy::file_tail {
namespace {

struct RotatedFolder {
  RotatedFolder() {
    char name[] = "/tmp/rotated.XXXXXX";
    path = mkdtemp(name);
  }
  ~RotatedFolder() { std::filesystem::remove_all(path); }
  void write(const std::string& name, std::string_view text) const {
    std::ofstream(path + "/" + name) << text;
  }
  std::string path;
};

}  // namespace

TEST_CASE("the names that rotation gives are known") {
  for (const char* name :
       {"app.log.1", "app.log-20240131", "app-2024-01-31.log", "app.2.log", "app.log.old",
        "app.log.2024-01-31T10:00:00Z", "app.log-2024013110.backup", "app.log.11234567890123.tmp",
        "app.2024-01-31.0.log1234567890123.tmp"}) {
    CAPTURE(name);
    CHECK(is_rotated_name("app.log", name));
  }
  for (const char* name :
       {"app.log", "app.log.1.gz", "other.log.1", "app-error.log", "app.logs.1", "app.log.tmp",
        "app.log.", "app", "app.log.backup", "app.log1234567890123.tmp", "app.log~"}) {
    CAPTURE(name);
    CHECK_FALSE(is_rotated_name("app.log", name));
  }
  CHECK(is_rotated_name("messages", "messages.1"));
  CHECK_FALSE(is_rotated_name(".log", "1.log"));
}

TEST_CASE("a rotated name tells what the file was called") {
  CHECK(original_names("app.log.1") == std::vector<std::string>{"app.log"});
  CHECK(original_names("messages-20240131") == std::vector<std::string>{"messages"});
  CHECK(original_names("app-2024-01-31.log").front() == "app.log");
  CHECK(original_names("app.log").empty());
}

TEST_CASE("a proven name stands for those that differ in the numbers that it adds") {
  CHECK(has_form_of("1.log", "1.log.9.old", "1.log.10.old"));
  for (const char* name : {"2.log.9.old", "11.log.9.old", "1.log.9.new", "1.log.8443.old", "1.log"})
    CHECK_MESSAGE(!has_form_of("1.log", "1.log.9.old", name), name);
  for (const char* name : {"a.log.bak", "a.log.~1~", "data.log.1", "20240131.log"})
    CHECK_MESSAGE(!has_form_of("a.log", name, name), name);
  CHECK_FALSE(has_form_of("a.log.1", "a.log.2", "a.log.2"));
  for (const char* name : {"a.log00001", "a.log.1.old", "20240131-a.log"})
    CHECK_MESSAGE(std::ranges::count(possible_original_names(name), "a.log") == 1, name);
}

TEST_CASE("a renamed file is found by its inode and what it begins with") {
  Directories directories;
  const RotatedFolder folder;
  folder.write("a.log", "one\n");
  const auto file = open_file(folder.path + "/a.log");
  const auto info = inspect(file->get());
  const Head head = Head::of_file(file->get(), 4);
  std::filesystem::rename(folder.path + "/a.log", folder.path + "/elsewhere");
  const auto found =
      find_renamed({directories, {folder.path + "/a.log"}}, {.inode = info->inode, .head = head});
  REQUIRE(found);
  CHECK(found->path == folder.path + "/elsewhere");
  const auto finds = [&](const Identity& identity) {
    return find_renamed({directories, {folder.path + "/a.log"}}, identity).has_value();
  };
  const Inode inode = info->inode;
  CHECK_FALSE(finds({.inode = inode, .head = Head::of("two\n")}));
  CHECK(finds({.inode = inode, .born_max_ns = info->born_ns}));
  CHECK_FALSE(finds({.inode = inode, .born_max_ns = info->born_ns - 1}));
  if (info->is_birth_known) {
    CHECK(finds({.inode = inode, .head = head, .born_ns = info->born_ns}));
    CHECK_FALSE(finds({.inode = inode, .head = head, .born_ns = info->born_ns - 1}));
  }
  CHECK(finds({.inode = inode, .head = head, .print = Print::of("ne\n", 4)}));
  CHECK_FALSE(finds({.inode = inode, .head = head, .print = Print::of("no\n", 4)}));
}

TEST_CASE("copies must be long enough, and those in between are told by when they were made") {
  Directories directories;
  const RotatedFolder folder;
  const std::string path = folder.path + "/a.log";
  const RotationContext around{directories, {path}};
  folder.write("a.log", "new\n");
  folder.write("a.log.1", "one\ntwo\n");
  folder.write("a.log.2", "one\n");
  const auto begins_alike = [](const FoundFile& file) {
    return Head::of("one\n").matches(file.file.get());
  };
  const auto copy = find_copy(around, {.size_min = 6}, begins_alike);
  REQUIRE(copy);
  CHECK(copy->path == path + ".1");
  CHECK_FALSE(find_copy(around, {.size_min = 9}, begins_alike));
  CHECK_FALSE(find_copy(around, {.size_min = 6, .except = copy->info.inode}, begins_alike));
  const int64_t born = copy->info.born_ns;
  CHECK(find_between(around, born, born + 3'600'000'000'000).size() >= 1);
  CHECK(find_between(around, born + 3'600'000'000'000, born + 7'200'000'000'000).empty());
}

TEST_CASE("a large directory is listed once, until something changes in it") {
  const RotatedFolder folder;
  for (int i = 0; i < 1000; ++i) folder.write(std::to_string(i), "");
  Directories directories;
  // A folder that has just changed may change again within the same clock tick, so its list isn't
  // kept yet.
  auto settled = directories.list(folder.path);
  for (int i = 0; i < 100'000 && directories.list(folder.path) != settled; ++i)
    settled = directories.list(folder.path);
  CHECK(directories.list(folder.path) == settled);
  const auto with_99 = with_prefix(*settled, "99");
  CHECK(with_99.size() == 11);
  CHECK(with_99.front().name == "99");
  CHECK(with_prefix(*settled, "x").empty());
  folder.write("x", "");
  CHECK(with_prefix(*directories.list(folder.path), "x").size() == 1);
}

TEST_CASE("files begin alike up to a size") {
  const RotatedFolder folder;
  folder.write("a", "one\ntwo\n");
  folder.write("b", "one\nthree\n");
  const auto a = open_file(folder.path + "/a");
  const auto b = open_file(folder.path + "/b");
  CHECK(begin_alike(a->get(), b->get(), 5));
  CHECK_FALSE(begin_alike(a->get(), b->get(), 6));
  CHECK_FALSE(begin_alike(a->get(), a->get(), 9));
}

TEST_CASE("only some rotated names can't be those of other logs") {
  for (const char* name : {"a.log.1", "a.log.12", "a.log.old", "a.log-20240131", "a-2024-01-31.log",
                           "a.log.1706659200"})
    CHECK_MESSAGE(is_clearly_rotated_name("a.log", name), name);
  for (const char* name : {"a-2.log", "a.log-12", "a.1.log", "a.log.8443", "a-2001.log",
                           "a-192.168.1.20.log", "b.log.1"})
    CHECK_MESSAGE(!is_clearly_rotated_name("a.log", name), name);
  CHECK(is_clearly_rotated_name("messages", "messages.1"));
  CHECK_FALSE(is_clearly_rotated_name("worker", "worker-1"));
}

}  // namespace alloy::file_tail
