#include "app/collector/finished_files.h"

#include <filesystem>

#include <fmt/format.h>

#include "base/file.h"
#include "runtime/config_source.h"
#include "text/digest.h"

namespace alloy::app {
namespace {

constexpr std::string_view size_prefix = "bytes of file ";

}  // namespace

Result<std::string> FinishedFiles::read(const std::string& path) {
  if (const auto known = files_.find(path); known != files_.end()) return known->second.text;
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(path, ignored)) return read_file(path);
  File file;
  TRY(const auto source,
      runtime::read_finished_config(path, [&](const std::string& why) { file.doubt = why; }));
  file.text = source.files.front()->text;
  return (files_[path] = std::move(file)).text;
}

std::vector<std::string> FinishedFiles::doubts() const {
  std::vector<std::string> doubts;
  for (const auto& [path, file] : files_)
    if (!file.doubt.empty()) doubts.push_back(file.doubt);
  return doubts;
}

Result<convert::KnownGuards> FinishedFiles::compare_sizes(convert::KnownGuards& stored) const {
  convert::KnownGuards sizes;
  for (const auto& [path, file] : files_) {
    const std::string name = std::string(size_prefix) + sha256_hex(path);
    // With leading zeros, the texts compare like the numbers.
    const std::string bytes = fmt::format("{:010}", file.text.size());
    const auto former = stored.find(name);
    if (file.doubt.empty()) {
      sizes[name] = bytes;
    } else if (former != stored.end()) {
      if (bytes < former->second && !file.text.ends_with('\n')) {
        return fail(path +
                    " is still open for writing, has become shorter, and ends within a line; "
                    "add a line end if it is complete");
      }
      sizes.insert(*former);
    }
  }
  std::erase_if(stored, [](const auto& each) { return each.first.starts_with(size_prefix); });
  return sizes;
}

}  // namespace alloy::app
