#include "app/storage/component_folders.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sys/inotify.h>
#include <thread>
#include <unistd.h>

#include <doctest/doctest.h>

namespace alloy::app {

TEST_CASE("a folder is removed although a file appears in it meanwhile") {
  std::string folder = std::filesystem::temp_directory_path() / "alloy-removed-XXXXXX";
  REQUIRE(::mkdtemp(folder.data()) != nullptr);
  const std::string queue = folder + "/queue";
  std::filesystem::create_directory(queue);
  for (int i = 0; i < 1000; ++i) std::ofstream(queue + "/" + std::to_string(i)) << "";
  const int events = ::inotify_init1(IN_CLOEXEC);
  REQUIRE(::inotify_add_watch(events, queue.c_str(), IN_DELETE) >= 0);
  // The outer folder has been listed by the time the first file goes.
  std::thread program([&] {
    char event[1024];
    if (::read(events, event, sizeof event) > 0) std::ofstream(folder + "/mark") << "";
  });
  CHECK(remove_folder(folder));
  program.join();
  ::close(events);
  CHECK_FALSE(std::filesystem::exists(folder));
}

}  // namespace alloy::app
