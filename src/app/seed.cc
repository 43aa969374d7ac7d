#include "app/seed.h"

#include <filesystem>

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <simdjson.h>

#include "base/file.h"
#include "base/formats/uuid.h"
#include "base/system/private_storage.h"

namespace alloy::app {
namespace {

constexpr size_t seed_bytes_max = 64 << 10;

std::string path_of(const std::string& storage_path) {
  return std::filesystem::path(storage_path) / "alloy_seed.json";
}

std::string uid_of(const std::string& json) {
  simdjson::dom::parser parser;
  std::string_view uid;
  if (parser.parse(json)["UID"].get(uid) != simdjson::SUCCESS) return {};
  return std::string(uid);
}

}  // namespace

Result<> keep_seed(const std::string& storage_path, std::string_view uid, std::string_view version,
                   Clock& clock) {
  TRY(make_missing_folders(storage_path));
  const auto now = std::chrono::floor<std::chrono::microseconds>(clock.wall());
  return replace_private_file(
      path_of(storage_path),
      fmt::format("{{\"UID\":\"{}\",\"created_at\":\"{:%Y-%m-%dT%H:%M:%S}Z\","
                  "\"version\":\"{}\"}}",
                  uid, now, version));
}

Seed load_seed(const std::string& storage_path, std::string_view version, Clock& clock) {
  if (const auto text = read_file(path_of(storage_path), seed_bytes_max)) {
    if (auto uid = uid_of(*text); !uid.empty()) return {std::move(uid), {}};
  }
  Seed seed{random_uuid(), {}};
  seed.is_written = keep_seed(storage_path, seed.uid, version, clock);
  return seed;
}

}  // namespace alloy::app
