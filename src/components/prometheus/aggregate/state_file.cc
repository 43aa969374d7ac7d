#include "components/prometheus/aggregate/state_file.h"

#include <filesystem>
#include <sys/stat.h>

#include <fmt/format.h>

#include "base/file.h"
#include "base/linux/file_info.h"
#include "base/protobuf.h"
#include "base/system/private_storage.h"
#include "components/prometheus/aggregate/records.h"
#include "services/checked_file.h"
#include "services/unowned_mark.h"

namespace alloy::prometheus::aggregate {
namespace {

CheckedFile totals_file(const std::string& folder) { return {folder + "/totals", "totals 1"}; }
CheckedFile types_file(const std::string& folder) { return {folder + "/types", "types 1"}; }
CheckedFile passed_file(const std::string& folder) { return {folder + "/passed", "passed 1"}; }
std::string mark_path(const std::string& folder) { return folder + "/shared"; }

// Identifies the run by the boot id and a file's ctime, which no copy of the file preserves.
std::string run_identity(const std::string& folder) {
  struct stat status{};
  ::stat((folder + "/run").c_str(), &status);
  return fmt::format("{}.{} {}", status.st_ctim.tv_sec, status.st_ctim.tv_nsec,
                     read_file("/proc/sys/kernel/random/boot_id").value_or(""));
}

// A file's birth time survives remounting the volume and a change of owner, but not copying.
std::string birth_of_totals(const std::string& folder) {
  const auto file = inspect(totals_file(folder).path);
  return file && file->is_birth_known ? std::to_string(file->born_ns) : "";
}

}  // namespace

Result<std::string> read_state(const std::string& folder, Duration age_max, uint64_t bytes_max) {
  // While this component was absent, one with another name may have sent the same aggregates.
  std::error_code ignored;
  if (std::filesystem::exists(std::filesystem::path(folder) / unowned_mark, ignored) &&
      std::filesystem::remove(totals_file(folder).path, ignored))
    return fail("the program has run without this component");
  // Older releases wrote no file named "run", so their saved totals are always continued.
  const auto identity = read_file(folder + "/run_identity");
  std::error_code missing;
  const auto written = std::filesystem::last_write_time(totals_file(folder).path, missing);
  const bool is_old = !missing && std::filesystem::exists(folder + "/run", ignored) &&
                      std::chrono::file_clock::now() - written > age_max;
  const std::string birth = read_file(folder + "/run").value_or("");
  const bool is_copy = !missing && !birth.empty() && birth != birth_of_totals(folder);
  if (is_old || is_copy || (identity && *identity != run_identity(folder))) {
    (void)write_state(folder, "", Moment::stop);
    return fail("the backend may have newer totals than the stored ones");
  }
  if (!missing && std::filesystem::file_size(totals_file(folder).path, ignored) > bytes_max)
    return fail("the stored totals exceed the memory limit");
  TRY(std::string records, totals_file(folder).read());
  if (!read_records(records, [](const Record&, std::string_view) {}))
    return totals_file(folder).damaged();
  return records;
}

Result<> write_state(const std::string& folder, std::string records, Moment moment) {
  std::error_code ignored;
  std::filesystem::remove(mark_path(folder), ignored);
  const bool goes_on = moment == Moment::running && !records.empty();
  const std::string path = folder + "/run_identity";
  // If the program crashes during this write, the new totals must not look like a copied file.
  if (!std::filesystem::exists(path, ignored))
    std::filesystem::resize_file(folder + "/run", 0, ignored);
  TRY(totals_file(folder).write(std::move(records)));
  if (!goes_on) std::filesystem::remove(path, ignored);
  if (moment == Moment::stop) (void)replace_private_file(folder + "/run", birth_of_totals(folder));
  if (!goes_on || std::filesystem::exists(path, ignored)) return {};
  TRY(replace_private_file(folder + "/run", ""));
  return replace_private_file(path, run_identity(folder));
}

bool has_crashed_since_state(const std::string& folder) {
  std::error_code ignored;
  return std::filesystem::exists(folder + "/run_identity", ignored);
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

Result<> write_proven_limit(const std::string& folder, uint64_t limit) {
  return replace_private_file(folder + "/memory_limit", std::to_string(limit));
}

uint64_t take_proven_limit(const std::string& folder) {
  const std::string text = read_file(folder + "/memory_limit").value_or("");
  std::error_code ignored;
  if (!std::filesystem::remove(folder + "/memory_limit", ignored)) return 0;
  return std::strtoull(text.c_str(), nullptr, 10);
}

std::string read_replica_label(const std::string& folder) {
  return read_file(folder + "/replica_label").value_or("");
}

Result<> write_replica_label(const std::string& folder, std::string_view label) {
  return replace_private_file(folder + "/replica_label", label);
}

std::string read_destinations(const std::string& folder) {
  return read_file(folder + "/destinations").value_or("");
}

Result<> write_destinations(const std::string& folder, std::string_view key) {
  return replace_private_file(folder + "/destinations", key);
}

std::optional<std::string> read_settled_rules(const std::string& folder) {
  std::error_code ignored;
  if (std::filesystem::exists(std::filesystem::path(folder) / unowned_mark, ignored)) return "";
  if (auto key = read_file(folder + "/rules")) return *std::move(key);
  if (is_state_shared(folder) || std::filesystem::exists(totals_file(folder).path, ignored))
    return std::nullopt;
  return "";
}

Result<> write_settled_rules(const std::string& folder, std::string_view key) {
  return replace_private_file(folder + "/rules", key);
}

std::string read_passed_series(const std::string& folder) {
  return passed_file(folder).read().value_or("");
}

Result<> write_passed_series(const std::string& folder, std::string saved) {
  return passed_file(folder).write(std::move(saved));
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
