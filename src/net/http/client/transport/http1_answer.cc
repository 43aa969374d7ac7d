#include "net/http/client/transport/http1_answer.h"

#include <algorithm>
#include <charconv>

#include "base/text.h"

namespace alloy::net {
namespace {

// libcurl has the same limit for a header line.
constexpr size_t head_line_bytes_max = 100 << 10;

std::unexpected<Error> broken_answer(std::string_view why) {
  return fail("net/http: HTTP/1.x transport connection broken: " + std::string(why));
}

bool lists_token(std::string_view list, std::string_view token) {
  return std::ranges::any_of(split(list, ','), [token](std::string_view part) {
    return equals_ignoring_case(trim(part), token);
  });
}

}  // namespace

Result<> Http1Answer::take(std::string_view& data) {
  has_begun_ = has_begun_ || !data.empty();
  while (state_ == State::status || state_ == State::fields) {
    const size_t end = data.find('\n');
    if (std::min(end, data.size()) > head_line_bytes_max)
      return fail("a header of the answer is longer than 100 KiB", ErrorKind::full);
    if (end == data.npos) return {};
    std::string_view line = data.substr(0, end);
    data.remove_prefix(end + 1);
    if (line.ends_with('\r')) line.remove_suffix(1);
    TRY(take_head_line(line));
  }
  while (!data.empty() && !is_done()) TRY(take_body(data));
  // A connection with unexpected data after the response can't be reused.
  if (!data.empty()) keeps_connection_ = false;
  return {};
}

size_t Http1Answer::take_in_place(const Receiver::Fill& read) {
  if (state_ != State::sized_body) return 0;
  size_t taken = 0;
  const bool is_accepted = receiver_.receive_body_in_place(
      left_, [&](char* place, size_t size) { return taken = read(place, size); });
  left_ -= taken;
  if (left_ == 0) state_ = State::done;
  if (!is_accepted) refuse();
  return taken;
}

Result<> Http1Answer::end() const {
  const bool can_end = state_ != State::sized_body && state_ != State::chunked_body;
  return can_end ? Result<>() : fail("unexpected EOF");
}

Result<> Http1Answer::take_head_line(std::string_view line) {
  if (state_ == State::status) {
    TRY(take_status(line));
  } else if (!line.empty()) {
    TRY(take_field(line));
  }
  if (!receiver_.receive_head_line(line)) {
    refuse();
  } else if (line.empty()) {
    finish_head();
  }
  return {};
}

Result<> Http1Answer::take_status(std::string_view line) {
  // "HTTP/1.1 200 OK", where the words may be missing.
  const std::string_view number = line.substr(std::min<size_t>(line.size(), 9), 3);
  const char* const end = number.data() + number.size();
  const bool is_known = line.starts_with("HTTP/1.1 ") || line.starts_with("HTTP/1.0 ");
  if (!is_known || number.size() != 3 || std::from_chars(number.data(), end, status_).ptr != end ||
      status_ < 100 || (line.size() > 12 && line[12] != ' '))
    return broken_answer("malformed HTTP response");
  keeps_connection_ = line[7] == '1';
  has_size_ = false;
  is_chunked_ = false;
  state_ = State::fields;
  return {};
}

Result<> Http1Answer::take_field(std::string_view line) {
  const size_t colon = line.find(':');
  if (colon == line.npos) {
    // The continuation of a field, which was once allowed (RFC 9112, section 5.2).
    if (line.front() == ' ' || line.front() == '\t') return {};
    return broken_answer("malformed MIME header: missing colon");
  }
  const std::string_view name = line.substr(0, colon);
  const std::string_view value = trim(line.substr(colon + 1));
  if (equals_ignoring_case(name, "Content-Length")) {
    const char* const end = value.data() + value.size();
    const auto [stop, code] = std::from_chars(value.data(), end, left_);
    if (value.empty() || stop != end || code != std::errc())
      return broken_answer("bad Content-Length " + quote_abridged(value));
    has_size_ = true;
  } else if (equals_ignoring_case(name, "Transfer-Encoding")) {
    is_chunked_ = is_chunked_ || lists_token(value, "chunked");
  } else if (equals_ignoring_case(name, "Connection")) {
    if (lists_token(value, "close")) keeps_connection_ = false;
    if (lists_token(value, "keep-alive")) keeps_connection_ = true;
  }
  return {};
}

// The length of the body (RFC 9112, section 6.3), for requests other than HEAD.
void Http1Answer::finish_head() {
  if (status_ < 200) {
    state_ = State::status;  // The final response follows a 1xx.
  } else if (status_ == 204 || status_ == 304 || (has_size_ && left_ == 0 && !is_chunked_)) {
    state_ = State::done;
  } else if (is_chunked_) {
    state_ = State::chunked_body;
  } else {
    state_ = has_size_ ? State::sized_body : State::endless_body;
    keeps_connection_ = keeps_connection_ && has_size_;
  }
}

Result<> Http1Answer::take_body(std::string_view& data) {
  std::string_view piece = data;
  if (state_ == State::chunked_body) {
    content_.clear();
    if (!chunks_.decode(data, content_, data.size())) return fail("invalid byte in chunk length");
    piece = content_;
    if (chunks_.is_done()) state_ = State::done;
  } else {
    if (state_ == State::sized_body) {
      piece = data.substr(0, left_);
      left_ -= piece.size();
      if (left_ == 0) state_ = State::done;
    }
    data.remove_prefix(piece.size());
  }
  if (!piece.empty() && !receiver_.receive_body(piece)) refuse();
  return {};
}

void Http1Answer::refuse() {
  state_ = State::done;
  keeps_connection_ = false;
}

}  // namespace alloy::net
