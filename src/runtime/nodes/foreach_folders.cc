// Takes over the folders that children of a foreach had under their former names.
#include <filesystem>
#include <map>
#include <set>

#include "base/text.h"
#include "runtime/nodes/foreach_node.h"

namespace alloy::runtime {
namespace {

std::string without_other_letters(std::string_view fingerprint) {
  std::string former;
  while (!fingerprint.empty()) {
    const char32_t c = next_code_point(fingerprint);
    former += c < 0x80 ? static_cast<char>(c) : '_';
  }
  return former;
}

void rename_folders(const std::string& folder, std::span<const std::string> former_fingerprints,
                    std::span<const std::string> fingerprints, const Logger& logger) {
  if (std::ranges::equal(fingerprints, former_fingerprints)) return;
  const auto former_names = child_names(former_fingerprints);
  const auto names = child_names(fingerprints);
  const std::set<std::string_view> in_use(names.begin(), names.end());
  for (size_t i = 0; i < names.size(); ++i) {
    const auto from = std::filesystem::path(folder) / former_names[i];
    const auto to = std::filesystem::path(folder) / names[i];
    std::error_code problem;
    if (in_use.contains(former_names[i]) || !exists(from, problem) || exists(to, problem)) continue;
    rename(from, to, problem);
    if (problem) {
      logger.warn("can't take over the former folder of a foreach item",
                  {{"folder", to.string()}, {"err", problem.message()}});
    }
  }
}

}  // namespace

std::vector<std::string> child_names(std::span<const std::string> fingerprints) {
  std::vector<std::string> names;
  std::map<std::string_view, int> copies;
  for (const std::string& fingerprint : fingerprints)
    names.push_back(fmt::format("foreach_{}_{}", fingerprint, ++copies[fingerprint]));
  return names;
}

void take_over_former_folders(const std::string& folder, std::span<const std::string> fingerprints,
                              std::span<const std::string> spelled, const Logger& logger) {
  rename_folders(folder, spelled, fingerprints, logger);
  std::vector<std::string> in_ascii;
  for (const std::string& fingerprint : spelled)
    in_ascii.push_back(without_other_letters(fingerprint));
  rename_folders(folder, in_ascii, fingerprints, logger);
}

}  // namespace alloy::runtime
