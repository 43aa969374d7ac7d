#include "component/file_snapshot.h"

#include <filesystem>
#include <fstream>

#include <doctest/doctest.h>

namespace alloy {
namespace {

struct TestMount {
  TestMount() {
    char name[] = "/tmp/file_snapshot.XXXXXX";
    folder = std::filesystem::canonical(mkdtemp(name));
  }
  ~TestMount() { std::filesystem::remove_all(folder); }

  // Leaves the folder as Kubernetes does after a swap.
  void publish(const FileSnapshot::Files& files) {
    for (const auto& entry : std::filesystem::directory_iterator(folder))
      std::filesystem::remove_all(entry);
    const std::string generation = ".." + std::to_string(++swaps);
    std::filesystem::create_directory(folder / generation);
    std::filesystem::create_symlink(generation, folder / "..data");
    for (const auto& [key, text] : files) {
      std::ofstream(folder / generation / key) << text;
      std::filesystem::create_symlink("..data/" + key, folder / key);
    }
  }

  std::filesystem::path folder;
  int swaps = 0;
};

}  // namespace

TEST_CASE("a snapshot shows the generation of a mount that it has met first") {
  TestMount mount;
  mount.publish({{"url", "0"}, {"token", "0"}, {"removed", "0"}});
  const FileSnapshot files;
  CHECK(files.read(mount.folder / "url") == "0");
  CHECK(!files.replaced_files(mount.folder));
  const std::string first = behind_links(mount.folder / "token");

  mount.publish({{"url", "1"}, {"token", "1"}, {"added", "1"}});
  CHECK(files.read(mount.folder / "token") == "0");
  CHECK(files.read(mount.folder / "removed") == "0");
  CHECK(files.read(mount.folder / "added").error().kind() == ErrorKind::not_found);
  CHECK(files.behind_links(mount.folder / "token") == first);
  CHECK(files.replaced_files(mount.folder)->size() == 3);
  CHECK(FileSnapshot().read(mount.folder / "token") == "1");
}

TEST_CASE("a snapshot catches up with all swaps but one that changes the configuration") {
  for (const std::string path : {"main.alloy", ""}) {
    TestMount config;
    TestMount secret;
    const FileSnapshot files;
    const auto swap_to = [&](const std::string& text, const std::string& account) {
      config.publish({{"main.alloy", text}, {"url", account}});
      secret.publish({{"token", account}});
      files.catch_up(config.folder / path);
      return *files.read(config.folder / "url") + *files.read(secret.folder / "token");
    };
    CHECK(swap_to("first", "0") == "00");
    CHECK(swap_to("first", "1") == "11");
    CHECK(swap_to("second", "2") == "12");
  }
}

TEST_CASE("a file belongs to a mount if any link on its way leads there") {
  TestMount mount;
  const TestMount plain;
  mount.publish({{"token", "0"}});
  std::filesystem::create_symlink(mount.folder / "token", plain.folder / "link");
  std::filesystem::create_symlink("circle", plain.folder / "circle");
  std::ofstream(mount.folder / "own") << "text";
  CHECK(mount_of(plain.folder / "link") == mount.folder);
  CHECK(mount_of(mount.folder / "..data/token") == mount.folder);
  CHECK(mount_of(mount.folder / "") == mount.folder);
  CHECK(mount_of(mount.folder / "own").empty());
  CHECK(mount_of(plain.folder / "circle").empty());
  CHECK(mount_of("").empty());
}

}  // namespace alloy
