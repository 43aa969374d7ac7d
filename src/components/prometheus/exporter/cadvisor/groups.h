// The kernel's control groups, of the first or the second version, and reading their files.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace alloy::prometheus::exporter_cadvisor {

// Returns the host's root folder: "/rootfs" in a container that has it mounted there, else "".
const std::string& machine_root();
// The text of a small file; nothing if it can't be read.
std::optional<std::string> read_text(const std::string& path);
// Reads a file that contains one number. Returns nothing for "max" and the like.
std::optional<double> read_number(const std::string& path);
std::optional<double> to_number(std::string_view text);
std::vector<std::string_view> words_of(std::string_view text);

// Calls each(words) for each line of a text.
template <class Each>
void each_line(std::string_view text, Each each) {
  while (!text.empty()) {
    const size_t end = text.find('\n');
    if (const auto words = words_of(text.substr(0, end)); !words.empty()) each(words);
    if (end == text.npos) return;
    text.remove_prefix(end + 1);
  }
}

class GroupFiles {
 public:
  // Finds where the groups are mounted, from the text of /proc/self/mounts.
  explicit GroupFiles(std::string_view mounts);

  // Tells whether the system uses version 2, which has a single hierarchy.
  bool is_unified() const { return !unified_.empty(); }
  // All groups: "/", "/system.slice", "/system.slice/ssh.service". Those that systemd has for each
  // mount are left out: no process is in them.
  std::vector<std::string> list() const;

  // A file of a group; `controller` matters in the first version only.
  std::string path(std::string_view controller, std::string_view group,
                   std::string_view file) const;
  std::optional<std::string> text(std::string_view controller, std::string_view group,
                                  std::string_view file) const {
    return read_text(path(controller, group, file));
  }
  std::optional<double> number(std::string_view controller, std::string_view group,
                               std::string_view file) const {
    return read_number(path(controller, group, file));
  }
  // Reads a file with "name value" on each line, such as memory.stat.
  std::map<std::string, double, std::less<>> table(std::string_view controller,
                                                   std::string_view group,
                                                   std::string_view file) const;
  // The processes that are in a group itself, not in one below it.
  std::vector<std::string> processes(std::string_view group) const;

 private:
  std::string unified_;
  // The mount points of the controllers.
  std::map<std::string, std::string, std::less<>> controllers_;
};

}  // namespace alloy::prometheus::exporter_cadvisor
