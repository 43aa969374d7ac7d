// Identifies a file by its inode and first bytes, whatever its name is.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <sys/stat.h>
#include <vector>

#include "base/error.h"
#include "base/linux/file_info.h"

namespace alloy::file_tail {

// Owns a file descriptor, and closes it on destruction.
class Descriptor {
 public:
  Descriptor() = default;
  explicit Descriptor(int descriptor) : descriptor_(descriptor) {}
  Descriptor(Descriptor&& other) noexcept : descriptor_(std::exchange(other.descriptor_, -1)) {}
  Descriptor& operator=(Descriptor&& other) noexcept {
    std::swap(descriptor_, other.descriptor_);
    return *this;
  }
  ~Descriptor();
  int get() const { return descriptor_; }
  explicit operator bool() const { return descriptor_ >= 0; }

 private:
  int descriptor_ = -1;
};

// A range of byte offsets in a file, excluding `end`.
struct Range {
  int64_t begin = 0;
  int64_t end = 0;

  friend bool operator==(const Range&, const Range&) = default;
};

inline constexpr Range whole_file = {0, std::numeric_limits<int64_t>::max()};

class ByteSource;

// A non-owning view of the content of an open file, an archive or a string.
class Bytes {
 public:
  Bytes() = default;
  Bytes(int descriptor) : descriptor_(descriptor) {}
  explicit Bytes(std::string_view text) : text_(text) {}
  explicit Bytes(ByteSource& source) : source_(&source) {}

  // Works like pread().
  ssize_t read(char* into, size_t size, int64_t offset) const;
  int descriptor() const { return descriptor_; }

 private:
  int descriptor_ = -1;
  ByteSource* source_ = nullptr;
  std::optional<std::string_view> text_;
};

// Returns the size without the run of zeros at the end, if there is one.
int64_t size_of_text(Bytes file, int64_t size);

// Up to this many bytes may be a header or a banner with which other files begin too.
inline constexpr int64_t header_bytes_max = int64_t{64} << 10;

// A Head identifies the beginning of a file by its length and hash. Both are packed into 64 bits,
// so that they can be stored atomically. Zero means unknown.
class Head {
 public:
  static constexpr size_t size_max = 1024;

  Head() = default;
  explicit Head(uint64_t bits) : bits_(bits) {}
  static Head of(std::string_view beginning);
  // Describes the first `size` bytes, up to size_max. Returns zero if the file is shorter.
  static Head of_file(Bytes file, int64_t size);

  uint64_t bits() const { return bits_; }
  int64_t size() const { return static_cast<int64_t>(bits_ & size_mask); }
  bool empty() const { return bits_ == 0; }
  // Tells whether the file has this beginning.
  bool matches(Bytes file) const;
  // Returns the Head of the file's first `size` bytes, or nothing if the file no longer matches.
  std::optional<Head> grown(Bytes file, int64_t size) const;

  friend bool operator==(const Head&, const Head&) = default;

 private:
  static constexpr uint64_t size_mask = 0x7ff;
  uint64_t bits_ = 0;
};

// A Print is a fingerprint of the bytes before an offset. It tells a file from another one with the
// same beginning, and from a rewritten version of itself.
class Print {
 public:
  static constexpr size_t size_max = 256;

  Print() = default;
  Print(int64_t end, uint64_t bits) : end_(end), bits_(bits) {}
  // Describes the bytes before `end`.
  static Print of(std::string_view text, int64_t end);
  static Print of_file(Bytes file, int64_t end);

  int64_t end() const { return end_; }
  uint64_t bits() const { return bits_; }
  // Tells whether the file has the same bytes in the fingerprinted range. A shorter file only has
  // to match as far as it goes.
  bool agrees(Bytes file) const;

  friend bool operator==(const Print&, const Print&) = default;

 private:
  int64_t end_ = 0;
  uint64_t bits_ = 0;  // The size and hash are packed as in Head; 0 means unknown.
};

// A fingerprint of all that was read of a file, since each run of a job may write a log with the
// same beginning, end and size. Size and hash are packed into 64 bits; zero means unknown. Beyond
// header_bytes_max, the hash is the sum of the hashes of whole blocks, so it can be extended.
struct WholeText {
  static constexpr uint64_t size_mask = 2 * header_bytes_max - 1;
  static constexpr int64_t block_bytes = 4096;

  // Fingerprints the first `size` bytes. The result is unknown if the file is shorter, or has
  // holes, which may be filled at any time.
  static WholeText of_file(Bytes file, int64_t size);
  // Extends the fingerprint to `end`, unless that needs more than the lines just read.
  WholeText grown(Bytes file, int64_t end) const;
  int64_t size() const {
    const auto stored = static_cast<int64_t>(bits & size_mask);
    return stored <= header_bytes_max ? stored : (stored - header_bytes_max) * block_bytes;
  }

  uint64_t bits = 0;
};

// The identity of a file that may have any name by now.
struct Identity {
  Inode inode;
  Head head = {};
  // Inodes are reused, so if neither the first bytes nor the birth time are known, the file must
  // not be newer than this time.
  int64_t born_max_ns = 0;
  int64_t born_ns = 0;  // The birth time of the inode, or 0 if it is unknown.
  Print print = {};

  // Tells whether the file has the first and the last bytes that were read. If a hole has been
  // punched into the beginning, only the last bytes are compared.
  bool describes(Bytes file) const;
};

// Opens for reading. It blocks, and its errors are those of Error::from_errno().
Result<Descriptor> open_file(const std::string& path);

// Returns the present path of an open file, without links, or "" if that is unknown.
std::string real_path_of(int descriptor);

inline constexpr int64_t second_ns = 1'000'000'000;
inline constexpr int64_t no_time_limit = std::numeric_limits<int64_t>::max();

// The resolution of modification times in a file system.
inline constexpr int64_t file_time_grain_ns = 20'000'000;

}  // namespace alloy::file_tail
