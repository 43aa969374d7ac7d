#include "components/loki/source/syslog/splitter.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/ascii.h"
#include "components/shared/incoming/stream_buffer.h"
#include "components/shared/incoming/syslog_frames.h"

namespace alloy::loki::source_syslog {
namespace {

constexpr size_t length_digits_max = 10;

// Returns the length of a number like "130 " at the beginning, or 0. `is_cut` is set if more data
// could make it one.
size_t length_digits(std::string_view text, bool& is_cut) {
  size_t digits = 0;
  while (digits < text.size() && ascii::is_digit(text[digits])) ++digits;
  is_cut = digits > 0 && digits <= length_digits_max && digits == text.size();
  const bool is_length =
      digits > 0 && digits <= length_digits_max && digits < text.size() && text[digits] == ' ';
  return is_length ? digits : 0;
}

bool begins_with_priority(std::string_view text) {
  return text.size() > 1 && text[0] == '<' && ascii::is_digit(text[1]);
}

// Only a whole priority counts, since the lines of a text such as XML also begin with '<'.
bool begins_message(std::string_view text) {
  if (text[0] == '\0') return true;
  bool is_cut = false;
  if (const size_t digits = length_digits(text, is_cut)) text.remove_prefix(digits + 1);
  const size_t end = text.find_first_not_of("0123456789", 1);
  return begins_with_priority(text) && end != text.npos && text[end] == '>';
}

// Returns the size of the first piece of a long text. It doesn't end within a character of UTF-8.
size_t piece_size(std::string_view text, size_t bytes_max) {
  if (text.size() <= bytes_max) return text.size();
  for (size_t end = bytes_max; end > 0 && end + 4 > bytes_max; --end)
    if ((static_cast<unsigned char>(text[end]) & 0xC0) != 0x80) return end;
  return bytes_max;
}

}  // namespace

std::optional<std::string_view> Splitter::next() {
  const auto message = take();
  if (!message) drop_front(buffer_, std::exchange(begin_, 0));
  return message;
}

std::optional<std::string_view> Splitter::take() {
  is_later_piece_ = is_cut_;
  if (rest().empty()) return std::nullopt;
  if (searched_ > 0 || (is_cut_ && counted_left_ == 0)) return next_line();
  const Framing framing = counted_left_ > 0 ? Framing::counted : take_framing();
  if (framing == Framing::unknown) return std::nullopt;
  return framing == Framing::counted ? next_counted() : next_line();
}

// Detects the next message's framing, and consumes the bytes before its text.
Splitter::Framing Splitter::take_framing() {
  // Some senders put a line break between messages that have lengths.
  const auto is_between = [&](char c) {
    return c == options_.delimiter || (c == '\0' && !options_.is_raw) ||
           (framing_ == Framing::counted && (c == '\n' || c == '\r'));
  };
  while (!rest().empty() && is_between(rest().front())) ++begin_;
  const std::string_view text = rest();
  if (text.empty()) return Framing::unknown;
  bool is_cut = false;
  const size_t digits = length_digits(text, is_cut);
  if (digits == 0) return is_cut && !is_finished_ ? Framing::unknown : Framing::lines;
  const std::string_view behind = text.substr(digits + 1);
  if ((behind.empty() || behind == "<") && !is_finished_) return Framing::unknown;
  size_t length = 0;
  std::from_chars(text.data(), text.data() + digits, length);
  if (length == 0 || length > stated_bytes_max || !is_plausible(behind, length))
    return Framing::lines;
  begin_ += digits + 1;
  counted_left_ = length;
  return framing_ = Framing::counted;
}

// Tells whether a number is a length, rather than the beginning of a line such as "200 GET /".
bool Splitter::is_plausible(std::string_view behind_length, size_t length) const {
  if (begins_with_priority(behind_length) || (framing_ == Framing::counted && !options_.is_raw))
    return true;
  // Without a priority, the message has to be one line, and the next one has to begin behind it.
  if (framing_ == Framing::lines || behind_length.size() < length ||
      behind_length.find(options_.delimiter) < length - 1)
    return false;
  // A first line such as "10 disks down" may look like a length prefix by chance.
  if (framing_ == Framing::unknown && behind_length.find(options_.delimiter) <= length)
    return false;
  const std::string_view next = behind_length.substr(length);
  bool is_cut = false;
  return next.empty() || next.front() == options_.delimiter || length_digits(next, is_cut) > 0 ||
         is_cut;
}

std::optional<std::string_view> Splitter::next_counted() {
  const size_t piece_max = std::max<size_t>(options_.length_max, 1);
  const size_t wanted = std::min(counted_left_, piece_max + 1);
  std::string_view text = rest().substr(0, wanted);
  if (text.empty() || (text.size() < wanted && !is_finished_)) return std::nullopt;
  text = text.substr(0, piece_size(text, piece_max));
  begin_ += text.size();
  counted_left_ -= text.size();
  is_cut_ = counted_left_ > 0;
  return text;
}

size_t Splitter::find_end(std::string_view text, size_t from) const {
  return options_.is_raw ? text.find(options_.delimiter, from)
                         : find_syslog_end(text, options_.delimiter, from);
}

// A line that does not begin a message of its own belongs to the one before, as far as it is here
// already.
size_t Splitter::line_end(std::string_view text) const {
  size_t end = find_end(text, searched_);
  if (options_.is_raw || text.front() != '<') return end;
  while (end != text.npos && end + 1 < text.size() && !begins_message(text.substr(end + 1))) {
    const size_t next = find_end(text, end + 1);
    if (next == text.npos) return is_finished_ ? text.npos : end;
    end = next;
  }
  return end;
}

std::optional<std::string_view> Splitter::next_line() {
  const std::string_view text = rest();
  if (framing_ == Framing::counted && !options_.is_raw && !text.starts_with('<')) {
    if (const size_t next = find_counted_frame(text, options_.delimiter, searched_);
        next != text.npos) {
      searched_ = 0;
      begin_ += next;
      return text.substr(0, next);
    }
  }
  const size_t end = line_end(text);
  const bool is_open = end == text.npos && !is_finished_ && text.size() <= line_bytes_max;
  searched_ = is_open ? text.size() : 0;
  if (is_open) return std::nullopt;
  framing_ = Framing::lines;
  const size_t piece_max =
      options_.is_datagram ? std::max<size_t>(options_.length_max, 1) : line_bytes_max;
  is_cut_ = std::min(end, text.size()) > piece_max;
  if (is_cut_) {
    const size_t size = piece_size(text, piece_max);
    begin_ += size;
    searched_ = std::min(end, text.size()) - size;
    return text.substr(0, size);
  }
  begin_ += end == text.npos ? text.size() : end + 1;
  if (end == text.npos) return text;
  // The null byte of use_null_terminator_delimiter stays part of the line, as in Grafana Alloy.
  return text.substr(0, options_.delimiter == '\0' ? end + 1 : end);
}

}  // namespace alloy::loki::source_syslog
