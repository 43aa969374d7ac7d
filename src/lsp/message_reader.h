// Cuts a stream of bytes into the messages of the Language Server Protocol: a head that tells the
// length of the body, an empty line, and the body.
//
// Bytes that aren't a message are reported once and skipped; reading continues at the next head.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"

namespace alloy::lsp {

class MessageReader {
 public:
  // More than any configuration; a length beyond that is an error.
  static constexpr size_t body_bytes_max = size_t{256} << 20;
  static constexpr size_t head_bytes_max = 4096;

  void add(std::string_view bytes);

  // Returns the body of the next message, or the error in it. Returns nothing if more bytes are
  // needed.
  std::optional<Result<std::string>> next();

 private:
  std::optional<Result<std::string>> read_head();
  std::optional<Result<std::string>> read_body();
  std::string_view rest() const { return std::string_view(buffer_).substr(at_); }

  std::string buffer_;
  size_t at_ = 0;                 // The end of the part that has been read.
  std::optional<size_t> wanted_;  // The length of the body, once its head has been read.
  size_t searched_ = 0;           // The part of an incomplete body that contains no other header.
  bool is_skipping_ = false;      // Skipping bad input that was already reported.
};

}  // namespace alloy::lsp
