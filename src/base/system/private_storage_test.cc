#include "base/system/private_storage.h"

#include <cstdlib>
#include <filesystem>

#include <doctest/doctest.h>

#include "base/file.h"

namespace alloy {
namespace {

namespace fs = std::filesystem;

constexpr auto owner_alone = fs::perms::owner_all;

struct StorageFolder {
  StorageFolder() {
    char name[] = "/tmp/private_storage_test.XXXXXX";
    path = mkdtemp(name);
    fs::permissions(path, fs::perms(0755));
  }
  ~StorageFolder() { fs::remove_all(path); }
  std::string path;
};

TEST_CASE("folders that are made, and the one that exists, are for their owner alone") {
  const StorageFolder folder;
  const std::string inner = folder.path + "/a/b/";
  REQUIRE(make_private_folder(inner));
  CHECK(fs::status(folder.path + "/a").permissions() == owner_alone);
  CHECK(fs::status(inner).permissions() == owner_alone);

  fs::permissions(inner, fs::perms(0755));
  REQUIRE(make_private_folder(inner));
  CHECK(fs::status(inner).permissions() == owner_alone);
  // The folder above was there before and may be anybody's, so it stays as it is.
  CHECK(fs::status(folder.path).permissions() == fs::perms(0755));
}

TEST_CASE("a file in the place of a folder is said to be that") {
  const StorageFolder folder;
  REQUIRE(replace_private_file(folder.path + "/a", "text"));
  const auto made = make_private_folder(folder.path + "/a");
  REQUIRE(!made);
  CHECK(made.error().message() == "mkdir " + folder.path + "/a: not a directory");
  CHECK(!make_private_folder(folder.path + "/a/b"));
}

TEST_CASE("a file is kept also when its folder was removed meanwhile") {
  const StorageFolder folder;
  const std::string path = folder.path + "/a/b/file";
  REQUIRE(replace_private_file(path, "x"));
  CHECK(read_file(path) == "x");
  CHECK(fs::status(folder.path + "/a").permissions() == owner_alone);
}

TEST_CASE("a file is replaced as a whole, for its owner alone") {
  const StorageFolder folder;
  const std::string path = folder.path + "/file";
  REQUIRE(replace_private_file(path, "one"));
  fs::permissions(path, fs::perms(0644));
  REQUIRE(replace_private_file(path, "two"));
  CHECK(read_file(path) == "two");
  CHECK(fs::status(path).permissions() == fs::perms(0600));
  CHECK(std::distance(fs::directory_iterator(folder.path), {}) == 1);
  CHECK(!replace_private_file(path + "/file", "x"));
}

}  // namespace
}  // namespace alloy
