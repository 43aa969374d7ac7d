#include "components/prometheus/aggregate/state_file.h"

#include <filesystem>

#include <fmt/format.h>

#include "base/file.h"
#include "base/system/private_storage.h"
#include "components/prometheus/aggregate/records.h"
#include "queue/record.h"

namespace alloy::prometheus::aggregate {
namespace {

std::string state_path(const std::string& folder) { return folder + "/totals"; }

// All first lines have the same length.
std::string first_line(std::string_view records) {
  return fmt::format("totals 1 {:016x}\n", queue::checksum(records));
}

}  // namespace

Result<std::string> read_state(const std::string& folder) {
  const std::string path = state_path(folder);
  auto content = read_file(path, SIZE_MAX / 2);
  if (!content && content.error().kind() == ErrorKind::not_found) return std::string();
  TRY(std::string records, std::move(content));
  const std::string line = records.substr(0, first_line("").size());
  records.erase(0, line.size());
  if (line != first_line(records) || !read_records(records, [](const Record&, std::string_view) {}))
    return fail(path + " is damaged, or was written by a later version");
  return records;
}

Result<> write_state(const std::string& folder, std::string records) {
  const std::string path = state_path(folder);
  std::error_code ignored;
  if (records.empty()) {
    std::filesystem::remove(path, ignored);
    return {};
  }
  records.insert(0, first_line(records));
  auto written = replace_private_file(path, records);
  if (!written) std::filesystem::remove(path, ignored);
  return written;
}

}  // namespace alloy::prometheus::aggregate
