#include "components/pyroscope/ebpf/remote_memory.h"

#include <algorithm>
#include <fcntl.h>
#include <memory>
#include <unistd.h>

#include <fmt/format.h>

#include "base/system/file_handle.h"

namespace alloy::pyroscope::ebpf {
namespace {

constexpr size_t remembered_pages = 32;

// /proc/pid/mem is opened only once, which takes as long as several reads. The descriptor stays
// bound to the current program, and reads nothing once the process runs another one.
class MemoryFile {
 public:
  explicit MemoryFile(int pid)
      : file_(::open(fmt::format("/proc/{}/mem", pid).c_str(), O_RDONLY | O_CLOEXEC)) {}

  size_t read(uint64_t address, std::span<char> bytes) const {
    if (address > INT64_MAX) return 0;
    const ssize_t size =
        ::pread(file_.get(), bytes.data(), bytes.size(), static_cast<off_t>(address));
    return static_cast<size_t>(std::max<ssize_t>(size, 0));
  }

 private:
  FileHandle file_;
};

}  // namespace

RemoteMemory::RemoteMemory(int pid)
    : source_([file = std::make_shared<MemoryFile>(pid)](uint64_t address, std::span<char> bytes) {
        return file->read(address, bytes);
      }) {}

const RemoteMemory::Page& RemoteMemory::page_at(uint64_t address) {
  const size_t kept = std::min(used_, remembered_pages);
  for (size_t i = 0; i < kept; ++i)
    if (pages_[i].address == address) return pages_[i];
  const size_t index = used_++ % remembered_pages;
  if (index >= pages_.size()) pages_.emplace_back();
  Page& page = pages_[index];
  page.address = address;
  page.is_there = source_(address, page.bytes) == page_bytes;
  return page;
}

bool RemoteMemory::read(uint64_t address, std::span<char> bytes) {
  while (!bytes.empty()) {
    const uint64_t offset = address % page_bytes;
    const Page& page = page_at(address - offset);
    if (!page.is_there) return false;
    const size_t size = std::min<size_t>(bytes.size(), page_bytes - offset);
    std::memcpy(bytes.data(), page.bytes.data() + offset, size);
    bytes = bytes.subspan(size);
    address += size;
  }
  return true;
}

std::string RemoteMemory::text(uint64_t address, size_t size) {
  std::string text(size, '\0');
  return read(address, text) ? text : std::string();
}

std::string RemoteMemory::terminated_text(uint64_t address, size_t size_max) {
  std::string text;
  while (text.size() <= size_max) {
    const uint64_t offset = (address + text.size()) % page_bytes;
    const Page& page = page_at(address + text.size() - offset);
    if (!page.is_there) break;
    const std::string_view rest(page.bytes.data() + offset,
                                std::min(page_bytes - offset, size_max + 1 - text.size()));
    const size_t end = rest.find('\0');
    text += rest.substr(0, end);
    if (end != std::string_view::npos) return text;
  }
  return {};
}

}  // namespace alloy::pyroscope::ebpf
