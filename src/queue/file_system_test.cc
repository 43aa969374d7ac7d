#include "queue/file_system.h"

#include <cstddef>
#include <cstdlib>
#include <filesystem>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <thread>
#include <unistd.h>

#include <doctest/doctest.h>

#include "queue/log.h"
#include "queue/reader.h"

namespace alloy::queue {

TEST_CASE("a log that waits for the disk at each record keeps them in the same way") {
  std::string folder = "/tmp/queue_file_system_test.XXXXXX";
  REQUIRE(mkdtemp(folder.data()));
  for (const std::string payload : {"one", "two"}) {
    const auto log = Log::open({.folder = folder, .limits = {}});
    REQUIRE(log);
    (*log)->set_synced(true);
    const auto reader = (*log)->reader("a");
    (*log)->append({}, payload);
    const auto record = reader->next();
    REQUIRE((record && *record));
    CHECK((*record)->payload == payload);
    reader->acknowledge((*record)->header.sequence);
    CHECK((*log)->stats().write_failures == 0);
  }
  CHECK(Log::destroy(real_file_system(), folder));
}

TEST_CASE("a file that has its blocks is mapped although the disk refuses to reserve any") {
  std::string path = std::filesystem::temp_directory_path() / "alloy-mapped-XXXXXX";
  ::close(::mkstemp(path.data()));
  const auto file = real_file_system().open(path, OpenMode::read_write).value();
  std::filesystem::remove(path);
  REQUIRE(file->map(1 << 16));
  // The filter only applies to this thread.
  std::thread([&] {
    sock_filter steps[] = {{BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)},
                           {BPF_JMP | BPF_JEQ | BPF_K, 0, 1, SYS_fallocate},
                           {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ERRNO | ENOSPC},
                           {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW}};
    const sock_fprog filter{std::size(steps), steps};
    if (::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 ||
        ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) != 0) {
      MESSAGE("skipped: system calls can't be filtered");
      return;
    }
    CHECK(file->map(1 << 16));
    CHECK_FALSE(file->map(1 << 20));
  }).join();
}

}  // namespace alloy::queue
