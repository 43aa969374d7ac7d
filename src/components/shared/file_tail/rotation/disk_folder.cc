#include "components/shared/file_tail/rotation/disk_folder.h"

#include <algorithm>

#include "components/shared/file_tail/rotation/archives.h"
#include "components/shared/file_tail/rotation/rotation_evidence.h"
#include "components/shared/file_tail/tail.h"

namespace alloy::file_tail {
namespace {

constexpr std::string_view unproven_reason =
    "nothing shows whether it is this log's or another one's";
constexpr std::string_view unknown_endings[] = {".xz", ".zip", ".lz4", ".lzma", ".lzo", ".Z"};

// logrotate, Logback and log4j rotate to app.1.log, while worker logs are usually called app-1.log.
bool has_counter_between_dots(std::string_view name, const Folder& folder) {
  const std::string_view stem = name.substr(0, name.rfind('.'));
  return has_small_counter(name, folder) &&
         stem.substr(0, stem.find_last_not_of("0123456789") + 1).ends_with('.');
}

bool is_packed(const FoundFile& file) { return compression_of(file) != Compression::none; }

// Filters out archives that are named like plain files. Those ending in .tmp are unfinished.
std::vector<FoundFile> without_archives(const Turn& turn, std::vector<FoundFile> files) {
  std::erase_if(files, [&](const FoundFile& file) {
    return file.path.ends_with(".tmp") ? is_archive(file.file.get())
                                       : !turn.is_compressed() && is_packed(file);
  });
  return files;
}

// The archive of a copy may get the time of the log, which is older than the copy.
std::vector<Archive> archives_since(const KnownFile& file, const RotationContext& around) {
  const bool has_births =
      file.identity.born_ns != 0 && file.begun_ns() <= file_time_now() + second_ns;
  const int64_t since = (has_births ? file.begun_ns() : file.first_change_ns()) - 1;
  return find_archives(around, since, since);
}

}  // namespace

void DiskFolder::find_paths() {
  names_at_start_.reset();
  paths_ = find_context(turn_.environment.directories, turn_.key.path).paths;
  if (turn_.is_compressed()) return;
  const std::vector<ReadMark> marks = turn_.marks().find(turn_.key);
  if (marks.empty()) return;
  // Any file may reveal the naming scheme of rotated files, but only the newest can change it.
  if (proven_name().empty()) learn_proven_name(marks);
  if (!proven_name().empty()) learn_proven_name({marks.back()});
}

// Learns the form of this log's rotated names from a file that has the log's inode or text. Without
// such proof, a similar name may belong to another log.
void DiskFolder::learn_proven_name(const std::vector<ReadMark>& marks) {
  std::vector<uint64_t> moved;
  for (const ReadMark mark : marks)
    if (!mark.is_only_known() && (mark != marks.back() || !turn_.state.is_at_path(mark.inode())))
      moved.push_back(mark.inode().number);
  const RotationContext similar = around().with_similar_names();
  for (const std::string& path : paths_) {
    const std::string_view own = name_in(path);
    const auto is_unproven = [&](std::string_view other) {
      const std::string_view name = name_before_compression(other);
      return has_form_of(own, name, name) && !is_clearly_rotated(name, *this);
    };
    const auto pick = [&](const Listing& listing) {
      Listing picked = similar.pick(listing, own, [&](std::string_view name) {
        return similar.fits(own, name_before_compression(name)) && is_unproven(name);
      });
      for (const DirectoryEntry& entry :
           moved.empty() ? std::span<const DirectoryEntry>() : listing)
        if (std::ranges::count(moved, entry.inode) > 0 && is_unproven(entry.name))
          picked.push_back(entry);
      return picked;
    };
    const auto found =
        open_all(turn_.environment.directories, folder_of(path), pick, [&](const FoundFile& file) {
          return !is_named_after_other(file.path) && has_content_of_log(file, marks);
        });
    if (!found.empty())
      return turn_.state.set_proven_name(name_before_compression(found.front().path));
  }
}

// app-2.log.1 is a rotated file of app-2.log, although its name is similar to app.log too.
bool DiskFolder::is_named_after_other(const std::string& path) const {
  const std::string_view name = name_before_compression(path);
  size_t own_size = 0;
  for (const std::string& own : own_names())
    if (has_form_of(own, name, name)) own_size = std::max(own_size, own.size());
  return std::ranges::any_of(possible_original_names(name), [&](const std::string& other) {
    const auto is_its = [&](const std::string& own) {
      return own == other || is_clearly_rotated_name(own, other);
    };
    return other.size() > own_size && std::ranges::none_of(own_names(), is_its) &&
           (inspect(folder_of(path) + other) ||
            inspect(folder_of(behind_links(turn_.key.path)) + other));
  });
}

bool DiskFolder::is_unusual(const std::string& path) const {
  const std::string_view name = name_before_compression(path);
  const auto is_usual = [&](const std::string& own) { return is_rotated_name(own, name); };
  const auto is_similar = [&](const std::string& own) { return is_similar_name(own, name); };
  return std::ranges::none_of(own_names(), is_usual) &&
         std::ranges::any_of(own_names(), is_similar) && !is_named_after_other(path);
}

bool DiskFolder::has_content_of_log(const FoundFile& found, const std::vector<ReadMark>& marks) {
  std::optional<ArchiveReader> archive;
  const auto has_text = [&](const Identity& read) {
    if (!is_packed(found)) return has_content_of(found, read);
    if (!archive) archive.emplace(found);
    return archive->has_content_of(read);
  };
  for (ReadMark mark : marks) {
    const Identity read = mark.identity();
    // A file that began like the current log is a copy if the log has since lost that text.
    const bool is_noted = mark.is_possible_copy() && mark.seen_ns() >= marks.back().begun_ns();
    if (mark.is_only_known() && !is_noted) continue;
    if (!is_noted && is_same_file(found, read)) return !turn_.state.is_at_path(found.info.inode);
    // A finished file's ReadMark already refers to its uncompressed copy, if there is one.
    if (mark.is_finished() && !is_noted && !is_packed(found)) continue;
    // An unpacked file has the time of its archive, which may be rounded up.
    const int64_t made =
        std::max(found.info.born_ns, is_packed(found) ? found.info.modified_ns + second_ns : 0);
    if (made < read.born_ns || !has_text(read) ||
        find_renamed(is_noted ? marks.back().identity() : read) || !may_be_copy(found, read))
      continue;
    if (is_noted && marks.back().offset() >= read.print.end()) mark.set_offset(read.print.end());
    return true;
  }
  return false;
}

// The logs of two instances of a program begin with the same lines. So unless more than a header
// matches, a copy needs a fitting name, and a plain copy must have been written all at once.
bool DiskFolder::may_be_copy(const FoundFile& file, const Identity& text) {
  return text.print.end() >= header_bytes_max ||
         (is_clearly_rotated(name_before_compression(file.path), *this) &&
          !has_lone_counter(file, *this)) ||
         (looks_like_copy(file) && !is_banner(text, file));
}

bool DiskFolder::looks_like_copy(const FoundFile& file) {
  const std::string_view name = name_before_compression(file.path);
  const auto is_usual = [&](const std::string& own) {
    return own == name || is_rotated_name(own, name);
  };
  const auto adds_port_or_process = [&](const std::string& own) {
    return is_usual(own) && name.size() >= own.size() + sizeof "8080" &&
           name.size() <= own.size() + sizeof "4194304";
  };
  const auto is_within = [&](const std::string& own) { return name.contains(own); };
  const bool has_unusual_name = is_unusual(file.path);
  return (has_unusual_name || std::ranges::any_of(own_names(), is_usual)) &&
         std::ranges::none_of(own_names(), adds_port_or_process) && !is_excluded(file) &&
         !is_being_written(file) &&
         (is_packed(file) || has_counter_between_dots(name, *this) ||
          (has_unusual_name && std::ranges::any_of(own_names(), is_within)) ||
          file.info.modified_ns <= file.info.born_ns + second_ns);
}

// Tells whether another file has the same text, which then can't identify the log. A live log is
// never compressed, so for an archive only files clearly rotated since the text began count.
bool DiskFolder::is_banner(const Identity& text, const FoundFile& file) {
  const auto is_rival = [&](const FoundFile& other) {
    return other.info.inode != file.info.inode &&
           (!is_packed(file) || (other.info.changed_ns > text.born_ns &&
                                 is_clearly_rotated(name_before_compression(other.path), *this)));
  };
  std::vector<FoundFile> plain = find_similar(0, no_time_limit);
  if (auto log = open_found(turn_.key.path)) plain.push_back(*std::move(log));
  for (const FoundFile& other : plain)
    if (is_rival(other) && has_content_of(other, text)) return true;
  for (Archive& other : find_archives(around().with_similar_names(), 0))
    if (is_rival(other.file) && ArchiveReader(std::move(other)).has_content_of(text)) return true;
  return text.head.empty();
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
  return file_tail::find_copy(around(), wanted, [&](const FoundFile& file) {
    return is_alike(file) &&
           may_be_copy(file, {.head = Head::of_file(file.bytes(), wanted.size_min),
                              .print = Print::of_file(file.bytes(), wanted.size_min)});
  });
}

std::vector<FoundFile> DiskFolder::find_between(int64_t after_ns, int64_t before_ns) {
  return without_archives(turn_, file_tail::find_between(around(), after_ns, before_ns));
}

std::vector<FoundFile> DiskFolder::find_similar(int64_t after_ns, int64_t before_ns) {
  return without_archives(
      turn_, file_tail::find_between(around().with_similar_names(), after_ns, before_ns));
}

bool DiskFolder::is_read_elsewhere(const FoundFile& found) {
  // Another target on this file doesn't count if its label set also reads the live log (it gets its
  // own copy of the lines) or excludes that log.
  const auto knows_log = [&](const std::shared_ptr<Tail>& other) {
    const PositionKey log{turn_.key.path, other->key().labels};
    return turn_.environment.is_target_key(log) || turn_.settings->leaves_out(log);
  };
  // A log's target reads the log's rotated files, so targets for those files wait; see find_log().
  const auto waits = [&] {
    const bool was_renamed = found.info.changed_ns > found.info.modified_ns;
    const std::string_view name = name_before_compression(found.path);
    return (is_clearly_rotated(name, *this) || (was_renamed && has_small_counter(name, *this))) &&
           found.path.starts_with(folder_of(turn_.key.path)) &&
           (turn_.environment.is_target_key({found.path, turn_.key.labels}) ||
            std::ranges::any_of(turn_.environment.targets_of(found.path), knows_log));
  };
  return (turn_.environment.is_target(found.path) && !waits()) ||
         turn_.environment.open_files.find_other(found, turn_.tail) != nullptr;
}

bool DiskFolder::is_excluded(const FoundFile& found) {
  // An exclusion pattern that matches the log itself must belong to another target.
  const auto excludes = [&](const Glob& pattern) {
    return pattern.matches(found.path) && !pattern.matches(turn_.key.path);
  };
  if (std::ranges::any_of(turn_.settings->excluded, excludes) || is_of_other_log(found))
    return true;
  if (!is_in_shared_folder(found.path)) return false;
  if (!is_packed(found) && is_clearly_rotated(name_in(found.path), *this))
    count_lost(found, found.info.size, unproven_reason);
  return true;
}

bool DiskFolder::is_of_other_log(const FoundFile& found) {
  if (other_logs_.contains({found.info.born_ns, found.path})) return true;
  if (is_in_foreign_folder(found.path)) {
    leaves_folder_open(found) ? count_doubtful(found) : report_neighbour(found);
    return true;
  }
  if (is_rotated_from_neighbour(found.path) || is_named_unlike_rotation(found)) {
    report_neighbour(found);
    return true;
  }
  const FileTable* table = turn_.environment.table;
  if (table == nullptr) return false;
  // app.log.1 still belongs to app.log, even if another component collects the rotated files.
  const std::string_view name = name_before_compression(found.path);
  const auto is_past_of = [&](const std::string& own) {
    return name.starts_with(own) ? is_clearly_rotated_name(own, name)
                                 : has_counter_between_dots(name, *this) &&
                                       is_clearly_rotated_name(own, name, proven_name());
  };
  if (std::ranges::any_of(own_names(), is_past_of) &&
      (found.info.changed_ns > found.info.modified_ns || !is_being_written(found)) &&
      !is_beyond_count(found, *this))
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

void DiskFolder::note_other_log(const FoundFile& found) {
  constexpr size_t noted_max = 64;
  other_logs_.emplace(found.info.born_ns, found.path);
  if (other_logs_.size() > noted_max) other_logs_.erase(other_logs_.begin());
}

void DiskFolder::count_doubtful(const FoundFile& found) {
  if (!is_packed(found) && turn_.environment.is_target(found.path)) return;
  count_lost(found, found.text_size(), unproven_reason);
}

void DiskFolder::report_neighbour(const FoundFile& found) {
  if (std::exchange(reported_neighbour_, found.path) == found.path) return;
  turn_.logger().info("a file with a rotated name seems to be another log, and is left alone",
                      {{"path", turn_.key.path}, {"other", found.path}});
}

std::optional<std::string> DiskFolder::find_archive_of(const KnownFile& file) {
  for (const Archive& archive : archives_since(file, around())) {
    if (ArchiveReader(archive.file).has_content_of(file.identity) &&
        may_be_copy(archive.file, file.identity))
      return archive.file.path;
  }
  return std::nullopt;
}

bool DiskFolder::has_archives(int64_t written_after_ns) {
  // An archive created before that time was only appended to, and is left to unpack_appended().
  return std::ranges::any_of(find_archives(around(), written_after_ns), [&](const Archive& each) {
    return !each.file.info.is_birth_known || each.file.info.born_ns > written_after_ns;
  });
}

std::optional<FoundFile> DiskFolder::unpack_rest(const KnownFile& file, const FileFilter& is_it) {
  return unpack_first(archives_since(file, around()), file, is_it);
}

std::optional<FoundFile> DiskFolder::unpack_appended(const KnownFile& file,
                                                     const FileFilter& is_it) {
  std::vector<Archive> archives;
  for (Archive& archive : archives_since(file, around()))
    if (narrow_to_appended(archive, file)) archives.push_back(std::move(archive));
  turn_.is_hindered |= turn_.environment.is_stopped();
  return unpack_first(archives, file, is_it);
}

std::optional<FoundFile> DiskFolder::unpack_first(std::span<const Archive> archives,
                                                  const KnownFile& file, const FileFilter& is_it) {
  const TailEnvironment& environment = turn_.environment;
  for (const Archive& archive : archives) {
    ArchiveReader reader(archive.file, archive.packed);
    if (!reader.has_content_of(file.identity) || !may_be_copy(archive.file, file.identity))
      continue;
    FoundFile content = reader.content(environment.is_stopped);
    // The text is older than its archive, however long the compression took.
    if (archive.file.info.is_birth_known)
      content.info.born_ns = std::min(content.info.born_ns, archive.file.info.born_ns);
    if (!is_it(content) && !environment.is_stopped()) continue;
    const int64_t from =
        turn_.settings->read.reads_earlier ? 0 : file.position - file.unsettled_bytes;
    auto unpacked = reader.unpack(from, environment.data_folder, environment.is_stopped);
    if (unpacked) return *std::move(unpacked);
    const ErrorKind kind = unpacked.error().kind();
    turn_.is_hindered = kind == ErrorKind::full || kind == ErrorKind::stopped;
    if (kind != ErrorKind::stopped)
      turn_.report_once("can't unpack a rotated file", unpacked.error().message());
    if (turn_.is_hindered) break;
  }
  return std::nullopt;
}

std::vector<Unread> DiskFolder::unpack_unread(const Window& window, const UnreadPart& part) {
  const TailEnvironment& environment = turn_.environment;
  std::vector<Unread> unread;
  for (Archive& archive : find_archives(around(), window.written_ns)) {
    const FoundFile& file = archive.file;
    const int64_t packed_size = file.info.size;
    if (file.info.is_birth_known && file.info.born_ns < window.after_ns) continue;
    // An archive under the log's own name only counts if its content is known.
    if (std::ranges::count(own_names(), name_before_compression(file.path)) > 0) continue;
    const auto& is_target = turn_.settings->is_compressed_target;
    if (is_target && is_target(file.path) &&
        (!is_clearly_rotated(name_before_compression(file.path), *this) || is_read_elsewhere(file)))
      continue;
    if (is_of_other_log(file)) continue;
    const bool is_unwanted = is_excluded(file);
    const bool is_unfinished = is_being_written(file);
    ArchiveReader reader(std::move(archive));
    const FoundFile content = reader.content(environment.is_stopped);
    const auto offset = unread_by_others(content, part(content));
    if (offset && is_unwanted) {
      count_lost(content, content.info.size - *offset,
                 is_in_shared_folder(content.path) ? unproven_reason : "it is excluded");
    } else if (offset) {
      auto unpacked = reader.unpack(turn_.settings->read.reads_earlier ? 0 : *offset,
                                    environment.data_folder, environment.is_stopped);
      if (unpacked)
        unread.push_back({*std::move(unpacked), *offset});
      else
        count_lost(content, content.info.size - *offset, unpacked.error().message());
    } else if (reader.has_failed() && content.info.size == 0 && !is_unfinished) {
      count_lost(content, packed_size, "it is damaged");
    }
    turn_.is_hindered |= environment.is_stopped();
    if (turn_.is_hindered) break;
  }
  return unread;
}

void DiskFolder::count_unknown_archives(const KnownFile& last) {
  for (const std::string& path : paths_) {
    const auto is_unknown = [&](std::string_view name) {
      const size_t dot = std::min(name.rfind('.'), name.size());
      return std::ranges::count(unknown_endings, name.substr(dot)) > 0 &&
             is_clearly_rotated(name.substr(0, dot), *this);
    };
    const auto pick = [&](const Listing& listing) {
      return around().pick(listing, name_in(path), is_unknown);
    };
    const auto is_new = [&](const FoundFile& file) {
      constexpr int64_t empty_xz_size = 32;
      return file.info.modified_ns > std::max(last.seen_ns, last.modified_ns) &&
             file.info.size != empty_xz_size;
    };
    for (const auto& file : open_all(turn_.environment.directories, folder_of(path), pick, is_new))
      count_lost(file, file.info.size, "only gzip, bzip2 and zstd can be unpacked");
  }
}

void DiskFolder::count_unattributed(const KnownFile& last, const Window& window,
                                    const UnreadPart& part) {
  note_unreadable(window);
  const auto moved =
      turn_.state.is_at_path(last.identity.inode) ? std::nullopt : find_renamed(last.identity);
  // The name that the last file was renamed to hints at how rotated files are named, even if it
  // contains neither the log's name nor a number.
  const std::string_view hint = moved ? name_in(moved->path) : std::string_view();
  const bool has_hint = moved && !is_clearly_rotated(hint, *this);
  const RotationContext similar = around().with_similar_names();
  std::vector<FoundFile> files;
  for (const std::string& path : paths_) {
    const std::string_view own = name_in(path);
    const auto is_hinted = [&](std::string_view name) {
      // If the path is a symlink, the previous file kept its name, and the new one has a similar
      // name.
      return has_hint && name != own && (path != turn_.key.path || !have_same_scheme(hint, own)) &&
             (have_same_scheme(name, hint) || (name.starts_with(own) && hint.starts_with(own)));
    };
    const auto is_doubtful = [&](std::string_view other) {
      const std::string_view name = name_before_compression(other);
      return (is_hinted(name) || similar.fits(own, name)) &&
             (!is_clearly_rotated(name, *this) || counter_in(own, name));
    };
    const auto pick = [&](const Listing& listing) {
      if (!has_hint) return similar.pick(listing, own, is_doubtful);
      Listing picked;
      for (const DirectoryEntry& entry : listing)
        if (is_doubtful(entry.name)) picked.push_back(entry);
      return picked;
    };
    const auto is_in_window = [&](const FoundFile& file) {
      const FileInfo& info = file.info;
      if (info.born_ns < window.after_ns || is_named_after_other(file.path)) return false;
      if (is_clearly_rotated(name_before_compression(file.path), *this) &&
          !has_lone_counter(file, *this))
        return false;
      if (is_packed(file)) return info.modified_ns > window.written_ns;
      // Unfinished archives are no loss, and count_unknown_archives() counts app.log.1.xz.
      const std::string_view name = name_in(file.path);
      if (is_archive(file.file.get()))
        return !name.ends_with(".tmp") &&
               !is_clearly_rotated(name.substr(0, name.rfind('.')), *this);
      if (info.born_ns > window.before_ns) return false;
      if (info.changed_ns > info.modified_ns || have_same_scheme(name, hint)) return true;
      // Names such as app.2.log may also be a worker's log, so the content must suggest a copy too.
      // An empty log has no content to compare, but its newest copy has the number 0 or 1.
      const auto counter = counter_in(own, name);
      const bool is_first = last.is_untouched() && counter && counter->value <= 1;
      return (is_first || is_unusual(file.path) || has_content_of(file, last.identity)) &&
             looks_like_copy(file);
    };
    std::ranges::move(open_all(turn_.environment.directories, folder_of(path), pick, is_in_window),
                      std::back_inserter(files));
  }
  for (const FoundFile& file : files) {
    if (is_read_elsewhere(file) || is_excluded(file) ||
        is_of_live_neighbour(file.path, window.after_ns))
      continue;
    std::optional<ArchiveReader> archive;
    std::optional<FoundFile> unpacked;
    if (is_packed(file)) unpacked = archive.emplace(file).content(turn_.environment.is_stopped);
    const FoundFile& content = unpacked ? *unpacked : file;
    if (const auto offset = part(content))
      count_lost(file, content.text_size() - *offset, unproven_reason);
  }
}

void DiskFolder::count_lost(const FoundFile& file, int64_t bytes, std::string_view why) {
  constexpr size_t counted_max = 1024;
  if (turn_.environment.is_stopped() || !counted_.emplace(file.info.modified_ns, bytes).second)
    return;
  if (counted_.size() > counted_max) counted_.erase(counted_.begin());
  turn_.counters.lost_bytes += static_cast<uint64_t>(bytes);
  turn_.logger().warn("a rotated file with unread lines is left out",
                      {{"path", turn_.key.path}, {"other", file.path}, {"reason", why}});
}

// Returns the latest change time of the log's folder and the folders with its rotated files.
std::optional<int64_t> DiskFolder::changed_ns() {
  const auto folder = inspect(folder_of(turn_.key.path));
  if (!folder) return std::nullopt;
  int64_t changed = folder->changed_ns;
  for (const std::string& path : std::span(paths_).subspan(1))
    if (const auto other = inspect(folder_of(path))) changed = std::max(changed, other->changed_ns);
  return changed;
}

}  // namespace alloy::file_tail
