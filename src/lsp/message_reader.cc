#include "lsp/message_reader.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/text.h"

namespace alloy::lsp {
namespace {

constexpr std::string_view length_name = "content-length:";
constexpr std::string_view empty_line = "\r\n\r\n";

// Returns the position of the length field's name, in upper or lower case.
size_t find_length(std::string_view text, size_t from = 0) {
  const auto found = std::ranges::search(text.substr(std::min(from, text.size())), length_name, {},
                                         ascii::to_lower);
  return found.empty() ? std::string_view::npos : static_cast<size_t>(found.begin() - text.begin());
}

std::optional<size_t> parse_length(std::string_view text) {
  text = trim(text.substr(0, text.find("\r\n")), " \t");
  size_t length = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), length);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  if (length > MessageReader::body_bytes_max) return std::nullopt;
  return length;
}

// Returns the position of a header inside a supposed body. JSON can't contain one, because line
// ends are escaped in it.
size_t find_head(std::string_view text, size_t from) {
  for (size_t at = find_length(text, from); at != std::string_view::npos;
       at = find_length(text, at + 1)) {
    const std::string_view behind = text.substr(at + length_name.size());
    const size_t digits = behind.find_first_not_of(" \t");
    const size_t end = behind.find_first_not_of("0123456789", digits);
    if (digits != end && end != std::string_view::npos && behind.substr(end).starts_with("\r\n"))
      return at;
  }
  return std::string_view::npos;
}

// Tells whether the text can be the beginning of a header.
bool begins_head(std::string_view text) {
  const std::string_view name = text.substr(0, length_name.size());
  return std::ranges::equal(name, length_name.substr(0, name.size()), {}, ascii::to_lower) &&
         text.substr(name.size()).find_first_not_of(" \t\r0123456789") == std::string_view::npos;
}

// Returns the position of a header that the end of a supposed body cuts off. JSON ends with a
// bracket.
size_t find_cut_head(std::string_view text) {
  constexpr size_t head_begin_max = 64;
  for (size_t at = text.size() - std::min(text.size(), head_begin_max); at < text.size(); ++at) {
    if (begins_head(text.substr(at))) return at;
  }
  return std::string_view::npos;
}

}  // namespace

void MessageReader::add(std::string_view bytes) {
  if (at_ > buffer_.size() / 2) {
    buffer_.erase(0, at_);
    at_ = 0;
  }
  buffer_ += bytes;
}

std::optional<Result<std::string>> MessageReader::next() {
  if (!wanted_) {
    auto mistake = read_head();
    if (mistake || !wanted_) return mistake;
  }
  return read_body();
}

std::optional<Result<std::string>> MessageReader::read_head() {
  const std::string_view text = rest();
  const size_t end = text.find(empty_line);
  if (end == std::string_view::npos) {
    if (text.size() <= head_bytes_max) return std::nullopt;
    // The last bytes are kept, since a header may have begun there.
    at_ += text.size() - head_bytes_max / 2;
    if (std::exchange(is_skipping_, true)) return std::nullopt;
    return fail("there is no head of a message", ErrorKind::invalid);
  }
  // The last Content-Length counts, since the rest of a broken message may precede it.
  const std::string_view head = text.substr(0, end);
  size_t found = std::string_view::npos;
  for (size_t at = find_length(head); at != std::string_view::npos; at = find_length(head, at + 1))
    found = at;
  at_ += end + empty_line.size();
  const bool was_skipping = std::exchange(is_skipping_, false);
  if (found == std::string_view::npos) {
    return fail("the head of a message has no Content-Length", ErrorKind::invalid);
  }
  wanted_ = parse_length(head.substr(found + length_name.size()));
  searched_ = 0;
  if (!wanted_) return fail("the Content-Length of a message is not right", ErrorKind::invalid);
  const bool is_whole_line = found == 0 || head.substr(0, found).ends_with("\r\n");
  if (is_whole_line || was_skipping) return std::nullopt;
  return fail("there is something before the head of a message", ErrorKind::invalid);
}

std::optional<Result<std::string>> MessageReader::read_body() {
  const std::string_view text = rest().substr(0, *wanted_);
  size_t other = find_head(text, searched_);
  if (other == std::string_view::npos && text.size() == *wanted_) other = find_cut_head(text);
  if (other != std::string_view::npos) {
    at_ += other;
    wanted_.reset();
    return fail("a message is shorter than its Content-Length", ErrorKind::invalid);
  }
  if (text.size() < *wanted_) {
    // An incomplete header may already contain the name.
    constexpr size_t head_begin_max = 64;
    searched_ = text.size() - std::min(text.size(), head_begin_max);
    return std::nullopt;
  }
  std::string body(text);
  at_ += body.size();
  wanted_.reset();
  return body;
}

}  // namespace alloy::lsp
