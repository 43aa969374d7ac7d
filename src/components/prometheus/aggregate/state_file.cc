#include "components/prometheus/aggregate/state_file.h"

#include <filesystem>

#include "base/protobuf.h"
#include "base/system/private_storage.h"
#include "components/prometheus/aggregate/records.h"
#include "services/checked_file.h"
#include "services/unowned_mark.h"

namespace alloy::prometheus::aggregate {
namespace {

CheckedFile totals_file(const std::string& folder) { return {folder + "/totals", "totals 1"}; }
CheckedFile types_file(const std::string& folder) { return {folder + "/types", "types 1"}; }
std::string mark_path(const std::string& folder) { return folder + "/shared"; }

}  // namespace

Result<std::string> read_state(const std::string& folder) {
  // While the component was missing, one with another name may have sent the same results.
  std::error_code ignored;
  if (std::filesystem::exists(std::filesystem::path(folder) / unowned_mark, ignored) &&
      std::filesystem::remove(totals_file(folder).path, ignored))
    return fail("the program has run without this component");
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

std::set<uint64_t> read_misleading_names(const std::string& folder) {
  const std::string text = types_file(folder).read().value_or("");
  std::set<uint64_t> names;
  for (ProtobufReader in(text); !in.at_end() && !in.is_broken();) names.insert(in.varint());
  return names;
}

Result<> write_misleading_names(const std::string& folder, const std::set<uint64_t>& names) {
  std::string text;
  for (const uint64_t name : names) protobuf::append_varint(text, name);
  return types_file(folder).write(std::move(text));
}

}  // namespace alloy::prometheus::aggregate
