#include "component/file_snapshot.h"

#include <cerrno>
#include <deque>
#include <filesystem>

#include "base/file.h"

namespace alloy {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view data_link = "..data";
constexpr int links_followed_max = 40;
constexpr int generation_attempts_max = 100;
// Kubernetes allows 1 MiB per object, and a projected volume may join several.
constexpr size_t generation_bytes_max = size_t{16} << 20;

struct PlaceInMount {
  fs::path mount;
  fs::path inside;
};

std::optional<PlaceInMount> place_in_mount(const std::string& path) {
  std::error_code error;
  const fs::path whole = fs::absolute(path, error);
  std::deque<fs::path> rest(whole.begin(), whole.end());
  fs::path done;
  const auto found_here = [&] {
    PlaceInMount place{done, {}};
    for (const fs::path& name : rest)
      if (!name.empty() && name != ".") place.inside /= name;
    return place;
  };
  for (int links = 0; !rest.empty() && links < links_followed_max;) {
    const fs::path name = rest.front();
    const fs::path target = fs::read_symlink(done / name, error);
    // The link of a key is removed after a swap, but the snapshot may still have the key.
    if (error == std::errc::no_such_file_or_directory) break;
    rest.pop_front();
    if (!error && name == data_link) return found_here();
    if (!error) {
      ++links;
      rest.insert(rest.begin(), target.begin(), target.end());
    } else if (name == "..") {
      done = done.parent_path();
    } else if (!name.empty() && name != ".") {
      done /= name;
    }
  }
  if (done.empty() || !fs::is_symlink(done / data_link, error)) return std::nullopt;
  return found_here();
}

fs::path present_generation(const fs::path& mount) {
  std::error_code ignored;
  return fs::read_symlink(mount / data_link, ignored);
}

// Returns nothing if the files are too large. Those that can't be read are left out.
std::optional<FileSnapshot::Files> read_generation(const fs::path& folder) {
  FileSnapshot::Files files;
  size_t bytes = 0;
  std::error_code error;
  for (fs::recursive_directory_iterator at(folder, error), end; !error && at != end;
       at.increment(error)) {
    std::error_code ignored;
    if (!at->is_regular_file(ignored)) continue;
    auto content = read_file(at->path(), generation_bytes_max - bytes);
    if (!content && content.error().kind() == ErrorKind::full) return std::nullopt;
    if (!content) continue;
    bytes += content->size();
    files.emplace(at->path().lexically_relative(folder), *std::move(content));
  }
  return files;
}

}  // namespace

struct FileSnapshot::Generation {
  fs::path name;
  Files files;  // The keys are relative to the mount.
};

std::string mount_of(const std::string& path) {
  const auto place = place_in_mount(path);
  return place ? place->mount.string() : "";
}

std::string behind_links(const std::string& path) {
  std::error_code ignored;
  return fs::canonical(path, ignored);
}

// Returns null if the generation can't be kept. Its files are then read as usual.
std::shared_ptr<const FileSnapshot::Generation> FileSnapshot::read_present(
    const std::string& mount) {
  for (int attempt = 0; attempt < generation_attempts_max; ++attempt) {
    const fs::path name = present_generation(mount);
    auto files = name.empty() ? std::nullopt : read_generation(mount / name);
    if (!files) break;
    // If the link still points to the same generation, none of its files were deleted meanwhile.
    if (present_generation(mount) == name)
      return std::make_shared<const Generation>(name, *std::move(files));
  }
  return nullptr;
}

std::shared_ptr<const FileSnapshot::Generation> FileSnapshot::generation_of(
    const std::string& mount) const {
  const MutexLock lock(mutex_);
  const auto [entry, is_new] = generations_.try_emplace(mount);
  if (is_new) entry->second = read_present(mount);
  return entry->second;
}

void FileSnapshot::catch_up(const std::string& config_path) const {
  const auto config = place_in_mount(config_path);
  const auto config_in = [&](const Generation& generation) {
    Files files = generation.files;
    std::erase_if(files, [&](const auto& file) {
      const fs::path name(file.first);
      return name != config->inside &&
             (name.parent_path() != config->inside || name.extension() != ".alloy");
    });
    return files;
  };
  const MutexLock lock(mutex_);
  for (auto& [mount, kept] : generations_) {
    if (kept == nullptr || kept->name == present_generation(mount)) continue;
    const auto next = read_present(mount);
    if (next && (!config || config->mount != mount || config_in(*kept) == config_in(*next)))
      kept = next;
  }
}

void FileSnapshot::include(const std::string& path) const {
  if (const auto place = place_in_mount(path)) generation_of(place->mount);
}

std::optional<FileSnapshot::Files> FileSnapshot::replaced_files(const std::string& path) const {
  const auto place = place_in_mount(path);
  const auto kept = place ? generation_of(place->mount) : nullptr;
  if (kept == nullptr || kept->name == present_generation(place->mount)) return std::nullopt;
  if (const auto found = kept->files.find(place->inside); found != kept->files.end())
    return Files{{path, found->second}};
  Files files;
  for (const auto& [name, content] : kept->files)
    if (const fs::path inside(name); inside.parent_path() == place->inside)
      files.emplace((path / inside.filename()).lexically_normal(), content);
  return files;
}

Result<std::string> FileSnapshot::read(const std::string& path) const {
  const auto place = place_in_mount(path);
  const auto kept = place ? generation_of(place->mount) : nullptr;
  Result<std::string> present = read_file(path);
  if (kept == nullptr || kept->name == present_generation(place->mount)) return present;
  if (const auto found = kept->files.find(place->inside); found != kept->files.end())
    return found->second;
  errno = ENOENT;
  return std::unexpected(Error::from_errno("open " + path));
}

std::string FileSnapshot::behind_links(const std::string& path) const {
  const auto place = place_in_mount(path);
  const auto kept = place ? generation_of(place->mount) : nullptr;
  std::string present = alloy::behind_links(path);
  if (kept == nullptr || kept->name == present_generation(place->mount)) return present;
  return place->mount / kept->name / place->inside;
}

}  // namespace alloy
