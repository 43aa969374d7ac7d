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
std::vector<Archive> find_archives(const RotationContext& around, int64_t written_after_ns);

// Searches the folder of the path, and the one that a link leads to. If that has no rotated files,
// it also searches a folder inside it that does.
RotationContext find_context(Directories& directories, const std::string& path);

// Returns the name of the file without an ending such as .gz.
std::string_view name_before_compression(std::string_view path);
Compression compression_by_name(std::string_view path);

// Tells whether a file begins like one in a common compression format.
bool is_archive(int descriptor);

// Reads the content of an archive.
class ArchiveReader {
 public:
  explicit ArchiveReader(Archive archive);

  // Returns the bytes that a Head describes.
  std::string beginning();
  // Tells whether it contains everything that was read from another file.
  bool has_content_of(const Identity& content);
  // Tells whether it contains exactly the open file, judged by its beginning, size and time.
  bool is_made_of(int descriptor);
  // Tells whether there is data after this position.
  bool has_more_than(int64_t position);

  // Tells whether one of these has met damage, or the end of an unfinished archive.
  bool has_failed() const { return has_failed_; }

  // The content from `position` on as a file without a name, in a folder with room for it. Before
  // that, it has only what tells it from other files. `is_stopped` is asked now and then.
  Result<FoundFile> unpack(int64_t position, const std::string& folder,
                           const std::function<bool()>& is_stopped);

 private:
  std::string read(int64_t position, size_t size);
  std::optional<uint32_t> size_written() const;

  Archive archive_;
  bool has_failed_ = false;
  std::unique_ptr<ByteSource> source_;
};

}  // namespace alloy::file_tail
