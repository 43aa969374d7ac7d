// The file .gitmodules of a repository that is imported.
#include <cstddef>
#include <cstdint>
#include <sys/mman.h>
#include <unistd.h>

#include "runtime/imports/git_submodules.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy::runtime;
  const auto git = git_library();
  ASSERT(git.has_value());
  const int file = ::memfd_create("gitmodules", MFD_CLOEXEC);
  ASSERT(file >= 0 && ::write(file, data, size) == static_cast<ssize_t>(size));
  const auto submodules = read_gitmodules(**git, "/proc/self/fd/" + std::to_string(file));
  ::close(file);
  if (!submodules) return 0;
  for (const GitSubmodule& submodule : *submodules)
    (void)git_server_of(resolve_submodule_url("https://host/group/one.git", submodule.url));
  return 0;
}
