#include "components/shared/file_tail/rotation/file_identity.h"

#include <algorithm>
#include <fcntl.h>
#include <filesystem>
#include <unistd.h>
#include <xxhash.h>

#include "components/shared/file_tail/decoding/byte_source.h"
#include "components/shared/file_tail/decoding/zero_runs.h"

namespace alloy::file_tail {
namespace {

// Adds the blocks up to `end`. The result is unknown if one is missing or has holes.
WholeText with_blocks(WholeText whole, Bytes file, int64_t end) {
  constexpr int64_t block = WholeText::block_bytes;
  if (whole.size() <= header_bytes_max) whole.bits = 0;
  std::string text(size_t{header_bytes_max}, '\0');
  for (int64_t begin = whole.size(); begin + block <= end; begin += std::ssize(text)) {
    text.resize(static_cast<size_t>(std::min(header_bytes_max, (end - begin) / block * block)));
    if (file.read(text.data(), text.size(), begin) != std::ssize(text) ||
        size_before_zeros(text, 1) < text.size())
      return {};
    for (int64_t at = 0; at < std::ssize(text); at += block) {
      const auto number = static_cast<uint64_t>((begin + at) / block + 1);
      const uint64_t hash = XXH3_64bits(text.data() + at, block) * (2 * number + 1);
      whole.bits = (whole.bits & ~WholeText::size_mask) + (hash & ~WholeText::size_mask) +
                   header_bytes_max + number;
    }
  }
  return whole;
}

}  // namespace

Descriptor::~Descriptor() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

ssize_t Bytes::read(char* into, size_t size, int64_t offset) const {
  if (offset < 0) return -1;
  if (source_ != nullptr)
    return static_cast<ssize_t>(source_->read(offset, {into, size}).value_or(0));
  if (!text_) return ::pread(descriptor_, into, size, offset);
  return static_cast<ssize_t>(
      text_->copy(into, size, std::min(static_cast<size_t>(offset), text_->size())));
}

int64_t size_of_text(Bytes file, int64_t size) {
  std::string text(Print::size_max, '\0');
  int64_t end = size;
  while (end > 0) {
    const int64_t begin = std::max<int64_t>(end - std::ssize(text), 0);
    const auto wanted = static_cast<size_t>(end - begin);
    if (file.read(text.data(), wanted, begin) != end - begin) return end;
    const size_t found = text.find_last_not_of('\0', wanted - 1) + 1;
    const bool may_have_hole = found == 0 && end == size && file.descriptor() >= 0;
    end = begin + static_cast<int64_t>(found);
    if (found > 0) break;
    if (may_have_hole) end = std::min(end, size_without_last_hole(file.descriptor(), size));
    text.resize(size_t{64} << 10);
  }
  return size - end < int64_t{zero_run_min} ? size : end;
}

Head Head::of(std::string_view beginning) {
  beginning = beginning.substr(0, size_max);
  if (beginning.empty()) return {};
  return Head((XXH3_64bits(beginning.data(), beginning.size()) & ~size_mask) | beginning.size());
}

Head Head::of_file(Bytes file, int64_t size) {
  char bytes[size_max];
  const auto wanted = static_cast<size_t>(std::clamp<int64_t>(size, 0, size_max));
  const ssize_t got = file.read(bytes, wanted, 0);
  return got == static_cast<ssize_t>(wanted) ? of({bytes, wanted}) : Head();
}

std::optional<Head> Head::grown(Bytes file, int64_t wanted) const {
  char bytes[size_max];
  wanted = std::clamp<int64_t>(wanted, size(), size_max);
  const ssize_t got = file.read(bytes, static_cast<size_t>(wanted), 0);
  if (got < size()) return std::nullopt;
  const std::string_view beginning(bytes, static_cast<size_t>(got));
  if (of(beginning.substr(0, static_cast<size_t>(size()))) != *this) return std::nullopt;
  return of(beginning);
}

bool Head::matches(Bytes file) const { return of_file(file, size()) == *this; }

Print Print::of(std::string_view text, int64_t end) {
  return {end, Head::of(text.substr(text.size() - std::min(text.size(), size_max))).bits()};
}

Print Print::of_file(Bytes file, int64_t end) {
  char bytes[size_max];
  const auto wanted = static_cast<size_t>(std::clamp<int64_t>(end, 0, size_max));
  const ssize_t got = file.read(bytes, wanted, end - static_cast<int64_t>(wanted));
  return got == static_cast<ssize_t>(wanted) ? of({bytes, wanted}, end) : Print();
}

bool Print::agrees(Bytes file) const {
  if (bits_ == 0) return true;
  char bytes[size_max];
  const auto wanted = static_cast<size_t>(std::min<int64_t>(Head(bits_).size(), size_max));
  const ssize_t got = file.read(bytes, wanted, end_ - static_cast<int64_t>(wanted));
  return got < static_cast<ssize_t>(wanted) || of({bytes, wanted}, end_) == *this;
}

WholeText WholeText::of_file(Bytes file, int64_t size) {
  if (size <= int64_t{Head::size_max}) return {};
  if (size > header_bytes_max) return with_blocks({}, file, size);
  std::string text(static_cast<size_t>(size), '\0');
  if (file.read(text.data(), text.size(), 0) != size || size_before_zeros(text, 1) < text.size())
    return {};
  return {(XXH3_64bits(text.data(), text.size()) & ~size_mask) | text.size()};
}

WholeText WholeText::grown(Bytes file, int64_t end) const {
  constexpr int64_t step_max = int64_t{512} << 10;
  // Hashing all text would make reading a twentieth slower.
  constexpr int64_t bytes_max = int64_t{1} << 20;
  end = std::min(end, bytes_max);
  if (end < header_bytes_max + block_bytes) return of_file(file, std::min(end, header_bytes_max));
  if (end < size() + block_bytes || end > size() + step_max) return *this;
  const WholeText longer = with_blocks(*this, file, end);
  return longer.bits != 0 ? longer : *this;
}

bool Identity::describes(Bytes file) const {
  if (head.matches(file)) return print.agrees(file);
  char bytes[zero_run_min];
  return print.bits() != 0 && file.read(bytes, sizeof bytes, 0) == sizeof bytes &&
         size_before_zeros({bytes, sizeof bytes}, 1) == 0 &&
         file.read(bytes, 1, print.end() - 1) == 1 && print.agrees(file);
}

Result<Descriptor> open_file(const std::string& path) {
  // Without O_NONBLOCK a named pipe without a writer would hold the thread for ever.
  Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (!file) return std::unexpected(Error::from_errno(fmt::format("open {}", path)));
  return file;
}

std::string real_path_of(int descriptor) {
  std::error_code ignored;
  return std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(descriptor), ignored);
}

}  // namespace alloy::file_tail
