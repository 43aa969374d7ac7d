// Finds and reads log files that were compressed after their rotation, perhaps before they were
// read. All functions block.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "components/shared/file_tail/decoding/byte_source.h"
#include "components/shared/file_tail/rotation/rotated_files.h"

namespace alloy::file_tail {

struct Archive {
  FoundFile file;  // Compression keeps the original's modification time.
  Compression compression = Compression::none;
  Range packed = whole_file;  // Only these bytes of the file are unpacked.
};

// Returns compressed files with rotated names whose content was written after this time, older ones
// first. A file that is still being written, beside its original, doesn't count.
std::vector<Archive> find_archives(const RotationContext& around, int64_t written_after_ns,
                                   int64_t or_made_after_ns = no_time_limit);

// Tells whether the archive that was written at this time begins with all of a plain file. A file
// of less than a kilobyte may be a header, and doesn't count.
bool begins_archive(const FoundFile& part, int64_t written_ns, const RotationContext& around);

// Returns the offsets at which compressed streams may begin. `gzip -c log >> log.gz` adds one.
std::vector<int64_t> find_streams(const Archive& archive, const std::function<bool()>& is_stopped);

// Returns the path that a link leads to, even if no file is there, as in the middle of a rotation.
std::string behind_links(std::string path);
// Returns the places to search for rotated files: the path's folder, the folder of a link's target,
// and subfolders of that which have rotated files but no log of this name.
RotationContext find_context(Directories& directories, const std::string& path);
// Tells whether a folder's name suggests that it has rotated files.
bool is_named_for_rotated(std::string_view folder);
// Tells whether a file is in one of the subfolders that find_context() has added.
bool is_in_inner_folder(const std::string& path, const RotationContext& around);
// Tells whether a file is in a searched subfolder whose name doesn't suggest rotated files.
bool is_in_unproven_folder(const std::string& path, const RotationContext& around);

// Returns the paths that a file may have been rotated away from, in its folder or the one above.
std::vector<std::string> original_paths(const std::string& rotated);
size_t count_rotated(Directories& directories, const std::string& path);

// Returns the name of the file without an ending such as .gz.
std::string_view name_before_compression(std::string_view path);
Compression compression_by_name(std::string_view path);
// Also looks at the first bytes, since svlogd and others give their archives no ending.
Compression compression_of(const FoundFile& file);

// Tells whether a file begins like one in a common compression format.
bool is_archive(int descriptor);
// Tells whether noise has replaced a file's text beside its archive, as with logrotate's `shred`.
bool is_being_shredded(int descriptor);

// Reads the content of an archive.
class ArchiveReader final : private ByteSource {
 public:
  explicit ArchiveReader(Archive archive);
  // This constructor duplicates the descriptor, and takes the format from the file's name.
  explicit ArchiveReader(const FoundFile& file, Range packed = whole_file);

  // Returns the first decompressed bytes, as many as a Head covers.
  const std::string& beginning() const { return beginning_; }
  // Tells whether the archive contains everything that was read from another file.
  bool has_content_of(const Identity& content);
  // Presents the decompressed text as a plain file whose birth time is its modification time. The
  // first call reads the whole archive, and polls `is_stopped` meanwhile.
  FoundFile content(const std::function<bool()>& is_stopped = [] { return false; });
  // Tells whether a read has met damaged data, or the end of an unfinished archive.
  bool has_failed() const { return has_failed_; }

  // Unpacks the content from `position` on into an unnamed file in `folder`. Before that offset,
  // the file only has the bytes that identify it. `is_stopped` is polled meanwhile.
  Result<FoundFile> unpack(int64_t position, const std::string& folder,
                           const std::function<bool()>& is_stopped);

 private:
  Result<size_t> read(int64_t position, std::span<char> into) override;
  std::string inflate(int64_t position, size_t size);
  std::optional<uint32_t> size_written() const;

  Archive archive_;
  bool has_failed_ = false;
  std::unique_ptr<ByteSource> source_;
  // The two ends of the unpacked text, which are enough for most comparisons.
  std::string beginning_;
  std::string ending_;
  std::optional<int64_t> size_;
};

}  // namespace alloy::file_tail
