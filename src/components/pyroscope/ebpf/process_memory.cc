#include "components/pyroscope/ebpf/process_memory.h"

#include <algorithm>
#include <charconv>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fmt/format.h>

#include "base/file.h"
#include "base/text.h"
#include "components/pyroscope/shared/process_root.h"

namespace alloy::pyroscope::ebpf {
namespace {

constexpr size_t file_bytes_max = size_t{4} << 30;

uint64_t number(std::string_view text, int base) {
  uint64_t value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value, base);
  return value;
}
uint64_t hexadecimal(std::string_view text) { return number(text, 16); }

// Splits a line into words. The last word is the whole rest of the line.
std::vector<std::string_view> words_of(std::string_view line, size_t count) {
  std::vector<std::string_view> words;
  while (words.size() + 1 < count) {
    line = trim(line);
    const size_t end = line.find(' ');
    if (end == std::string_view::npos) break;
    words.push_back(line.substr(0, end));
    line.remove_prefix(end);
  }
  if (line = trim(line); !line.empty()) words.push_back(line);
  return words;
}

}  // namespace

std::vector<MemoryRegion> read_regions(std::string_view maps) {
  std::vector<MemoryRegion> regions;
  for (const std::string_view line : split(maps, '\n')) {
    const auto words = words_of(line, 6);  // Fields: range permissions offset device inode path
    if (words.size() < 5 || !words[1].contains('x')) continue;
    const size_t dash = words[0].find('-');
    if (dash == std::string_view::npos) continue;
    MemoryRegion& region =
        regions.emplace_back(MemoryRegion{.start = hexadecimal(words[0].substr(0, dash)),
                                          .end = hexadecimal(words[0].substr(dash + 1)),
                                          .offset = hexadecimal(words[2])});
    region.inode = number(words[4], 10);
    if (region.inode != 0) region.file_key = fmt::format("{} {}", words[3], words[4]);
    if (words.size() == 6) region.path = words[5];
  }
  return regions;
}

std::vector<MemoryRegion> regions_of(int pid) {
  return read_regions(read_file(fmt::format("/proc/{}/maps", pid)).value_or(""));
}

const MemoryRegion* region_at(std::span<const MemoryRegion> regions, uint64_t address) {
  const auto next = std::ranges::upper_bound(regions, address, {}, &MemoryRegion::start);
  if (next == regions.begin() || address >= std::prev(next)->end) return nullptr;
  return &*std::prev(next);
}

// The file is looked at before it is opened for reading, which could set off a device.
ProcessFile::ProcessFile(const std::string& path, uint64_t inode) {
  const FileHandle place(::open(path.c_str(), O_PATH | O_CLOEXEC));
  struct stat info = {};
  const bool is_usable = place && ::fstat(place.get(), &info) == 0 && S_ISREG(info.st_mode) &&
                         info.st_size > 0 && static_cast<size_t>(info.st_size) < file_bytes_max &&
                         (inode == 0 || info.st_ino == inode);
  if (!is_usable) return;
  descriptor_ = ::open(place.path().c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (descriptor_ >= 0) size_ = static_cast<uint64_t>(info.st_size);
}

// The first way uses the mapping, which works even if the file is gone but needs more permissions.
// The second way uses the path, which also works for processes that have ended.
ProcessFile::ProcessFile(int pid, const MemoryRegion& region) {
  if (region.inode == 0) return;
  *this = ProcessFile(fmt::format("/proc/{}/map_files/{:x}-{:x}", pid, region.start, region.end));
  if (!is_open())
    *this = ProcessFile(fmt::format("/proc/{}/root{}", pid, region.path), region.inode);
  if (!is_open()) *this = ProcessFile(region.path, region.inode);
}

ProcessFile::~ProcessFile() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

}  // namespace alloy::pyroscope::ebpf
