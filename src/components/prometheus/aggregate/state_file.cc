#include "components/prometheus/aggregate/state_file.h"

#include <filesystem>

#include "base/system/private_storage.h"
#include "components/prometheus/aggregate/records.h"
#include "services/checked_file.h"

namespace alloy::prometheus::aggregate {
namespace {

CheckedFile totals_file(const std::string& folder) { return {folder + "/totals", "totals 1"}; }
std::string mark_path(const std::string& folder) { return folder + "/shared"; }

}  // namespace

Result<std::string> read_state(const std::string& folder) {
  TRY(std::string records, totals_file(folder).read());
  if (!read_records(records, [](const Record&, std::string_view) {}))
    return totals_file(folder).damaged();
  return records;
}

Result<> write_state(const std::string& folder, std::string records) {
  std::error_code ignored;
  std::filesystem::remove(mark_path(folder), ignored);
  return totals_file(folder).write(std::move(records));
}

Result<> mark_state_shared(const std::string& folder) {
  std::error_code ignored;
  std::filesystem::remove(totals_file(folder).path, ignored);
  return is_state_shared(folder) ? Result<>() : replace_private_file(mark_path(folder), "");
}

bool is_state_shared(const std::string& folder) {
  std::error_code ignored;
  return std::filesystem::exists(mark_path(folder), ignored);
}

}  // namespace alloy::prometheus::aggregate
