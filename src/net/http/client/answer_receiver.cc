#include "net/http/client/answer_receiver.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/memory/memory_limit.h"
#include "base/text.h"
#include "net/http/client/exchange_trace.h"
#include "net/http/whole_gzip_decoder.h"

namespace alloy::net {
namespace {

constexpr size_t head_size_max = 1 << 20;
// The part of a redirect's body that is read, so that the connection can be used again.
constexpr uint64_t redirect_body_max = 64 << 10;
// The reader of a stream gets at most this much of an error response's body.
constexpr size_t error_text_max = 64 << 10;
// The limit for bodies without their own limit, so that a server can't fill our memory.
constexpr size_t kept_body_max = 512 << 20;
// At most this much is reserved in advance for the size that a server announces.
constexpr uint64_t reserve_max = 8 << 20;

BodySink make_sink(const Request& request, Response& response) {
  if (request.on_body) return BodySink(request.on_body, request.body_size_max);
  const size_t size_max = request.body_size_max == 0 ? kept_body_max : request.body_size_max;
  return BodySink(request.into ? *request.into : response.body, size_max);
}

}  // namespace

bool is_redirect_status(int status) {
  return status == 301 || status == 302 || status == 303 || status == 307 || status == 308;
}

AnswerReceiver::AnswerReceiver(const Request& request, bool follows_redirects, Response& response)
    : request_(request),
      follows_redirects_(follows_redirects),
      response_(response),
      sink_(make_sink(request, response)) {
  response_ = {};
  if (request_.into) request_.into->clear();
  sink_.keep_within(program_memory_limit());
}

bool AnswerReceiver::keep(Result<> result) {
  if (result) return true;
  error_ = std::move(result).error();
  return false;
}

bool AnswerReceiver::receive_head_line(std::string_view line) {
  if (has_head_ && request_.trace == nullptr) return true;  // The line is a trailer.
  head_size_ += line.size();
  if (head_size_ > head_size_max) {
    return keep(fail("net/http: server response headers exceeded 1048576 bytes; aborted"));
  }
  if (line.empty() && has_head_) return true;
  if (line.starts_with("HTTP/")) {
    response_ = {};
    response_.http_major = line.substr(5).starts_with('2') ? 2 : 1;
    const size_t blank = line.find(' ');
    const std::string_view rest = blank == line.npos ? "" : trim(line.substr(blank));
    std::from_chars(rest.data(), rest.data() + rest.size(), response_.status);
    response_.status_line = rest;
    if (response_.http_major == 2 && rest.size() <= 3) {
      response_.status_line = fmt::format("{} {}", rest, status_text(response_.status));
    }
    return true;
  }
  if (line.empty()) return response_.status < 200 ? true : finish_head();
  const size_t colon = line.find(':');
  if (colon == line.npos) return true;
  Headers& into = has_head_ ? request_.trace->trailers : response_.headers;
  into.add(std::string(trim(line.substr(0, colon))), std::string(trim(line.substr(colon + 1))));
  return true;
}

bool AnswerReceiver::receive_head(int status, const Headers& headers) {
  response_.status = status;
  response_.status_line = fmt::format("{} {}", status, status_text(status));
  response_.headers = headers;
  return finish_head();
}

bool AnswerReceiver::finish_head() {
  has_head_ = true;
  const std::string_view location = response_.headers.get("Location");
  is_redirect_ = follows_redirects_ && is_redirect_status(response_.status) && !location.empty();
  if (is_redirect_) return true;
  // Credentials can only be found in the whole text. Probes, which have a limit or a trace, measure
  // the body and show none of it.
  const bool is_stream = request_.on_body && request_.body_size_max == 0 && !request_.trace;
  holds_error_text_ = is_stream && response_.status >= 400;
  if (holds_error_text_) sink_ = BodySink(response_.body, 16 * error_text_max);
  const std::string_view encoding = response_.headers.get("Content-Encoding");
  if (request_.decoding != Decoding::none && request_.method != "HEAD") {
    const bool is_gzip =
        request_.decoding == Decoding::gzip_strict
            ? encoding == "gzip"
            : equals_ignoring_case(encoding, "gzip") || equals_ignoring_case(encoding, "x-gzip");
    if (is_gzip) {
      decoder_ =
          request_.on_body || request_.cuts_body ? make_gzip_decoder() : make_whole_gzip_decoder();
    } else if (request_.decoding == Decoding::gzip_zstd && equals_ignoring_case(encoding, "zstd")) {
      decoder_ = make_zstd_decoder();
    }
  }
  if (decoder_) {
    response_.headers.remove("Content-Encoding");
    response_.headers.remove("Content-Length");
  } else if (!request_.on_body && !request_.cuts_body) {
    uint64_t size = 0;
    const std::string_view text = response_.headers.get("Content-Length");
    std::from_chars(text.data(), text.data() + text.size(), size);
    std::string& into = request_.into ? *request_.into : response_.body;
    into.reserve(std::min(size, reserve_max));
  }
  if (request_.on_head) return keep(request_.on_head(response_));
  return true;
}

bool AnswerReceiver::receive_body(std::string_view piece) {
  response_.wire_size += piece.size();
  if (is_redirect_) {
    has_enough_ = response_.wire_size > redirect_body_max;
    return !has_enough_;
  }
  if (request_.cuts_body && !decoder_ && piece.size() > sink_.room()) {
    has_enough_ = keep(sink_.write(piece.substr(0, sink_.room())));
    return false;
  }
  Result<> taken = decoder_ ? decoder_->decode(piece, sink_) : sink_.write(piece);
  has_enough_ = (holds_error_text_ && response_.body.size() > error_text_max) ||
                (request_.cuts_body && !taken && taken.error().kind() == ErrorKind::full);
  return !has_enough_ && keep(std::move(taken));
}

bool AnswerReceiver::receive_body_in_place(size_t size, const Fill& fill) {
  if (is_redirect_ || decoder_ || request_.on_body || request_.cuts_body || size > sink_.room())
    return true;
  return keep(sink_.write_with(std::min<size_t>(size, reserve_max), [&](char* place, size_t room) {
    const size_t written = fill(place, std::min(size, room));
    response_.wire_size += written;
    return written;
  }));
}

Result<> AnswerReceiver::finish() {
  if (error_) return std::unexpected(*error_);
  const bool must_decode = response_.wire_size > 0 || request_.decoding == Decoding::gzip_strict;
  if (decoder_ && must_decode && !has_enough_) return decoder_->finish();
  return {};
}

}  // namespace alloy::net
