#include "services/checked_file.h"

#include <filesystem>
#include <xxhash.h>

#include <fmt/format.h>

#include "base/file.h"
#include "base/memory/memory_share.h"
#include "base/system/private_storage.h"

namespace alloy {
namespace {

// Returns the checksum line that starts a file. Its length only depends on `kind`.
std::string checked_line(std::string_view kind, std::string_view content) {
  return fmt::format("{} {:016x}\n", kind, XXH3_64bits(content.data(), content.size()));
}

}  // namespace

Result<std::string> CheckedFile::read() const {
  auto whole = read_file(path, bytes_of_share({.bytes_max = SIZE_MAX / 2}));
  if (!whole && whole.error().kind() == ErrorKind::not_found) return std::string();
  TRY(std::string content, std::move(whole));
  const std::string line = content.substr(0, checked_line(kind, "").size());
  content.erase(0, line.size());
  if (line != checked_line(kind, content)) return damaged();
  return content;
}

Result<> CheckedFile::write(std::string content) const {
  std::error_code ignored;
  if (content.empty()) {
    std::filesystem::remove(path, ignored);
    return {};
  }
  content.insert(0, checked_line(kind, content));
  auto written = replace_private_file(path, content);
  if (!written) std::filesystem::remove(path, ignored);
  return written;
}

std::unexpected<Error> CheckedFile::damaged() const {
  return fail(path + " is damaged, or was written by a later version");
}

}  // namespace alloy
