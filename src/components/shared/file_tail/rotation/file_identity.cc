#include "components/shared/file_tail/rotation/file_identity.h"

#include <algorithm>
#include <fcntl.h>
#include <unistd.h>
#include <xxhash.h>

namespace alloy::file_tail {

Descriptor::~Descriptor() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

ssize_t Bytes::read(char* into, size_t size, int64_t offset) const {
  if (!text_) return ::pread(descriptor_, into, size, offset);
  if (offset < 0) return -1;
  return static_cast<ssize_t>(
      text_->copy(into, size, std::min(static_cast<size_t>(offset), text_->size())));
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

Result<Descriptor> open_file(const std::string& path) {
  // Without O_NONBLOCK a named pipe without a writer would hold the thread for ever.
  Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (!file) return std::unexpected(Error::from_errno(fmt::format("open {}", path)));
  return file;
}

}  // namespace alloy::file_tail
