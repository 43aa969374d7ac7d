// Decides whether a file that was never seen under a target's path has ever been there. Its name
// and birth time are not enough: db-5433.log, created while db.log was read, is another log. So it
// is compared with the last file, which is found by its inode or its content.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "components/shared/file_tail/rotation/folder.h"

namespace alloy::file_tail {

// Tells whether `rotated`, the last file created before `time_ns`, had lines to read and was
// rotated later. If a late write hides its rename, the next log's birth tells the time. Older text
// may have been left out for its age, so it only counts if `is_wanted` is set.
bool was_log_at(int64_t time_ns, const FileInfo& rotated, const FileInfo& log, bool is_wanted);

// Applies is_clearly_rotated_name() to the names of the target.
bool is_clearly_rotated(std::string_view name, const Folder& folder);
// Tells whether `name` follows a rotation scheme that is proven for the target; see has_form_of().
bool has_proven_form(std::string_view name, const Folder& folder);
// Tells whether the name begins with that of the log, as app.log.1 does, and app-1.log doesn't.
bool has_whole_name(std::string_view name, const Folder& folder);
// Tells whether the number in a rotated file's name has at most two digits, unlike a port number.
bool has_small_counter(std::string_view name, const Folder& folder);
// Tells whether a file shows no rename, and no rotation has counted up to its number.
bool is_beyond_count(const FoundFile& file, Folder& folder);
// Tells whether is_beyond_count() holds for the file, and no other rotated file has a similar
// number.
bool has_lone_counter(const FoundFile& file, Folder& folder);

class RotationEvidence {
 public:
  // `last` and `folder` must outlive this object. The text now at the path began by `before_ns`.
  RotationEvidence(const KnownFile& last, int64_t before_ns, Folder& folder)
      : last_(last), before_ns_(before_ns), folder_(folder) {}

  // These functions tell whether a file was rotated from this log, and report it if it wasn't.
  bool admits(const FoundFile& file);
  bool admits_archive(const FoundFile& archive);
  // Tells whether a file that admits() rejects may still be a rotated file of this log.
  bool leaves_open(const FoundFile& file);

 private:
  // This is where the rotation has put the last file.
  struct Place {
    std::string name;
    // The renamed file; unset for a copy or archive.
    std::optional<FileInfo> renamed = std::nullopt;
  };

  bool was_under_path(const FoundFile& file);
  bool has_existed_beside(const FoundFile& file, bool has_clear_name);
  bool is_written_beside(const FoundFile& file);
  bool has_pushed_last(std::string_view name);
  bool is_stray(const FoundFile& file);
  bool lacks_rotation(const FoundFile& file);
  bool is_alive(const FoundFile& file);
  bool has_scheme(std::string_view name);
  const std::optional<Place>& place();
  std::optional<Place> find_place();

  const KnownFile& last_;
  const int64_t before_ns_;
  Folder& folder_;
  bool has_searched_ = false;
  std::optional<Place> place_;
};

}  // namespace alloy::file_tail
