// Cuts a stream of bytes into records: at line ends, or where a pattern says that one begins or
// ends.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "components/shared/file_tail/decoding/text_encoding.h"
#include "schema/fields.h"
#include "text/patterns/search_expression.h"

namespace alloy::otelcol::operators {

struct MultilineArguments {
  std::string line_start_pattern;
  std::string line_end_pattern;
  bool omit_pattern = false;

  static constexpr auto schema() {
    using T = MultilineArguments;
    return fields(optional<&T::line_start_pattern>(
                      "line_start_pattern", "Regular expression for the beginning of a record."),
                  optional<&T::line_end_pattern>("line_end_pattern",
                                                 "Regular expression for the end of a record."),
                  optional<&T::omit_pattern>(
                      "omit_pattern", "Whether to remove the matching text from the record."));
  }
  Result<> validate() const;
  bool operator==(const MultilineArguments&) const = default;
};

// Finds the beginning or end of records with a pattern.
class RecordPattern {
 public:
  // Compiles the multiline pattern. Returns nothing if the arguments have none.
  static Result<std::optional<RecordPattern>> create(const MultilineArguments& arguments);

  // Takes the first whole record off `text`; nothing as long as more text may belong to it.
  std::optional<std::string_view> take(std::string_view& text) const;
  // Tells whether the text begins with `line_start_pattern`.
  bool is_at_start(std::string_view text) const;
  // The text without the pattern at its beginning or end, if that is to be left out.
  std::string_view strip(std::string_view record) const;

 private:
  RecordPattern(SearchExpression expression, bool is_start, bool omits)
      : expression_(std::move(expression)), is_start_(is_start), omits_(omits) {}

  SearchExpression expression_;
  bool is_start_;
  bool omits_;
};

struct SplitterOptions {
  std::string encoding;
  MultilineArguments multiline;
  size_t record_bytes_max = 1 << 20;  // Longer records are split.
  // How to separate records. With `packets`, all data until finish() is one record.
  enum class Framing : uint8_t { lines, nul, octet_counts, packets } framing = Framing::lines;
  bool keeps_leading_blanks = false;
  bool keeps_trailing_blanks = false;
  bool is_syslog = false;  // Syslog lines may also end with a null byte.

  bool operator==(const SplitterOptions&) const = default;
};

// Tells whether an encoding name of Grafana Alloy means that bytes are left undecoded.
inline bool is_raw_encoding(std::string_view name) {
  return name == "nop" || name == "utf8-raw" || name == "utf-8-raw";
}
// Returns the name for TextEncoding::find(). Grafana Alloy reads ASCII as UTF-8.
std::string decoded_encoding(std::string_view name);

// Returns at most `bytes_max` bytes from the start of the text, without splitting a character.
std::string_view piece_of(std::string_view text, size_t bytes_max);

class LineSplitter {
 public:
  static Result<LineSplitter> create(const SplitterOptions& options);

  // Goes on with the unread bytes of a splitter that has the same framing and encoding.
  void continue_from(LineSplitter& former) {
    buffer_ = std::move(former.buffer_);
    begin_ = former.begin_;
    counted_left_ = former.counted_left_;
  }
  void add(std::string_view bytes);
  // Nothing more will come: what is left is a record.
  void finish() { is_finished_ = true; }
  // The next record as UTF-8, valid until the next call.
  std::optional<std::string_view> next();
  bool is_between_records() const { return begin_ == buffer_.size() && counted_left_ == 0; }

 private:
  LineSplitter(SplitterOptions options, std::optional<RecordPattern> pattern,
               file_tail::TextEncoding encoding)
      : options_(std::move(options)),
        pattern_(std::move(pattern)),
        encoding_(std::move(encoding)) {}

  std::optional<std::string_view> take();
  std::optional<std::string_view> take_counted(std::string_view rest);
  std::optional<std::string_view> take_piece(std::string_view rest);
  std::string_view take_bytes(size_t size, size_t behind = 0);

  SplitterOptions options_;
  std::optional<RecordPattern> pattern_;
  file_tail::TextEncoding encoding_;
  std::string buffer_;
  size_t begin_ = 0;
  size_t counted_left_ = 0;  // Bytes left of a length-prefixed message that comes in pieces.
  bool is_after_count_ = false;
  bool is_guessing_ = false;  // The next length may include digits of the previous message.
  bool is_finished_ = false;
  std::string record_;
};

}  // namespace alloy::otelcol::operators
