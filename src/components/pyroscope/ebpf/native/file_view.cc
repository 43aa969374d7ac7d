#include "components/pyroscope/ebpf/native/file_view.h"

#include <algorithm>
#include <unistd.h>

namespace alloy::pyroscope::ebpf {
namespace {

constexpr size_t name_piece_bytes = 256;
constexpr size_t name_bytes_max = 1 << 16;  // No compiler writes names nearly this long.

}  // namespace

FileView FileView::part(uint64_t offset, uint64_t size) const {
  FileView part = *this;
  part.begin_ += std::min(offset, size_);
  part.size_ = std::min(size, size_ - std::min(offset, size_));
  return part;
}

size_t FileView::read(uint64_t offset, std::span<char> bytes) const {
  if (offset >= size_) return 0;
  bytes = bytes.first(std::min<uint64_t>(bytes.size(), size_ - offset));
  if (descriptor_ < 0) return memory_.copy(bytes.data(), bytes.size(), begin_ + offset);
  size_t done = 0;
  while (done < bytes.size()) {
    const ssize_t size = ::pread(descriptor_, bytes.data() + done, bytes.size() - done,
                                 static_cast<off_t>(begin_ + offset + done));
    if (size <= 0) break;
    done += static_cast<size_t>(size);
  }
  return done;
}

std::string FileView::text(uint64_t offset, uint64_t size) const {
  std::string text(part(offset, size).size(), '\0');
  text.resize(read(offset, text));
  return text;
}

std::string FileView::name(uint64_t offset) const {
  std::string name;
  while (name.size() < name_bytes_max) {
    const std::string piece = text(offset + name.size(), name_piece_bytes);
    const size_t end = piece.find('\0');
    name.append(piece, 0, end);
    if (end != std::string::npos || piece.size() < name_piece_bytes) break;
  }
  return name;
}

}  // namespace alloy::pyroscope::ebpf
