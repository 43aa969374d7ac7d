#include "components/shared/file_tail/rotation/disk_folder.h"

#include <algorithm>
#include <limits>

#include "components/shared/file_tail/rotation/archives.h"
#include "components/shared/file_tail/rotation/rotation_evidence.h"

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

std::vector<std::string> DiskFolder::own_names() const {
  std::vector<std::string> names;
  for (const std::string& path : paths_) names.emplace_back(name_in(path));
  return names;
}

std::optional<FoundFile> DiskFolder::find_renamed(const Identity& identity) {
  return neighbours_ ? neighbours_->find(identity) : file_tail::find_renamed(around(), identity);
}

std::optional<FoundFile> DiskFolder::find_copy(
    const CopyWanted& wanted, const std::function<bool(const FoundFile&)>& is_alike) {
  // The logs of two instances of a program begin with the same lines, but only a copy is written
  // all at once.
  const auto may_be_copy = [&](const FoundFile& file) {
    if (wanted.size_min >= int64_t{Head::size_max} || is_clearly_rotated(name_in(file.path), *this))
      return true;
    return !is_excluded(file) && !is_being_written(file) &&
           file.info.modified_ns <= file.info.born_ns + second_ns;
  };
  return file_tail::find_copy(
      around(), wanted, [&](const FoundFile& file) { return is_alike(file) && may_be_copy(file); });
}

std::vector<FoundFile> DiskFolder::find_between(int64_t after_ns, int64_t before_ns) {
  return file_tail::find_between(around(), after_ns, before_ns);
}

bool DiskFolder::is_read_elsewhere(const FoundFile& found) {
  return turn_.environment.is_target(found.path) ||
         turn_.environment.open_files.find_other(found, turn_.tail) != nullptr;
}

bool DiskFolder::is_excluded(const FoundFile& found) {
  // A pattern that matches the log itself belongs to another target.
  const auto excludes = [&](const Glob& pattern) {
    return pattern.matches(found.path) && !pattern.matches(turn_.key.path);
  };
  return std::ranges::any_of(turn_.settings->excluded, excludes) || is_of_other_log(found);
}

bool DiskFolder::is_of_other_log(const FoundFile& found) {
  const FileTable* table = turn_.environment.table;
  if (table == nullptr) return false;
  // app.log.1 stays the past of app.log, even if another component collects the rotated files.
  const std::string_view name = name_before_compression(found.path);
  const auto is_past_of = [&](const std::string& own) {
    return name.starts_with(own) && is_clearly_rotated_name(own, name);
  };
  if (std::ranges::any_of(own_names(), is_past_of) &&
      (found.info.changed_ns > found.info.modified_ns || !is_being_written(found)))
    return false;
  const std::optional<ReadMark> last = turn_.state.current();
  if (!table->is_of_other_log(found, {turn_.marks(), paths_, last ? last->inode() : Inode()}))
    return false;
  report_neighbour(found);
  return true;
}

bool DiskFolder::is_being_written(const FoundFile& found) {
  return has_writer(found.file.get()) == true;
}

void DiskFolder::report_neighbour(const FoundFile& found) {
  if (std::exchange(reported_neighbour_, found.path) == found.path) return;
  turn_.logger().info("a file with a rotated name seems to be another log, and is left alone",
                      {{"path", turn_.key.path}, {"other", found.path}});
}

std::optional<std::string> DiskFolder::find_archive_of(const KnownFile& file) {
  for (Archive& archive : find_archives(around(), first_change(file) - 1)) {
    std::string path = archive.file.path;
    if (ArchiveReader(std::move(archive)).has_content_of(file.identity)) return path;
  }
  return std::nullopt;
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

std::vector<Unread> DiskFolder::unpack_unread(
    const ReadHistory& history, const Window& window, std::span<const Bytes> taken,
    const std::function<bool(const FoundFile&)>& was_rotated) {
  const TailEnvironment& environment = turn_.environment;
  std::vector<Unread> unread;
  for (Archive& archive : find_archives(around(), window.written_ns)) {
    const FileInfo info = archive.file.info;
    // Their times may be rounded up to the next second.
    if (info.modified_ns - second_ns > window.before_ns) break;
    if (info.is_birth_known && info.born_ns < window.after_ns) continue;
    const auto& is_target = turn_.settings->is_compressed_target;
    if ((is_target && is_target(archive.file.path)) || is_of_other_log(archive.file)) continue;
    const bool is_unwanted = is_excluded(archive.file);
    const std::string path = archive.file.path;
    ArchiveReader reader(std::move(archive));
    const int64_t known = part_of_archive_read(history, reader).value_or(0);
    const auto is_made_of = [&](Bytes file) { return reader.is_made_of(file.descriptor()); };
    if (!reader.has_more_than(known) || std::ranges::any_of(taken, is_made_of)) continue;
    if (known == 0 && !was_rotated({.path = path, .info = info})) continue;
    if (is_unwanted) {
      turn_.logger().warn("a rotated file that nobody has read is left out, since it is excluded",
                          {{"path", turn_.key.path}, {"other", path}});
      continue;
    }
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
