#include "net/http2/session_callbacks.h"

#include <algorithm>
#include <vector>

#include <nghttp2/nghttp2.h>

namespace alloy::net::http2 {
namespace {

// A peer may cancel all its streams at once, and at least this many; after that, this many per
// second. Each costs a server work and the peer nothing.
constexpr uint32_t resets_burst_min = 200;
constexpr uint64_t resets_rate = 50;

std::string_view view(const uint8_t* data, size_t size) {
  return {reinterpret_cast<const char*>(data), size};
}

nghttp2_nv make_field(std::string_view name, std::string_view value) {
  return {reinterpret_cast<uint8_t*>(const_cast<char*>(name.data())),
          reinterpret_cast<uint8_t*>(const_cast<char*>(value.data())), name.size(), value.size(),
          NGHTTP2_NV_FLAG_NONE};
}

std::vector<nghttp2_nv> make_fields(std::span<const Field> fields) {
  std::vector<nghttp2_nv> made;
  made.reserve(fields.size());
  for (const Field& field : fields) {
    made.push_back(make_field(field.name, field.value));
    if (field.repeats == Field::Repeats::seldom) made.back().flags = NGHTTP2_NV_FLAG_NO_INDEX;
  }
  return made;
}

// A writer that had to wait goes on when no more than this is left.
constexpr size_t out_bytes_few = 128 << 10;

void wake(std::function<void()>& waiter) {
  if (waiter) std::exchange(waiter, nullptr)();
}

}  // namespace

struct SessionCallbacks::Frames {
  static Session& self(void* user) { return *static_cast<Session*>(user); }

  static int on_begin_headers(nghttp2_session*, const nghttp2_frame* frame, void* user) {
    if (frame->hd.type == NGHTTP2_HEADERS && frame->headers.cat == NGHTTP2_HCAT_REQUEST)
      self(user).begin_stream(frame->hd.stream_id);
    return 0;
  }

  static int on_header(nghttp2_session*, const nghttp2_frame* frame, const uint8_t* name,
                       size_t name_size, const uint8_t* value, size_t value_size, uint8_t,
                       void* user) {
    Session& connection = self(user);
    Stream* stream = connection.find(frame->hd.stream_id);
    if (!stream) return 0;
    // 32 bytes a field is how HTTP/2 counts them (RFC 9113, section 6.5.2). The rest of a head that
    // is too large is dropped; the stream is refused when it is complete.
    stream->head_bytes += name_size + value_size + 32;
    if (stream->head_bytes > connection.settings_.head_bytes_max) return 0;
    connection.receive_field(*stream, view(name, name_size), view(value, value_size));
    return 0;
  }

  static void receive_control(Session& connection, const nghttp2_frame& frame) {
    const bool is_answer = (frame.hd.flags & NGHTTP2_FLAG_ACK) != 0;
    if (frame.hd.type == NGHTTP2_SETTINGS && !std::exchange(connection.is_greeted_, true))
      connection.receive_settings();
    if (frame.hd.type == NGHTTP2_PING && is_answer) connection.receive_ping_answer();
    if (frame.hd.type == NGHTTP2_PING && !is_answer) connection.receive_ping();
    if (frame.hd.type == NGHTTP2_GOAWAY)
      connection.receive_goaway(view(frame.goaway.opaque_data, frame.goaway.opaque_data_len));
  }

