#include "components/shared/file_tail/rotation/new_logs.h"

#include <fcntl.h>
#include <unistd.h>

#include "base/file.h"
#include "base/system/private_storage.h"
#include "base/text.h"
#include "components/shared/file_tail/rotation/file_identity.h"

namespace alloy::file_tail {

// A zero precedes each path and each set of labels, so a torn entry spoils no later one.
Result<> NewLogs::add(const PositionKey& key) {
  const std::string entry = '\0' + key.path + '\0' + key.labels;
  const SerialLock lock(file_mutex_);
  const Descriptor file(::open(path_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
  if (!file || ::write(file.get(), entry.data(), entry.size()) != std::ssize(entry))
    return std::unexpected(Error::from_errno("write " + path_));
  return {};
}

std::vector<PositionKey> NewLogs::candidates() const {
  const SerialLock lock(file_mutex_);
  const std::string text = read_file(path_, file_bytes_max).value_or("");
  std::vector<PositionKey> keys;
  std::string_view before;
  for (const std::string_view part : split(text, '\0')) {
    if (part.starts_with('{')) keys.push_back({std::string(before), std::string(part)});
    before = part;
  }
  return keys;
}

size_t NewLogs::size() const {
  const SerialLock lock(file_mutex_);
  return static_cast<size_t>(inspect(path_).value_or(FileInfo()).size);
}

Result<> NewLogs::remove_first(size_t bytes) {
  if (bytes == 0) return {};
  const SerialLock lock(file_mutex_);
  const auto info = inspect(path_);
  if (info && std::cmp_greater(info->size, bytes)) {
    TRY(const std::string text, read_file(path_, file_bytes_max));
    return replace_private_file(path_, text.substr(std::min(bytes, text.size())));
  }
  if (info && ::unlink(path_.c_str()) != 0)
    return std::unexpected(Error::from_errno("unlink " + path_));
  return {};
}

}  // namespace alloy::file_tail
