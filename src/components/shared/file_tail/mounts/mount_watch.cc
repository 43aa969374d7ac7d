#include "components/shared/file_tail/mounts/mount_watch.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <set>
#include <sys/statvfs.h>

#include "base/file.h"
#include "base/system/thread.h"
#include "base/text.h"

namespace alloy::file_tail {
namespace {

bool is_network_type(std::string_view type) {
  constexpr std::array<std::string_view, 10> types = {"nfs",  "nfs4",   "cifs", "smb3", "smbfs",
                                                      "ceph", "lustre", "gpfs", "afs",  "9p"};
  return type.starts_with("fuse.") || std::ranges::find(types, type) != types.end();
}

// The mount table writes spaces and similar characters as octal escapes, such as "\040".
std::string unescape(std::string_view text) {
  constexpr size_t digits = 3;
  std::string result;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\\' || i + digits >= text.size()) {
      result += text[i];
      continue;
    }
    int code = 0;
    for (size_t digit = 1; digit <= digits; ++digit) code = code * 8 + (text[i + digit] - '0');
    result += static_cast<char>(code);
    i += digits;
  }
  return result;
}

}  // namespace

std::vector<std::string> network_mounts(std::string_view table) {
  constexpr size_t place_of_folder = 4;
  std::vector<std::string> mounts;
  for (const std::string_view line : split(table, '\n')) {
    const size_t end = line.find(" - ");
    if (end == std::string_view::npos) continue;
    const auto fields = split(line.substr(0, end), ' ');
    const std::string_view rest = line.substr(end + 3);
    if (fields.size() > place_of_folder && is_network_type(rest.substr(0, rest.find(' '))))
      mounts.push_back(unescape(fields[place_of_folder]));
  }
  return mounts;
}

bool HangingMounts::has(std::string_view path) const {
  return std::ranges::any_of(folders_, [path](const std::string& folder) {
    if (folder == "/" || path == folder) return true;
    return path.starts_with(folder) && path[folder.size()] == '/';
  });
}

bool HangingMounts::concern(std::string_view path) const {
  if (folders_.empty()) return false;
  if (has("/")) return true;
  constexpr int links_max = 40;    // The kernel follows at most this many symlinks per path.
  std::vector<std::string> parts;  // The remaining path components, in reverse order.
  const auto go_through = [&parts](const std::filesystem::path& way) {
    const std::vector<std::string> more(way.begin(), way.end());
    parts.insert(parts.end(), more.rbegin(), more.rend());
  };
  std::error_code error;
  go_through(std::filesystem::absolute(path, error).lexically_normal());
  std::string reached;  // The resolved path so far; it is empty for the root.
  for (int links = 0; !parts.empty();) {
    const std::string part = std::move(parts.back());
    parts.pop_back();
    if (part == "/") {
      reached.clear();
    } else if (part == "..") {
      reached.erase(std::min(reached.rfind('/'), reached.size()));
    } else if (!part.empty() && part != ".") {
      reached += "/" + part;
      if (has(reached)) return true;
      // Reading a symbolic link doesn't access its target, so it can't hang on the mount.
      const std::filesystem::path target = std::filesystem::read_symlink(reached, error);
      if (error || ++links > links_max) continue;
      reached.erase(reached.rfind('/'));
      go_through(target);
    }
  }
  return false;
}

MountWatch::System MountWatch::real_system() {
  return {.list =
              [] {
                const auto table = read_file("/proc/self/mountinfo");
                return table ? network_mounts(*table) : std::vector<std::string>();
              },
          // Unlike stat(), statvfs() is never answered from a cache.
          .ask =
              [](const std::string& mount) {
                struct statvfs info = {};
                ::statvfs(mount.c_str(), &info);
              }};
}

// The query threads share this state, because they may outlive the MountWatch.
struct MountWatch::Queries {
  Mutex mutex;
  ConditionVariable answered;
  // The names of the mounts and other jobs whose threads haven't finished.
  std::set<std::string> open GUARDED_BY(mutex);
};

MountWatch::MountWatch(System system)
    : system_(std::move(system)), queries_(std::make_shared<Queries>()) {}

// Does the work on a thread of its own. Returns false if that takes too long, or if earlier work of
// this name isn't done yet.
bool MountWatch::is_done_in_time(const std::string& name, std::function<void()> work) const {
  {
    const MutexLock lock(queries_->mutex);
    if (!queries_->open.insert(name).second) return false;
  }
  auto thread = start_thread([queries = queries_, work = std::move(work), name] {
    work();
    const MutexLock lock(queries->mutex);
    queries->open.erase(name);
    queries->answered.notify_all();
  });
  MutexLock lock(queries_->mutex);
  if (!thread) {
    queries_->open.erase(name);  // Without a thread, the mount is assumed to answer.
    return true;
  }
  const auto deadline = std::chrono::steady_clock::now() + system_.timeout;
  while (queries_->open.contains(name))
    if (!queries_->answered.wait_until(queries_->mutex, deadline)) break;
  const bool is_done = !queries_->open.contains(name);
  lock.unlock();
  // A stuck thread is detached. It may never return, and it only uses shared state.
  is_done ? thread->join() : thread->detach();
  return is_done;
}

HangingMounts MountWatch::look() {
  const SerialLock looking(looking_);
  std::vector<std::string> folders = system_.list();
  std::erase_if(folders, [this](const std::string& mount) {
    return is_done_in_time(mount, [ask = system_.ask, mount] { ask(mount); });
  });
  const MutexLock lock(mutex_);
  hanging_ = HangingMounts(std::move(folders));
  return hanging_;
}

void MountWatch::touch_files(std::function<void()> touch) const {
  const std::string name;  // The empty name can't collide with a mount.
  is_done_in_time(name, [system = system_, touch = std::move(touch)] {
    for (const std::string& mount : system.list()) system.ask(mount);
    touch();
  });
}

HangingMounts MountWatch::hanging() const {
  const MutexLock lock(mutex_);
  return hanging_;
}

}  // namespace alloy::file_tail
