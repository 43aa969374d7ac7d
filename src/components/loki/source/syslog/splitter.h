// Cuts a stream into messages (RFC 6587): each behind its length, or each on a line of its own.
// Nothing but the framing is left out, however wrong the stream is.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace alloy::loki::source_syslog {

class Splitter {
 public:
  struct Options {
    // In raw mode, lines may begin with any text, and a length prefix is optional.
    bool is_raw = false;
    char delimiter = '\n';
    size_t length_max = 8192;  // A message that states a greater length comes in pieces.
    bool is_datagram = false;  // If set, lines above length_max come in pieces too.
  };

  explicit Splitter(Options options) : options_(options) {}

  void set_options(Options options) { options_ = options; }
  void add(std::string_view bytes) { buffer_ += bytes; }
  // Marks the end of the stream, so that the remaining bytes count as a message.
  void finish() { is_finished_ = true; }
  // Returns the next message, valid until the next call, or nothing if more bytes are needed.
  std::optional<std::string_view> next();
  // Tells whether next() has returned a later piece of a long message.
  bool is_later_piece() const { return is_later_piece_; }
  size_t unfinished_bytes() const { return rest().size(); }
  bool is_between_messages() const { return rest().empty() && counted_left_ == 0; }

 private:
  enum class Framing : unsigned char { unknown, lines, counted };

  std::string_view rest() const { return std::string_view(buffer_).substr(begin_); }
  std::optional<std::string_view> take();
  Framing take_framing();
  bool is_plausible(std::string_view behind_length, size_t length) const;
  std::optional<std::string_view> next_counted();
  std::optional<std::string_view> next_line();
  size_t find_end(std::string_view text, size_t from) const;
  size_t line_end(std::string_view text) const;

  // A line that is longer is cut.
  static constexpr size_t line_bytes_max = 1 << 20;
  // A greater number isn't taken for a length prefix.
  static constexpr size_t stated_bytes_max = 64 << 20;

  Options options_;
  std::string buffer_;
  size_t begin_ = 0;
  Framing framing_ = Framing::unknown;  // The framing of the last message.
  bool is_finished_ = false;
  bool is_cut_ = false;  // The last message was cut, and more pieces follow.
  bool is_later_piece_ = false;
  size_t searched_ = 0;      // So many bytes of the next line are known to contain no end.
  size_t counted_left_ = 0;  // The bytes left of the current length-prefixed message.
};

}  // namespace alloy::loki::source_syslog
