// Log files that were compressed after their rotation, perhaps before anybody had read them.
// Everything blocks.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "components/shared/file_tail/byte_source.h"
#include "components/shared/file_tail/rotation/rotated_files.h"

namespace alloy::file_tail {

struct Archive {
  FoundFile file;  // Compressing keeps the time of the last change.
  Compression compression = Compression::none;
};

// Returns compressed files with rotated names whose content was written after this time, older ones
// first. A file that is still being written, beside its original, doesn't count.
std::vector<Archive> find_archives(const RotationContext& around, int64_t written_after_ns,
                                   int64_t or_made_after_ns = no_time_limit);

// Returns the path that a link leads to, even if no file is there, as in the middle of a rotation.
std::string behind_links(std::string path);
// Searches the folder of the path, and the one that a link leads to, and the folders inside that
// one which have rotated files but no such log.
RotationContext find_context(Directories& directories, const std::string& path);
// Tells whether a file is in one of those inner folders.
bool is_in_inner_folder(const std::string& path, const RotationContext& around);
// The same, if the name of that folder doesn't say what it is for.
bool is_in_unproven_folder(const std::string& path, const RotationContext& around);

// Returns the paths that a file may have been rotated away from, in its folder or the one above.
std::vector<std::string> original_paths(const std::string& rotated);
size_t count_rotated(Directories& directories, const std::string& path);

// Returns the name of the file without an ending such as .gz.
std::string_view name_before_compression(std::string_view path);
Compression compression_by_name(std::string_view path);

// Tells whether a file begins like one in a common compression format.
bool is_archive(int descriptor);

// Reads the content of an archive.
class ArchiveReader final : private ByteSource {
 public:
  explicit ArchiveReader(Archive archive);
  // This one leaves the file to the caller, and takes the format from its name.
  explicit ArchiveReader(const FoundFile& file);

  // Returns the bytes that a Head describes.
  const std::string& beginning() const { return beginning_; }
  // Tells whether it contains everything that was read from another file.
  bool has_content_of(const Identity& content);
  // Returns the text as a file, to which the rules for plain files apply. It counts as made when it
  // was last changed. The first call reads the whole archive, and asks `is_stopped` now and then.
  FoundFile content(const std::function<bool()>& is_stopped = [] { return false; });
  // Tells whether one of these has met damage, or the end of an unfinished archive.
  bool has_failed() const { return has_failed_; }

  // The content from `position` on as a file without a name, in a folder with room for it. Before
  // that, it has only what tells it from other files. `is_stopped` is asked now and then.
  Result<FoundFile> unpack(int64_t position, const std::string& folder,
                           const std::function<bool()>& is_stopped);

 private:
  Result<size_t> read(int64_t position, std::span<char> into) override;
  std::string inflate(int64_t position, size_t size);
  std::optional<uint32_t> size_written() const;

  Archive archive_;
  bool has_failed_ = false;
  std::unique_ptr<ByteSource> source_;
  // Most comparisons only need the two ends of the text.
  std::string beginning_;
  std::string ending_;
  std::optional<int64_t> size_;
};

}  // namespace alloy::file_tail
