#include "base/linux/file_in_memory.h"

#include <cerrno>
#include <sys/mman.h>
#include <system_error>
#include <unistd.h>

#include "base/system/file_handle.h"

namespace alloy {

Result<std::unique_ptr<FileInMemory>> FileInMemory::create(std::string_view text) {
  const auto failure = [] {
    return fail("can't make a file in memory: " + std::generic_category().message(errno));
  };
  const int descriptor = ::memfd_create("alloy", MFD_CLOEXEC);
  if (descriptor < 0) return failure();
  std::unique_ptr<FileInMemory> file(new FileInMemory(descriptor));
  if (!write_all(descriptor, text)) return failure();
  return file;
}

FileInMemory::~FileInMemory() { ::close(descriptor_); }

}  // namespace alloy
