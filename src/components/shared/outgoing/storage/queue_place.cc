#include "components/shared/outgoing/storage/queue_place.h"

#include <filesystem>

#include <climits>
#include <fmt/format.h>

#include "queue/record.h"

namespace alloy::outgoing {
namespace {

std::string storage_note_of(const QueuePlace& place) { return place.own() + ".storage"; }

std::string read_storage_note(const QueuePlace& place, queue::FileSystem& files) {
  const auto file = files.open(storage_note_of(place), queue::OpenMode::read_only);
  if (!file) return {};
  std::string path(PATH_MAX, '\0');
  path.resize((*file)->read_at(0, path).value_or(0));
  return path;
}

}  // namespace

std::vector<std::string> QueuePlace::other_folders(queue::FileSystem& files) const {
  std::vector<std::string> all = former;
  all.push_back(own());
  all.push_back(read_storage_note(*this, files));
  std::erase_if(all, [&](const std::string& folder) {
    std::error_code ignored;
    return folder.empty() || folder == path() || files.is_missing(folder) ||
           std::filesystem::equivalent(folder, path(), ignored);
  });
  return all;
}

Result<> QueuePlace::note_storage(queue::FileSystem& files) const {
  if (read_storage_note(*this, files) == stored) return {};
  TRY(files.remove(storage_note_of(*this)));
  if (stored.empty()) return {};
  TRY(files.create_folder(std::filesystem::path(own()).parent_path()));
  TRY(const auto file, files.open(storage_note_of(*this), queue::OpenMode::create));
  const std::string_view parts[] = {stored};
  return file->write_at(0, parts);
}

QueuePlace QueuePlace::for_removed(std::string_view key) const {
  return {fmt::format("{}{}{:08x}", component, removed_output_mark,
                      static_cast<uint32_t>(queue::checksum(key))),
          inner};
}

}  // namespace alloy::outgoing
