// Finds a file that is no longer under its path, and other files that were there before the current
// one. All functions block.
#pragma once

#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "components/shared/file_tail/directories.h"
#include "components/shared/file_tail/rotation/file_identity.h"

namespace alloy::file_tail {

// The places in which to search for rotated files of a path.
struct RotationContext {
  Directories& directories;
  // The list has the log's path, its target if it is a link, and its name in each folder that has
  // rotated files.
  std::vector<std::string> paths;
  std::string proven_name = {};  // A name under which the log's content was found.
  bool takes_similar_names = false;

  RotationContext with_similar_names() const { return {directories, paths, proven_name, true}; }
  // Tells whether searches look at a file with this name.
  bool fits(std::string_view original, std::string_view name) const;
  // Returns the entries that `is_wanted` accepts. It is asked about every name that may fit.
  Listing pick(const Listing& listing, std::string_view original,
               const std::function<bool(std::string_view name)>& is_wanted) const;
};

struct FoundFile {
  std::string path;
  Descriptor file;
  FileInfo info;
  // The content of a file that exists only in memory, in place of `file`. Its folder owns it.
  std::optional<std::string_view> text = std::nullopt;
  // For an archive, the content is read from here instead of `file`. Its ArchiveReader owns it.
  ByteSource* packed = nullptr;
  int64_t kept_time_ns = 0;  // The original's mtime if the archive has kept it, or else 0.

  Bytes bytes() const {
    if (packed != nullptr) return Bytes(*packed);
    return text ? Bytes(*text) : Bytes(file.get());
  }
  int64_t text_size() const { return size_of_text(bytes(), info.size); }
};

// Tells whether `name` is a usual rotated name of `original`: app.log.1, app.log-20240131,
// app-2.log, app.log.old, app.log-2024013106.backup. Compressed files don't count, but those that
// wait for compression under a special name do. These forms are assumed without proof, since an
// empty or deleted log gives none. All others need has_form_of().
bool is_rotated_name(std::string_view original, std::string_view name);
// Tells whether only a rotation is likely to give this name: app.log.1 or app-2024-01-31.log, but
// not app-2.log or app.log.8443, which may be the logs of other workers or ports, unless the log is
// known to get names like `proven`.
bool is_clearly_rotated_name(std::string_view original, std::string_view name,
                             std::string_view proven = {});
// Tells whether both names are made of the log's name, with or without its extension, and the same
// text around it, apart from its numbers. Digits within the log's name must be the same.
bool has_form_of(std::string_view original, std::string_view proven, std::string_view name);
// Tells whether a number has been added to the log's name in any way: app.log00001, app.log.1.old,
// 20240131-app.log, app.20240131. Such a file is worth a look at its content.
bool is_similar_name(std::string_view original, std::string_view name);
// A rotation counter: the only number added to a log's name, with at most three digits.
struct Counter {
  int value = 0;
  size_t digits = 0;
};
std::optional<Counter> counter_in(std::string_view original, std::string_view name);
// Tells whether two file names follow the same rotation scheme: only their digits differ.
bool have_same_scheme(std::string_view left, std::string_view right);
// Tells whether the text begins with a date, or with a time in seconds since 1970.
bool begins_with_date(std::string_view text);
// Returns the names that a file may have had before its rotation.
std::vector<std::string> original_names(std::string_view rotated);
// Returns original_names(), then the parts of the name that it may derive from, longest first.
std::vector<std::string> possible_original_names(std::string_view rotated);

// Finds the file with this identity under any name.
std::optional<FoundFile> find_renamed(const RotationContext& around, const Identity& identity);

// A snapshot of the folders for many lookups by inode. Without it, each lookup in a changing folder
// would list the folder again.
class Neighbours {
 public:
  explicit Neighbours(RotationContext around);
  // Finds a file at its last path, or by find_renamed() if it isn't there any more.
  std::optional<FoundFile> find(const Identity& identity) const;

 private:
  const RotationContext around_;
  std::unordered_map<uint64_t, std::string> paths_;  // The key is the inode.
};

// Returns nothing unless there is a regular file that can be read.
std::optional<FoundFile> open_found(const std::string& path);
// Opens the files that `candidates` picks from a folder, and keeps those that `is_wanted` accepts.
// It starts over if the listing has changed meanwhile, because a rotation that renames one file
// after another could hide a file.
std::vector<FoundFile> open_all(Directories& directories, const std::string& folder,
                                const std::function<Listing(const Listing&)>& candidates,
                                const std::function<bool(const FoundFile&)>& is_wanted);

// Tells whether `found` is the file that an earlier run knew by this identity.
bool is_same_file(const FoundFile& found, const Identity& identity);

// Describes the copy to search for, which was made before the original was truncated.
struct CopyWanted {
  int64_t size_min = 0;
  Inode except = {};  // The inode of the original, which is excluded.
  // Of several copies, the oldest one since this time is chosen, because the others contain later
  // data. Without a time, the newest copy is chosen.
  int64_t since_ns = std::numeric_limits<int64_t>::max();
};

// Picks the wanted copy from a list that is sorted oldest first.
std::optional<FoundFile> choose_copy(std::vector<FoundFile> copies, const CopyWanted& wanted);
// Returns the rotated file that matches `wanted` and that `is_alike` accepts.
std::optional<FoundFile> find_copy(const RotationContext& around, const CopyWanted& wanted,
                                   const std::function<bool(const FoundFile&)>& is_alike);

// Returns the rotated files created between the two times, inclusive, oldest first.
std::vector<FoundFile> find_between(const RotationContext& around, int64_t after_ns,
                                    int64_t before_ns);

// Compares two files starting at `from`, and returns where they first differ, or at most `limit`.
int64_t common_end(Bytes left, Bytes right, int64_t from,
                   int64_t limit = std::numeric_limits<int64_t>::max());
// Tells whether the first `size` bytes of two files are equal. For large sizes, only the first
// megabyte and the last bytes are compared.
bool begin_alike(Bytes left, Bytes right, int64_t size);
// Tells whether a file was created late enough to be a copy of the other one.
bool may_be_copy_of(const FileInfo& copy, const FileInfo& original);
// Tells whether the other file begins with all the text of `part`.
bool is_beginning_of(const FoundFile& part, Bytes whole);

// Tells whether the file contains everything that was read from another one. A short text is only
// proof if nothing contradicts it, because files may begin in the same way.
bool has_content_of(const FoundFile& found, const Identity& identity);

// Tells whether a newline stands before the offset.
bool ends_line_at(const FoundFile& file, int64_t offset);

// Returns the folder part of a path, with a trailing slash.
std::string folder_of(const std::string& path);
// The last part of a path.
std::string_view name_in(std::string_view path);

}  // namespace alloy::file_tail
