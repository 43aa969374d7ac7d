#include "components/shared/file_tail/rotation/disk_folder.h"

#include <algorithm>
#include <limits>

#include "components/shared/file_tail/rotation/archives.h"

namespace alloy::file_tail {
namespace {

// The earliest time that an archive of the file may have. logrotate gives it the one that the file
// had before the rotation, though lines may have come since.
int64_t first_change(const KnownFile& file) {
  return file.modified_ns == 0 ? file.begun_ns() : std::min(file.begun_ns(), file.modified_ns);
}

// Returns how much of the archive has been or is being read, or nothing if it is another file.
std::optional<int64_t> part_of_archive_read(const ReadHistory& history, ArchiveReader& archive) {
  const auto part_of = [&](const Identity& content) -> std::optional<int64_t> {
    if (!archive.has_content_of(content)) return std::nullopt;
    const int64_t end = content.print.end();
    const bool is_all = !archive.has_more_than(end);
    // Files may begin with the same few lines.
    return is_all || end >= int64_t{Head::size_max} ? std::optional(end) : std::nullopt;
  };
  for (const KnownFile& file : history.files) {
    if (file.bytes && archive.is_made_of(file.bytes->descriptor())) return file.size;
    if (const auto part = part_of(file.identity))
      return file.bytes ? std::numeric_limits<int64_t>::max() : *part;
  }
  for (const Identity& finished : history.finished)
    if (const auto part = part_of(finished)) return part;
  return std::nullopt;
}

}  // namespace

bool DiskFolder::prepare_search() {
  constexpr size_t needed = 48;  // As many rotated files as there may be beside one.
  std::vector<Descriptor> probes;
  while (probes.size() < needed) {
    auto probe = open_file("/dev/null");
    turn_.is_hindered = !probe && probe.error().kind() != ErrorKind::not_found;
    if (!probe) {
      if (turn_.is_hindered)
        turn_.report_once("can't look for rotated files", probe.error().message());
      return !turn_.is_hindered;
    }
    probes.push_back(*std::move(probe));
  }
  if (const auto room = turn_.marks().make_room(); !room) {
    turn_.is_hindered = true;
    turn_.report_once("can't look for rotated files", room.error().message());
  }
  find_paths();
  return !turn_.is_hindered;
}

void DiskFolder::find_paths() {
  paths_ = find_context(turn_.environment.directories, turn_.key.path).paths;
}

std::string_view DiskFolder::own_name() const {
  return std::string_view(turn_.key.path).substr(turn_.key.path.rfind('/') + 1);
}

std::optional<FoundFile> DiskFolder::find_renamed(const Identity& identity) {
  return neighbours_ ? neighbours_->find(identity) : file_tail::find_renamed(around(), identity);
}

std::optional<FoundFile> DiskFolder::find_copy(
    const CopyWanted& wanted, const std::function<bool(const FoundFile&)>& is_alike) {
  return file_tail::find_copy(around(), wanted, is_alike);
}

std::vector<FoundFile> DiskFolder::find_between(int64_t after_ns, int64_t before_ns) {
  return file_tail::find_between(around(), after_ns, before_ns);
}

bool DiskFolder::is_read_elsewhere(const FoundFile& found) {
  return turn_.environment.is_target(found.path) ||
         turn_.environment.open_files.find_other(found, turn_.tail) != nullptr;
}

bool DiskFolder::has_archives(int64_t written_after_ns) {
  return !find_archives(around(), written_after_ns).empty();
}

std::optional<FoundFile> DiskFolder::unpack_rest(const KnownFile& file) {
  const TailEnvironment& environment = turn_.environment;
  for (Archive& archive : find_archives(around(), first_change(file) - 1)) {
    ArchiveReader reader(std::move(archive));
    if (!reader.has_content_of(file.identity)) continue;
    auto unpacked = reader.unpack(file.position, environment.data_folder, environment.is_stopped);
    if (unpacked) return *std::move(unpacked);
    const ErrorKind kind = unpacked.error().kind();
    turn_.is_hindered = kind == ErrorKind::full || kind == ErrorKind::stopped;
    if (kind != ErrorKind::stopped)
      turn_.report_once("can't unpack a rotated file", unpacked.error().message());
    if (turn_.is_hindered) break;
  }
  return std::nullopt;
}

std::vector<Unread> DiskFolder::unpack_unread(const ReadHistory& history, const Window& window,
                                              std::span<const Bytes> taken) {
  const TailEnvironment& environment = turn_.environment;
  std::vector<Unread> unread;
  for (Archive& archive : find_archives(around(), window.written_ns)) {
    const FileInfo info = archive.file.info;
    // Their times may be rounded up to the next second.
    if (info.modified_ns - second_ns > window.before_ns) break;
    if (info.is_birth_known && info.born_ns < window.after_ns) continue;
    const std::string path = archive.file.path;
    ArchiveReader reader(std::move(archive));
    const int64_t known = part_of_archive_read(history, reader).value_or(0);
    const auto is_made_of = [&](Bytes file) { return reader.is_made_of(file.descriptor()); };
    if (!reader.has_more_than(known) || std::ranges::any_of(taken, is_made_of)) continue;
    auto unpacked = reader.unpack(known, environment.data_folder, environment.is_stopped);
    if (unpacked) {
      unread.push_back({*std::move(unpacked), known});
      continue;
    }
    turn_.is_hindered = unpacked.error().kind() == ErrorKind::stopped;
    if (turn_.is_hindered) break;
    turn_.counters.lost_bytes += static_cast<uint64_t>(info.size);
    turn_.logger().error("can't unpack a rotated file that nobody has read",
                         {{"path", path}, {"error", unpacked.error()}});
  }
  return unread;
}

// It counts as changed when the folder with the rotated files has.
std::optional<int64_t> DiskFolder::changed_ns() {
  const auto folder = inspect(folder_of(turn_.key.path));
  if (!folder) return std::nullopt;
  int64_t changed = folder->changed_ns;
  for (const std::string& path : std::span(paths_).subspan(1))
    if (const auto other = inspect(folder_of(path))) changed = std::max(changed, other->changed_ns);
  return changed;
}

}  // namespace alloy::file_tail
