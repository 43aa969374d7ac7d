// Holds a snapshot of the state of a target's files as plain values, mostly from their marks.
#pragma once

#include <algorithm>
#include <optional>
#include <vector>

#include "components/shared/file_tail/rotation/rotated_files.h"

namespace alloy::file_tail {

// A file that is being read, or that an earlier run had not finished.
struct KnownFile {
  // The next three fields are copied from the ReadMark.
  Identity identity;
  int64_t seen_ns = 0;
  int64_t modified_ns = 0;

  int64_t position = 0;
  int64_t unsettled_bytes = 0;  // This many bytes before the position aren't acknowledged.
  int64_t first_read_ns = 0;    // 0 means that an earlier run began reading the file.
  bool has_ended = false;
  bool is_handed_over = false;
  bool is_unpacked = false;  // Set for a temporary file with an archive's decompressed text.
  // The following fields describe the file as last seen open, perhaps in a copy without a mark.
  Inode open_inode = {};
  int64_t size = 0;
  uint64_t links = 1;
  std::optional<Bytes> bytes = std::nullopt;  // The content, available only while the file is open.

  // Returns the earliest time at which the file's content can have been written.
  int64_t begun_ns() const { return identity.born_max_ns; }
  // Returns the time before which no successor of this file can have been created. Some saved
  // positions lack the time when the file was last seen.
  int64_t searched_until_ns() const { return seen_ns != 0 ? seen_ns : begun_ns(); }
  // Returns the earliest timestamp that a copy may have. logrotate gives an archive the mtime from
  // before the rotation, although lines may have been added since.
  int64_t first_change_ns() const {
    return modified_ns == 0 ? begun_ns() : std::min(begun_ns(), modified_ns);
  }
  // Tells whether nothing has been read, so that the content can't identify the file.
  bool is_untouched() const { return identity.head.empty(); }
  // Tells whether so much has been read that no other file is likely to have the same beginning.
  bool is_distinctive() const { return position >= int64_t{Head::size_max}; }
  // Tells whether the other file, which may be a copy, has everything that was read from this one.
  bool is_content_of(const FoundFile& other) const { return identity.describes(other.bytes()); }
  // Tells whether `found` is this file. Inodes are reused, but not while a file is open.
  bool is(const FoundFile& found) const {
    if (bytes) return open_inode == found.info.inode;
    return identity.inode == found.info.inode && is_same_file(found, identity);
  }
};

struct ReadHistory {
  std::vector<KnownFile> files;  // The last file is under the path, or was there last.
  std::vector<Identity> finished = {};
  bool is_compressed = false;
  bool was_missing = false;  // The path has had no file since its last file left.
  int64_t modified_ns = 0;   // Only the last file is known to have changed after this time.
  // After a restart, text written from this time on is in none of the known files.
  int64_t new_from_ns = no_time_limit;

  const KnownFile& last() const { return files.back(); }
  bool is_reading(const FoundFile& found) const {
    return std::ranges::any_of(files, [&](const KnownFile& file) { return file.is(found); });
  }
  // Tells whether the file is being read, or has been.
  bool knows(const FoundFile& found) const {
    return is_reading(found) || std::ranges::any_of(finished, [&](const Identity& identity) {
             return !identity.head.empty() && is_same_file(found, identity);
           });
  }
};

}  // namespace alloy::file_tail
