#include "base/linux/file_in_memory.h"

#include <cerrno>
#include <sys/mman.h>
#include <system_error>
#include <unistd.h>

namespace alloy {

Result<std::unique_ptr<FileInMemory>> FileInMemory::create(std::string_view text) {
  const auto failure = [] {
    return fail("can't make a file in memory: " + std::generic_category().message(errno));
  };
  const int descriptor = ::memfd_create("alloy", MFD_CLOEXEC);
  if (descriptor < 0) return failure();
  std::unique_ptr<FileInMemory> file(new FileInMemory(descriptor));
  while (!text.empty()) {
    const ssize_t written = ::write(descriptor, text.data(), text.size());
    if (written < 0) return failure();
    text.remove_prefix(static_cast<size_t>(written));
  }
  return file;
}

FileInMemory::~FileInMemory() { ::close(descriptor_); }

}  // namespace alloy
