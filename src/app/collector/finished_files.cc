#include "app/collector/finished_files.h"

#include <filesystem>
#include <unistd.h>

#include <fmt/format.h>

#include "base/file.h"
#include "runtime/config_source.h"

namespace alloy::app {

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

Result<convert::KnownGuards> FinishedFiles::compare_sizes(convert::KnownGuards sizes) const {
  // A file that this load doesn't name keeps its stored size, as the text naming it may be cut off.
  std::erase_if(sizes, [](const auto& each) { return ::access(each.first.c_str(), F_OK) != 0; });
  for (const auto& [path, file] : files_) {
    // Sizes are stored as text, with leading zeros so that they compare like numbers.
    const std::string bytes = fmt::format("{:010}", file.text.size());
    std::string& former = sizes[path];
    if (file.doubt.empty() || bytes >= former) {
      former = bytes;
    } else if (!file.text.ends_with('\n')) {
      return fail(path +
                  " is still open for writing, has become shorter, and ends within a line; add a "
                  "line end if it is complete");
    }
  }
  return sizes;
}

}  // namespace alloy::app
