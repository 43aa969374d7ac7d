// Implements Folder for a target's folder on disk, and the subfolders that have its rotated files.
// All methods block.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "components/shared/file_tail/rotation/archives.h"
#include "components/shared/file_tail/rotation/folder.h"
#include "components/shared/file_tail/turn.h"

namespace alloy::file_tail {

class DiskFolder final : public Folder {
 public:
  // `turn` must outlive this object.
  explicit DiskFolder(Turn& turn) : turn_(turn), paths_{turn.key.path} {}

  // Tells whether a search can open files and record their positions. If not, it must wait, or
  // missed files would count as deleted. Until the next find_paths(), a rotation aborts the search.
  bool prepare_search();
  // Updates the folders and names of rotated files, which only become known through a rotation.
  void find_paths();
  RotationContext around() const { return {turn_.environment.directories, paths_, proven_name()}; }
  // Works like find_between(), but for all files whose names resemble the log's.
  std::vector<FoundFile> find_similar(int64_t after_ns, int64_t before_ns);
  // Tells whether the name is similar to the log's in an unusual way, and belongs to no other file.
  bool is_unusual(const std::string& path) const;
  // Counts the archives of unknown formats that were written after a file was last read.
  void count_unknown_archives(const KnownFile& last);
  // Tells whether the last file, which was empty and is gone, is among the copies and archives.
  bool has_kept_empty_file(const ReadHistory& history) const;
  // Until drop_listing(), find_renamed() needs no new listing for files that haven't moved.
  void keep_listing() { neighbours_ = std::make_unique<Neighbours>(around()); }
  void drop_listing() { neighbours_.reset(); }
  // Tells whether searches have met files that they weren't allowed to open.
  bool has_unreadable() const { return !unreadable_.empty(); }
  // Returns the time window of a search that met an unreadable file, once that file can be opened.
  std::optional<Window> take_readable();

  std::vector<std::string> own_names() const override;
  std::string proven_name() const override { return turn_.state.proven_name(); }
  std::optional<FoundFile> find_renamed(const Identity& identity) override;
  std::optional<FoundFile> find_copy(
      const CopyWanted& wanted, const std::function<bool(const FoundFile&)>& is_alike) override;
  std::vector<FoundFile> find_between(int64_t after_ns, int64_t before_ns) override;
  std::vector<FoundFile> find_in_ring(const FoundFile& log, Inode last, int64_t after_ns) override;
  std::vector<FoundFile> find_in_row(const FoundFile& log, const Identity& last) override;
  std::vector<Counter> counters() override;
  bool is_read_elsewhere(const FoundFile& found) override;
  bool is_excluded(const FoundFile& found) override;
  bool is_being_written(const FoundFile& found) override;
  void report_neighbour(const FoundFile& found) override;
  void note_other_log(const FoundFile& found) override;
  void count_doubtful(const FoundFile& found) override;
  void count_unattributed(const KnownFile& last, const Window& window,
                          const UnreadPart& part) override;
  bool has_archives(int64_t written_after_ns) override;
  std::optional<std::string> find_archive_of(const KnownFile& file) override;
  std::optional<FoundFile> unpack_rest(const KnownFile& file, const FileFilter& is_it) override;
  std::vector<Unread> unpack_unread(const Window& window, const UnreadPart& part) override;
  std::optional<FoundFile> unpack_appended(const KnownFile& file, const FileFilter& is_it) override;
  std::optional<int64_t> changed_ns() override;
  int64_t now_ns() override { return file_time_now(); }
  bool is_cut_short() override;

 private:
  // The directory entries of the log and its rotated files, and when their folders last changed.
  struct Names {
    std::optional<int64_t> changed_ns;
    std::vector<DirectoryEntry> entries = {};
  };

  std::optional<FoundFile> unpack_first(std::span<const Archive> archives, const KnownFile& file,
                                        const FileFilter& is_it);
  bool narrow_to_appended(Archive& archive, const KnownFile& file);
  std::optional<int64_t> unread_by_others(const FoundFile& text, std::optional<int64_t> offset);
  bool has_rotated_meanwhile();
  Names list_names();
  void count_lost(const FoundFile& file, int64_t bytes, std::string_view why);
  void learn_proven_name(const std::vector<ReadMark>& marks);
  bool has_content_of_log(const FoundFile& found, const std::vector<ReadMark>& marks);
  bool is_rotated_from_neighbour(const std::string& path);
  bool is_of_live_neighbour(const std::string& path, int64_t since_ns) const;
  bool is_named_after_other(const std::string& path) const;
  bool looks_like_copy(const FoundFile& file);
  bool may_be_copy(const FoundFile& file, const Identity& text);
  bool is_banner(const Identity& text, const FoundFile& file);
  bool is_of_other_log(const FoundFile& found);
  bool is_in_foreign_folder(const std::string& path) const;
  bool leaves_folder_open(const FoundFile& found) const;
  bool is_named_unlike_rotation(const FoundFile& found) const;
  bool is_linked_by_namesake(const std::string& path) const;
  bool is_in_shared_folder(const std::string& path) const;
  std::vector<FoundFile> list_rotated() const;
  void note_unreadable(const Window& window);

  Turn& turn_;
  std::vector<std::string> paths_;  // See RotationContext::paths.
  std::unique_ptr<Neighbours> neighbours_;
  std::optional<Names> names_at_start_;
  Print text_at_start_;         // The log's fingerprint when the search began.
  bool was_overtaken_ = false;  // A rotation has cut the last search short.
  int repeats_ = 0;
  std::string reported_neighbour_;
  std::set<std::pair<int64_t, std::string>> other_logs_;  // Each entry is a birth time and a path.
  std::map<uint64_t, Window> unreadable_;                 // Unreadable files by inode.
  // Each lost file is counted once, by its mtime and unread size, which survive rename and
  // compression.
  std::set<std::pair<int64_t, int64_t>> counted_;
};

}  // namespace alloy::file_tail