  static int on_frame(nghttp2_session*, const nghttp2_frame* frame, void* user) {
    Session& connection = self(user);
    if (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA) {
      receive_control(connection, *frame);
      return 0;
    }
    Stream* stream = connection.find(frame->hd.stream_id);
    if (!stream) return 0;
    if ((frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0) stream->is_in_ended = true;
    if (frame->hd.type == NGHTTP2_HEADERS) {
      const bool is_final = connection.receive_head(*stream);
      stream->has_head |= is_final;
    }
    if (!stream->is_in_ended) return 0;
    connection.receive_end(*stream);
    wake(stream->on_readable);
    return 0;
  }

  static int on_data(nghttp2_session* session, uint8_t, int32_t id, const uint8_t* data,
                     size_t size, void* user) {
    Stream* stream = self(user).find(id);
    if (stream && !stream->is_in_refused)
      self(user).receive_data(*stream, view(data, size));
    else  // Dropped data frees the connection's window, but the stream's window stays closed.
      nghttp2_session_consume_connection(session, size);
    return 0;
  }

  static int on_close(nghttp2_session*, int32_t id, uint32_t error_code, void* user) {
    Session& connection = self(user);
    const auto found = connection.streams_.find(id);
    if (found == connection.streams_.end()) return 0;
    const auto stream = found->second;
    connection.streams_.erase(found);
    connection.end(*stream, error_code);
    return 0;
  }

  // nghttp2 ends a connection by itself when the peer breaks the rules, with a reason in GOAWAY.
  static void report_goaway(Session& connection, const nghttp2_goaway& goaway) {
    const std::string_view detail = view(goaway.opaque_data, goaway.opaque_data_len);
    if (goaway.error_code == NGHTTP2_NO_ERROR) return;
    if (goaway.error_code == NGHTTP2_ENHANCE_YOUR_CALM && detail.empty())
      return connection.violated(Violation::too_many_resets, "rapid resets");
    connection.violated(Violation::malformed,
                        detail.empty() ? nghttp2_http2_strerror(goaway.error_code) : detail);
  }

  static int on_frame_sent(nghttp2_session* session, const nghttp2_frame* frame, void* user) {
    if (frame->hd.type == NGHTTP2_GOAWAY) report_goaway(self(user), frame->goaway);
    const bool is_end = (frame->hd.type == NGHTTP2_DATA || frame->hd.type == NGHTTP2_HEADERS) &&
                        (frame->hd.flags & NGHTTP2_FLAG_END_STREAM);
    if (!is_end || nghttp2_session_check_server_session(session) == 0) return 0;
    Stream* stream = self(user).find(frame->hd.stream_id);
    if (stream && !stream->is_in_ended) self(user).answered_early(*stream);
    return 0;
  }

  // Only tells nghttp2 how many bytes are ready; send_data() sends them.
  static ssize_t offer_data(nghttp2_session* session, int32_t id, uint8_t*, size_t size,
                            uint32_t* flags, nghttp2_data_source*, void* user) {
    Stream* stream = self(user).find(id);
    if (!stream) return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    const size_t there = stream->out_bytes;
    if (there == 0 && stream->is_out_broken) return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    if (there == 0 && !stream->is_out_ended) return NGHTTP2_ERR_DEFERRED;
    *flags |= NGHTTP2_DATA_FLAG_NO_COPY;
    if (there <= size && stream->is_out_ended && !stream->is_out_broken) {
      *flags |= NGHTTP2_DATA_FLAG_EOF;
      if (!stream->out_trailers.empty()) {
        *flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
        std::vector<nghttp2_nv> fields;
        for (const Header& field : stream->out_trailers)
          fields.push_back(make_field(field.name, field.value));
        nghttp2_submit_trailer(session, id, fields.data(), fields.size());
      }
    }
    return static_cast<ssize_t>(std::min(there, size));
  }

  static int send_data(nghttp2_session*, nghttp2_frame* frame, const uint8_t* head, size_t size,
                       nghttp2_data_source*, void* user) {
    Session& connection = self(user);
    if (connection.out_.is_full()) return NGHTTP2_ERR_WOULDBLOCK;
    Stream* stream = connection.find(frame->hd.stream_id);
    // The stream may have been released while its frame waited for room.
    if (!stream || stream->out_bytes < size) return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    connection.out_.copy(view(head, 9));
    stream->out_bytes -= size;
    connection.sent_data(*stream, size);
    if (stream->out_bytes < out_bytes_few) wake(stream->on_writable);
    while (size > 0) {
      const std::shared_ptr<Outgoing> message = stream->out.front();
      const size_t prefix_bytes = message->prefix.size();
      size_t piece = 0;
      if (message->taken < prefix_bytes) {
        piece = std::min(size, prefix_bytes - message->taken);
        connection.out_.copy({message->prefix.data() + message->taken, piece});
      } else {
        const std::string_view rest = message->body.substr(message->taken - prefix_bytes, size);
        piece = rest.size();
        connection.out_.refer(rest, message);
      }
      message->taken += piece;
      size -= piece;
      if (message->taken == message->size()) stream->out.pop_front();
    }
    return 0;
  }
};

nghttp2_session* SessionCallbacks::create(Session& session, Session::Side side) {
  nghttp2_session_callbacks* callbacks = nullptr;
  nghttp2_option* option = nullptr;
  nghttp2_session* made = nullptr;
  if (nghttp2_session_callbacks_new(&callbacks) == 0 && nghttp2_option_new(&option) == 0) {
    nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, Frames::on_begin_headers);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, Frames::on_header);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, Frames::on_frame);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, Frames::on_data);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, Frames::on_close);
    nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, Frames::on_frame_sent);
    nghttp2_session_callbacks_set_send_data_callback(callbacks, Frames::send_data);
    nghttp2_option_set_no_auto_window_update(option, 1);
    nghttp2_option_set_no_closed_streams(option, 1);
    // Go's clients and servers take values with blanks around them.
    nghttp2_option_set_no_rfc9113_leading_and_trailing_ws_validation(option, 1);
    nghttp2_option_set_stream_reset_rate_limit(
        option, std::max(resets_burst_min, session.settings_.streams_max), resets_rate);
    const auto make =
        side == Session::Side::server ? nghttp2_session_server_new2 : nghttp2_session_client_new2;
    if (make(&made, callbacks, &session, option) != 0) made = nullptr;
  }
  nghttp2_option_del(option);
  nghttp2_session_callbacks_del(callbacks);
  return made;
}

int32_t SessionCallbacks::submit_request(Session& session, std::span<const Field> fields,
                                         Session::Follows follows) {
  const auto made = make_fields(fields);
  const nghttp2_data_provider provider{{}, Frames::offer_data};
  return nghttp2_submit_request(session.session_, nullptr, made.data(), made.size(),
                                follows == Session::Follows::body ? &provider : nullptr, nullptr);
}

void SessionCallbacks::submit_answer(Session& session, int32_t id, std::span<const Field> fields,
                                     Session::Follows follows) {
  const auto made = make_fields(fields);
  const nghttp2_data_provider provider{{}, Frames::offer_data};
  nghttp2_submit_response(session.session_, id, made.data(), made.size(),
                          follows == Session::Follows::body ? &provider : nullptr);
}

}  // namespace alloy::net::http2
