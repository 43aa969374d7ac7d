#include "components/otelcol/exporter/awss3/object_name.h"

#include <filesystem>
#include <random>

#include <fmt/format.h>

#include "base/formats/uuid.h"
#include "components/otelcol/shared/exporting/partition_name.h"

namespace alloy::otelcol::exporter_awss3 {
namespace {

// Returns a random number of nine digits.
std::string make_number() {
  thread_local std::mt19937_64 random{std::random_device{}()};
  std::uniform_int_distribution<uint64_t> numbers(100'000'000, 999'999'999);
  return std::to_string(numbers(random));
}

}  // namespace

std::string make_object_name(const ObjectNames& names, std::string_view prefix,
                             std::string_view kind, WallTime now) {
  std::string folder;
  for (const std::string_view part : {std::string_view(names.base_prefix), prefix}) {
    if (!part.empty()) folder += fmt::format("{}/", part);
  }
  const std::string unique =
      names.unique_name == UniqueName::uuid_v7 ? timed_uuid(now) : make_number();
  folder += format_partition(names.partition_format, *names.zone, now);
  const std::string file = fmt::format("{}{}_{}{}", names.file_prefix, kind, unique, names.suffix);
  // Folders have no empty names, and "." and ".." mean the same as in a file system.
  // A slash in front of the file's name must not replace the folder.
  const std::filesystem::path path(folder.empty() ? file : folder + "/" + file);
  return path.lexically_normal().string();
}

}  // namespace alloy::otelcol::exporter_awss3
