#include "components/prometheus/exporter/cadvisor/groups.h"

#include <algorithm>
#include <filesystem>
#include <set>
#include <unistd.h>

#include "base/file.h"
#include "base/text.h"
#include "text/number_text.h"

namespace alloy::prometheus::exporter_cadvisor {
namespace {

constexpr size_t file_size_max = 4 << 20;
constexpr std::string_view unified_place = "/sys/fs/cgroup";

void list_below(const std::filesystem::path& top, std::set<std::string>& found) {
  std::error_code error;
  std::filesystem::recursive_directory_iterator entry(
      top, std::filesystem::directory_options::skip_permission_denied, error);
  const std::filesystem::recursive_directory_iterator end;
  while (!error && entry != end) {
    std::error_code ignored;
    const std::string& path = entry->path().native();
    if (entry->is_directory(ignored) && !path.ends_with(".mount"))
      found.insert(path.substr(top.native().size()));
    entry.increment(error);  // Groups may come and go during the walk.
  }
}

}  // namespace

const std::string& machine_root() {
  static const std::string root = ::access("/rootfs/proc", F_OK) == 0 ? "/rootfs" : "";
  return root;
}

std::optional<std::string> read_text(const std::string& path) {
  auto text = read_file(path, file_size_max);
  if (!text) return std::nullopt;
  return *std::move(text);
}

std::optional<double> to_number(std::string_view text) { return parse_double(trim(text)); }

std::optional<double> read_number(const std::string& path) {
  const auto text = read_text(path);
  return text ? to_number(*text) : std::nullopt;
}

std::vector<std::string_view> words_of(std::string_view text) {
  std::vector<std::string_view> words;
  while (true) {
    text.remove_prefix(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
    if (text.empty()) return words;
    const size_t end = std::min(text.find_first_of(" \t\r\n"), text.size());
    words.push_back(text.substr(0, end));
    text.remove_prefix(end);
  }
}

GroupFiles::GroupFiles(std::string_view mounts) {
  // Each line has the device, mount point, type and options.
  each_line(mounts, [&](const std::vector<std::string_view>& words) {
    if (words.size() < 4) return;
    if (words[2] == "cgroup2" && words[1] == unified_place) unified_ = words[1];
    if (words[2] != "cgroup") return;
    for (const std::string_view option : split(words[3], ','))
      controllers_.emplace(option, words[1]);  // Options such as "rw" are added too, harmlessly.
  });
}

std::vector<std::string> GroupFiles::list() const {
  std::set<std::string> found = {"/"};
  if (is_unified()) {
    list_below(unified_, found);
  } else {
    for (const std::string_view controller : {"cpu", "cpuacct", "memory", "blkio", "pids"})
      if (const auto place = controllers_.find(controller); place != controllers_.end())
        list_below(place->second, found);
  }
  return {found.begin(), found.end()};
}

std::string GroupFiles::path(std::string_view controller, std::string_view group,
                             std::string_view file) const {
  std::string result = unified_;
  if (!is_unified()) {
    const auto place = controllers_.find(controller);
    if (place == controllers_.end()) return "";
    result = place->second;
  }
  if (group != "/") result += group;
  if (file.empty()) return result;
  result += '/';
  result += file;
  return result;
}

std::map<std::string, double, std::less<>> GroupFiles::table(std::string_view controller,
                                                             std::string_view group,
                                                             std::string_view file) const {
  std::map<std::string, double, std::less<>> table;
  each_line(text(controller, group, file).value_or(""),
            [&](const std::vector<std::string_view>& words) {
              if (words.size() != 2) return;
              if (const auto value = to_number(words[1])) table.emplace(words[0], *value);
            });
  return table;
}

std::vector<std::string> GroupFiles::processes(std::string_view group) const {
  std::vector<std::string> found;
  for (const std::string_view controller : {"cpu", "memory", "pids"}) {
    const auto all = text(controller, group, "cgroup.procs");
    if (!all) continue;
    for (const std::string_view process : words_of(*all)) found.emplace_back(process);
    if (!found.empty()) break;
  }
  return found;
}

}  // namespace alloy::prometheus::exporter_cadvisor
