#include "net/http/client/transport/http2_client_session.h"

#include <fmt/format.h>
#include <nghttp2/nghttp2.h>

#include "base/memory/memory_share.h"

namespace alloy::net {
namespace {

// The flow control windows: how many bytes a server may send ahead of the reader.
constexpr int32_t held_answer_window = 128 << 10;
constexpr int32_t flowing_answer_window = 4 << 20;
constexpr uint32_t all_answers_window = 16 << 20;

// An answer that is held back takes its window in memory, and there may be hundreds of them.
uint32_t first_answer_window() {
  const uint64_t share = bytes_of_share({.parts = 4096, .bytes_max = held_answer_window});
  return static_cast<uint32_t>(std::max<uint64_t>(share, 16 << 10));
}

}  // namespace

Http2ClientSession::Http2ClientSession(std::shared_ptr<SocketStream> socket, AnyExecutor strand,
                                       const KeepAliveOptions& keep_alive)
    : Session(std::move(socket), std::move(strand), real_clock(),
              {.stream_window = first_answer_window(),
               .connection_window = all_answers_window,
               .heartbeat = http2::Heartbeat(keep_alive.ping_after, keep_alive.ping_timeout)}),
      idle_timeout_(keep_alive.idle_timeout) {}

void Http2ClientSession::start() { open(Side::client); }

Task<Wake> Http2ClientSession::await_greeting(Duration timeout, StopToken stop) {
  return greeted_.wait(std::move(stop), timeout);
}

void Http2ClientSession::receive_settings() { greeted_.notify(); }

bool Http2ClientSession::has_room() const {
  if (!may_begin_streams() || is_checking_peer() || is_retired_) return false;
  return streams_.size() <
         nghttp2_session_get_remote_settings(session_, NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS);
}

void Http2ClientSession::begin(const std::shared_ptr<Http2Request>& request,
                               std::span<const http2::Field> fields) {
  request->follows_pause = std::exchange(is_used_, true) && streams_.empty();
  const bool has_body = !request->is_out_ended || request->out_bytes > 0;
  if (submit_request(request, fields, has_body ? Follows::body : Follows::nothing)) {
    idle_until_ = SteadyTime::max();
    return flush();
  }
  request->is_closed = true;
  request->is_unprocessed = true;
  request->broken = Error("connection closed");
}

void Http2ClientSession::confirm(const Http2Request& request, size_t size) {
  if (request.is_closed) return;
  consume(request.id, size);
  flush();
}

void Http2ClientSession::widen_window(const Http2Request& request, const Throttle* throttle) {
  if (!is_open() || request.is_closed || request.is_in_ended) return;
  if (throttle != nullptr && throttle->is_one_of_hundreds()) return;
  nghttp2_session_set_local_window_size(
      session_, NGHTTP2_FLAG_NONE, request.id,
      throttle != nullptr ? held_answer_window : flowing_answer_window);
}

void Http2ClientSession::end(Http2Request& request, const http2::Outgoing* borrowed) {
  request.is_in_refused = true;
  release(request, borrowed);
  if (request.is_closed) return;
  reset(request, NGHTTP2_CANCEL);
  if (is_silent_since(request)) check_peer();
  flush();
}

void Http2ClientSession::receive_field(http2::Stream& stream, std::string_view name,
                                       std::string_view value) {
  if (!stream.is_in_refused) own(stream).take_field(name, value);
}

bool Http2ClientSession::receive_head(http2::Stream& stream) {
  if (stream.is_in_refused) return true;
  if (stream.head_bytes <= settings_.head_bytes_max) return own(stream).take_head();
  stream.is_in_refused = true;
  own(stream).broken = Error(fmt::format(
      "net/http: server response headers exceeded {} bytes; aborted", settings_.head_bytes_max));
  own(stream).changed.notify();
  return true;
}

void Http2ClientSession::receive_data(http2::Stream& stream, std::string_view data) {
  consume_connection(data.size());  // A paused stream mustn't block the connection.
  own(stream).take_data(data);
}

void Http2ClientSession::receive_end(http2::Stream& stream) { own(stream).changed.notify(); }

void Http2ClientSession::stream_closed(http2::Stream& stream, uint32_t error_code) {
  if (is_open() && streams_.empty()) become_idle();
  Http2Request& request = own(stream);
  if (request.is_over()) return;
  if (is_peer_lost()) {
    request.broken = Error("http2: client connection lost");
  } else if (!is_open()) {
    // The server may close an idle connection at the moment when the request is sent.
    request.is_unprocessed = request.follows_pause && is_silent_since(request);
    request.broken = Error(end_reason().ends_with("EOF") ? "unexpected EOF" : end_reason());
  } else {
    request.needs_http1 = error_code == NGHTTP2_HTTP_1_1_REQUIRED && !request.has_head;
    request.is_unprocessed = error_code == NGHTTP2_REFUSED_STREAM;
    request.broken = Error(fmt::format("stream error: stream ID {}; {}", request.id,
                                       nghttp2_http2_strerror(error_code)));
  }
  request.changed.notify();
}

void Http2ClientSession::become_idle() {
  if (idle_timeout_ <= Duration::zero() && !is_retired_) return;
  idle_until_ = clock_.steady() + (is_retired_ ? 0s : std::min<Duration>(idle_timeout_, 24h));
  look_at(idle_until_);
}

SteadyTime Http2ClientSession::look(SteadyTime now) {
  if (now >= idle_until_) close("the connection was idle");
  return idle_until_;
}

void Http2ClientSession::closed() {
  greeted_.notify();
  if (on_closed) std::exchange(on_closed, nullptr)();
}

}  // namespace alloy::net
