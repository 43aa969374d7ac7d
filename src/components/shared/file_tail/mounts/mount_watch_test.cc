#include "components/shared/file_tail/mounts/mount_watch.h"

#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <future>
#include <thread>

#include <doctest/doctest.h>

namespace alloy::file_tail {

TEST_CASE("the mounts of network file systems are found, whatever their folders are called") {
  const std::vector<std::string> mounts = network_mounts(
      "25 1 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw\n"
      "31 25 0:29 / /mnt/two\\040words rw shared:9 master:2 - nfs4 server:/logs rw,vers=4.2\n"
      "32 25 0:30 / /home/me/far rw - fuse.sshfs me@far: rw\n"
      "33 25 0:31 / /usb rw - fuseblk /dev/sdb1 rw\n");
  CHECK(mounts == std::vector<std::string>{"/mnt/two words", "/home/me/far"});
}

TEST_CASE("a mount that hangs concerns the files in it and no others") {
  const HangingMounts mounts({"/var/log/far"});
  CHECK(mounts.concern("/var/log/far/a.log"));
  CHECK(mounts.concern("/var//log/near/../far"));
  CHECK(mounts.concern("/var/log/far/"));
  CHECK_FALSE(mounts.concern("/var/log/"));
  CHECK_FALSE(mounts.concern("/var/log/{far}/a.log"));
  CHECK_FALSE(mounts.concern("/var/log/farther/a.log"));
  CHECK_FALSE(mounts.concern("/var/log/a.log"));
  CHECK_FALSE(HangingMounts().concern("/var/log/far/a.log"));
}

TEST_CASE("a mount that hangs concerns links that lead there") {
  char name[] = "/tmp/mounts.XXXXXX";
  const std::string folder = ::mkdtemp(name);
  const HangingMounts mounts({folder + "/far"});
  const auto link = [&folder](const char* target, const char* from) {
    std::filesystem::create_symlink(target, folder + "/" + from);
    return folder + "/" + from;
  };
  CHECK(mounts.concern(link("far/deep", "relative") + "/a.log"));
  CHECK(mounts.concern(link((folder + "/relative").c_str(), "absolute") + "/a.log"));
  CHECK_FALSE(mounts.concern(link("../far/a.log", "up")));
  CHECK_FALSE(mounts.concern(link("near", "other") + "/a.log"));
  CHECK_FALSE(mounts.concern(link("ring", "ring") + "/a.log"));
  std::filesystem::remove_all(folder);
}

TEST_CASE("a mount that two threads ask at the same time doesn't count as hanging") {
  std::promise<void> asked;
  std::promise<void> second_is_over;
  std::atomic<bool> is_first = true;
  MountWatch watch({.list = [] { return std::vector<std::string>{"/far"}; },
                    .ask =
                        [&](const std::string&) {
                          if (!is_first.exchange(false)) return;
                          asked.set_value();
                          // This answer is delayed, so only a look() that doesn't wait for it can
                          // end first.
                          second_is_over.get_future().wait_for(100ms);
                        },
                    .timeout = 100s});
  std::thread first([&watch] { CHECK(watch.look().empty()); });
  asked.get_future().wait();
  CHECK(watch.look().empty());
  second_is_over.set_value();
  first.join();
}

}  // namespace alloy::file_tail
