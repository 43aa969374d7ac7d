#include "components/otelcol/shared/operators/line_splitter.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/formats/unicode.h"
#include "base/text.h"
#include "components/shared/incoming/stream_buffer.h"
#include "components/shared/incoming/syslog_frames.h"

namespace alloy::otelcol::operators {

Result<> MultilineArguments::validate() const {
  if (line_start_pattern.empty() && line_end_pattern.empty())
    return fail("either line_start_pattern or line_end_pattern must be set", ErrorKind::invalid);
  if (line_start_pattern.empty() || line_end_pattern.empty()) return {};
  return fail("only one of line_start_pattern or line_end_pattern can be set", ErrorKind::invalid);
}

Result<std::optional<RecordPattern>> RecordPattern::create(const MultilineArguments& arguments) {
  const bool is_start = !arguments.line_start_pattern.empty();
  const std::string& pattern = is_start ? arguments.line_start_pattern : arguments.line_end_pattern;
  if (pattern.empty()) return std::nullopt;
  auto expression = SearchExpression::create("(?m)" + pattern);
  if (!expression)
    return std::unexpected(std::move(expression).error().with_context("compile line pattern"));
  return RecordPattern(*std::move(expression), is_start, arguments.omit_pattern);
}

std::optional<std::string_view> RecordPattern::take(std::string_view& text) const {
  // The current record has already begun, so this looks for the start of the next record. A match
  // directly after the current record's own match doesn't count.
  std::optional<size_t> end;
  size_t own_size = 0;
  expression_.for_each_match(text, 3, [&](std::span<const std::string_view> groups) {
    const auto at = static_cast<size_t>(groups[0].data() - text.data());
    if (end) return;
    if (!is_start_) {
      end = at + groups[0].size();
    } else if (at > own_size) {
      end = at;
    } else if (at == 0) {
      own_size = groups[0].size();
    }
  });
  if (!end || *end == 0) return std::nullopt;
  const std::string_view record = text.substr(0, *end);
  text.remove_prefix(*end);
  return strip(record);
}

bool RecordPattern::is_at_start(std::string_view text) const {
  std::string_view match;
  return is_start_ && expression_.search(text, {&match, 1}) && match.data() == text.data();
}

std::string_view RecordPattern::strip(std::string_view record) const {
  std::string_view match;
  if (!omits_ || !expression_.search(record, {&match, 1})) return record;
  if (is_start_ && match.data() == record.data()) record.remove_prefix(match.size());
  if (!is_start_ && match.data() + match.size() == record.data() + record.size())
    record.remove_suffix(match.size());
  return record;
}

std::string_view piece_of(std::string_view text, size_t bytes_max) {
  if (text.size() < bytes_max) return text;
  text = text.substr(0, bytes_max);
  for (size_t back = 1; back < std::min<size_t>(text.size(), 4); ++back) {
    const auto byte = static_cast<uint8_t>(text[text.size() - back]);
    if ((byte & 0xC0) == 0x80) continue;  // Skips UTF-8 continuation bytes.
    const size_t length = byte >= 0xF0 ? 4 : byte >= 0xE0 ? 3 : byte >= 0xC0 ? 2 : 1;
    return length > back ? text.substr(0, text.size() - back) : text;
  }
  return text;
}

std::string decoded_encoding(std::string_view name) {
  const std::string lower = ascii::lower(name);
  const bool is_unicode = lower == "utf-8" || lower == "ascii" || lower == "us-ascii";
  return is_unicode || is_raw_encoding(name) ? "" : std::string(name);
}

Result<LineSplitter> LineSplitter::create(const SplitterOptions& options) {
  TRY(auto encoding, file_tail::TextEncoding::find(decoded_encoding(options.encoding)));
  TRY(auto pattern, RecordPattern::create(options.multiline));
  return LineSplitter(options, std::move(pattern), std::move(encoding));
}

void LineSplitter::add(std::string_view bytes) { buffer_ += bytes; }

std::string_view LineSplitter::take_bytes(size_t size, size_t behind) {
  const std::string_view taken = std::string_view(buffer_).substr(begin_, size);
  begin_ += size + behind;
  return taken;
}

std::optional<std::string_view> LineSplitter::take_piece(std::string_view rest) {
  const size_t size = std::min(counted_left_, options_.record_bytes_max);
  if (rest.size() < size && !is_finished_) return std::nullopt;
  counted_left_ -= size;
  return take_bytes(std::min(size, rest.size()));
}

// Takes "<length> <message>" (RFC 6587) with its length. A stream without lengths is split by line.
std::optional<std::string_view> LineSplitter::take_counted(std::string_view rest) {
  if (counted_left_ > 0) return take_piece(rest);
  // Some senders end their messages with a newline, too.
  const size_t newlines = std::min(rest.find_first_not_of("\r\n"), rest.size());
  begin_ += newlines;
  rest.remove_prefix(newlines);
  if (rest.empty()) return std::nullopt;
  size_t length = 0;
  const auto [end, error] = std::from_chars(rest.data(), rest.data() + rest.size(), length);
  const auto digits = static_cast<size_t>(end - rest.data());
  if (error != std::errc() || digits == rest.size() || *end != ' ') {
    const bool is_over = is_finished_ || rest.size() >= options_.record_bytes_max;
    if (digits == rest.size() && !is_over) return std::nullopt;
    if (is_after_count_ && !rest.starts_with('<')) {
      const size_t next = find_counted_frame(rest, '\n');
      is_guessing_ = next <= options_.record_bytes_max;
      if (is_guessing_) return take_bytes(next);
    }
    const size_t newline = find_syslog_end(rest, '\n');
    if (newline == std::string_view::npos && !is_over) return std::nullopt;
    is_after_count_ = false;
    const size_t size = std::min({newline, rest.size(), options_.record_bytes_max});
    return take_bytes(size, size == newline ? 1 : 0);
  }
  const size_t size = digits + 1 + std::min(length, options_.record_bytes_max);
  // If no syslog priority follows, the number may begin a plain line such as "404 not found". A
  // syslog message on a following line confirms that.
  const std::string_view frame = rest.substr(0, size);
  if (!rest.substr(digits + 1).starts_with('<')) {
    for (size_t at = frame.find('\n'); at != frame.npos; at = frame.find('\n', at + 1)) {
      const size_t text = rest.find_first_not_of("0123456789 ", at + 1);
      if (text != rest.npos && rest[text] == '<') return take_bytes(at, 1);
    }
  }
  if (rest.size() < size && !is_finished_) return std::nullopt;
  is_after_count_ = true;
  // A greater number is no length, and mustn't swallow the messages behind it.
  constexpr size_t stated_bytes_max = 64 << 20;
  if (!std::exchange(is_guessing_, false) && length <= stated_bytes_max)
    counted_left_ = digits + 1 + length - size;
  return take_bytes(std::min(size, rest.size()));
}

std::optional<std::string_view> LineSplitter::take() {
  using Framing = SplitterOptions::Framing;
  const std::string_view rest = std::string_view(buffer_).substr(begin_);
  if (rest.empty()) return std::nullopt;
  if (options_.framing == Framing::octet_counts) return take_counted(rest);
  if (options_.framing == Framing::packets) {
    if (!is_finished_ && rest.size() < options_.record_bytes_max) return std::nullopt;
    return take_bytes(std::min(rest.size(), options_.record_bytes_max));
  }
  const size_t bytes_max = options_.record_bytes_max;
  if (pattern_ && options_.framing == Framing::lines) {
    std::string_view left = rest;
    const auto record = pattern_->take(left);
    const size_t size = rest.size() - left.size();
    if (record && size <= bytes_max) {
      begin_ += size;
      return record;
    }
  } else if (options_.framing == Framing::nul) {
    // The null byte stays in the message, as in Grafana Alloy.
    const size_t end = rest.find('\0');
    if (end < bytes_max) return take_bytes(end + 1);
  } else if (options_.is_syslog && encoding_.is_verbatim()) {
    if (const size_t end = find_syslog_end(rest, '\n'); end <= bytes_max) return take_bytes(end, 1);
  } else if (const size_t end = encoding_.find_newline(rest); end <= bytes_max) {
    return take_bytes(end, encoding_.newline().size());
  }
  if (rest.size() >= bytes_max) {
    return take_bytes(encoding_.is_verbatim() ? piece_of(rest, bytes_max).size() : bytes_max);
  }
  if (!is_finished_) return std::nullopt;
  return take_bytes(rest.size());
}

std::optional<std::string_view> LineSplitter::next() {
  const auto taken = take();
  if (!taken) {
    drop_front(buffer_, std::exchange(begin_, 0));
    drop_front(record_, record_.size());
    return std::nullopt;
  }
  std::string_view record = *taken;
  if (!encoding_.is_verbatim()) {
    record_.clear();
    encoding_.append_decoded(record_, record);
    record = record_;
  } else if (!is_raw_encoding(options_.encoding) && !is_utf8(record)) {
    record_ = valid_utf8(record);
    record = record_;
  }
  constexpr std::string_view blanks = " \t\r\n";
  const bool is_line = options_.framing != SplitterOptions::Framing::packets;
  if (is_line && record.ends_with('\r')) record.remove_suffix(1);
  if (!options_.keeps_leading_blanks)
    record.remove_prefix(std::min(record.find_first_not_of(blanks), record.size()));
  if (!options_.keeps_trailing_blanks)
    record = record.substr(0, record.find_last_not_of(blanks) + 1);
  return record;
}

}  // namespace alloy::otelcol::operators
