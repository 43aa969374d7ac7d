// Encodings of text files: where their lines end, and how a line becomes UTF-8.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/error.h"

namespace alloy::file_tail {

class TextEncoding {
 public:
  // Finds an encoding by its IANA name ("UTF-16LE", "windows-1252"). An empty name means unchanged
  // UTF-8.
  static Result<TextEncoding> find(const std::string& name);

  TextEncoding();
  TextEncoding(TextEncoding&&) noexcept;
  TextEncoding& operator=(TextEncoding&&) noexcept;
  ~TextEncoding();

  // Tells whether lines are passed on byte for byte.
  bool is_verbatim() const { return converter_ == nullptr; }
  std::string_view newline() const { return newline_; }
  // Returns the end of the first line without its newline, or npos. `text` begins at the start of a
  // character.
  size_t find_newline(std::string_view text) const;
  // Returns the offset just after the text's last newline, or 0 if it has none.
  size_t end_of_last_line(std::string_view text) const;
  // Appends the line as UTF-8 without a trailing carriage return. Invalid bytes become U+FFFD.
  void append_decoded(std::string& out, std::string_view line);
  std::string_view without_carriage_return(std::string_view line) const;

 private:
  struct Converter;
  std::unique_ptr<Converter> converter_;
  std::string newline_ = "\n";
  std::string carriage_return_ = "\r";
};

// The byte order mark at the beginning of a file: its length, and the encoding that it determines
// (or "UTF-8").
struct ByteOrderMark {
  size_t size = 0;
  std::string encoding;
};
ByteOrderMark find_byte_order_mark(std::string_view beginning);

}  // namespace alloy::file_tail
