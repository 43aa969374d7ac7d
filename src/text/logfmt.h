// Reads and writes lines of logfmt: key=value key="quoted \"value\"" key.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/memory/scratch.h"

namespace alloy {

// Says how to write the text `null`. A string needs quotes, to tell it from a missing value.
enum class LogfmtNull : unsigned char { quoted, plain };

// Appends key=value to the line in `out`, with quotes where needed, as Go's go-logfmt does.
void append_logfmt_pair(std::string_view key, std::string_view value, std::string& out,
                        LogfmtNull null = LogfmtNull::quoted);

class LogfmtReader {
 public:
  // Unquoted values are written into the scratch memory.
  LogfmtReader(std::string_view text, Scratch& scratch)
      : next_(text.data()), end_(text.data() + text.size()), scratch_(scratch) {}

  struct Pair {
    std::string_view key;
    std::string_view value;  // Empty if the key has no value.
  };
  // The next pair; none at the end, or at something malformed.
  bool next(Pair& pair);
  bool failed() const { return failed_; }

 private:
  bool fail() {
    failed_ = true;
    return false;
  }
  bool quoted(std::string_view& value);

  const char* next_;
  const char* end_;
  Scratch& scratch_;
  bool failed_ = false;
};

}  // namespace alloy
