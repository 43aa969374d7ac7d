// Reads MessagePack in place (github.com/msgpack/msgpack, spec.md).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace alloy {

enum class PackedType : uint8_t {
  nil,
  boolean,
  integer,
  real,
  text,  // This includes binary data, because writers mix up the two types.
  array,
  map,
  extension,
  none,  // The input has ended or isn't valid MessagePack.
};

class MessagePackReader {
 public:
  explicit MessagePackReader(std::string_view bytes) : rest_(bytes) {}

  // Returns the type of the next value.
  PackedType peek() const;

  // Each function reads a value of its type; another type marks the reader as broken. text() reads
  // nil as an empty text, and integers and reals are converted to each other.
  bool boolean();
  int64_t integer();
  double real();
  // Reads an integer as it was written, which may be beyond the range of int64. It takes no other
  // type but nil.
  struct WrittenInteger {
    uint64_t bits = 0;
    bool is_signed = false;
    uint8_t bytes = 0;  // The number of bytes after the type byte.

    bool fits_int64() const { return is_signed || bits <= INT64_MAX; }
  };
  WrittenInteger written_integer();
  std::string_view text();
  // Returns the number of elements or key-value pairs that follow. The remaining data is at least
  // as large as that many elements.
  uint32_t array(uint64_t bytes_each = 1);
  uint32_t map();
  struct Extension {
    int8_t type = 0;
    std::string_view bytes;
  };
  Extension extension();
  void skip();

  // Marks the data as invalid because a value has an unexpected type.
  void refuse() { fail(); }

  // Returns the bytes behind the values that were read.
  std::string_view rest() const { return rest_; }
  bool at_end() const { return rest_.empty(); }
  bool is_broken() const { return is_broken_; }

 private:
  struct Head;
  Head head();
  std::string_view take(uint64_t size);
  uint32_t count(uint64_t size, uint64_t bytes_each);
  void fail() {
    is_broken_ = true;
    rest_ = {};
  }

  std::string_view rest_;
  bool is_broken_ = false;
};

// Finds the end of a value that arrives in pieces, without scanning any byte twice.
class MessagePackScanner {
 public:
  enum class State : uint8_t { needs_more, complete, malformed };

  // `buffer` must hold all bytes received since the start of the value.
  State scan(std::string_view buffer);
  // Returns the size of the complete value in bytes.
  size_t size() const { return position_; }

 private:
  size_t position_ = 0;
  uint64_t values_left_ = 1;
};

// Writes a text of up to 64 KiB.
void append_packed_text(std::string& out, std::string_view text);

}  // namespace alloy
