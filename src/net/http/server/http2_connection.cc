#include "net/http/server/http2_connection.h"

#include <charconv>

#include <boost/asio/post.hpp>
#include <nghttp2/nghttp2.h>

namespace alloy::net {
namespace asio = boost::asio;

namespace {

constexpr Duration reset_delay = 1s;

http2::SessionSettings session_settings(const HttpServerOptions& options) {
  // The windows bound what a peer may send before the handlers read it.
  return {.head_bytes_max = options.head_bytes_max,
          .streams_max = options.streams_max,
          .stream_window = 1 << 20,
          .connection_window = 4 << 20,
          .write_timeout = options.write_timeout};
}

Headers clean_headers(const Headers& headers) {
  Headers out;
  for (const Header& field : headers) {
    if (!http2::is_connection_field(field.name))
      out.add(field.name, clean_field_value(field.value));
  }
  return out;
}

bool forbids_body(int status) { return status == 204 || status == 304; }

}  // namespace

Http2Connection::Http2Connection(std::shared_ptr<ServerContext> context,
                                 std::shared_ptr<SocketStream> socket, AnyExecutor strand,
                                 TaskGroup& group)
    : Session(std::move(socket), std::move(strand), real_clock(),
              session_settings(context->options)),
      context_(std::move(context)),
      group_(group),
      client_common_name_(socket_->peer_common_name()) {}

std::shared_ptr<Http2Connection> Http2Connection::shared() {
  return std::static_pointer_cast<Http2Connection>(shared_from_this());
}

Task<> Http2Connection::run(std::string initial, StopToken revoked) {
  revoked_ = std::move(revoked);
  const auto self = shared();
  const auto drain_soon = [weak = std::weak_ptr(self), strand = strand_] {
    asio::post(strand, [weak] {
      if (const auto alive = weak.lock()) alive->drain();
    });
  };
  const std::stop_callback on_drain(context_->drain.get_token(), drain_soon);
  const std::stop_callback on_revoked(revoked_, drain_soon);
  become_idle();
  open(Side::server, std::exchange(initial, {}));
  while (is_open()) co_await closed_.wait(StopToken{});
}

void Http2Connection::drain() {
  go_away();
  flush();
}

// The idle timeout only runs between requests, because requests have their own time limits.
void Http2Connection::become_idle() {
  if (context_->options.idle_timeout <= Duration::zero()) return;
  idle_until_ = clock_.steady() + context_->options.idle_timeout;
  look_at(idle_until_);
}

// The reset waits a moment, because some clients drop the answer when their stream is reset.
void Http2Connection::answered_early(http2::Stream& stream) {
  own(stream).reset_at = clock_.steady() + reset_delay;
  look_at(own(stream).reset_at);
}

SteadyTime Http2Connection::look(SteadyTime now) {
  if (now >= idle_until_) {
    idle_until_ = SteadyTime::max();
    go_away();
  }
  SteadyTime next = idle_until_;
  for (const auto& [id, stream] : streams_) {
    SteadyTime& reset_at = own(*stream).reset_at;
    if (reset_at <= now) {
      reset_at = SteadyTime::max();
      reset(*stream, NGHTTP2_NO_ERROR);
    }
    next = std::min(next, reset_at);
  }
  return next;
}

void Http2Connection::violated(http2::Violation violation, std::string_view detail) {
  using enum http2::Violation;
  const Rejection reason = violation == too_many_resets ? Rejection::too_many_resets
                           : violation == write_timeout ? Rejection::write_timeout
                                                        : Rejection::malformed;
  context_->reject(reason, socket_->remote_address(), detail);
}

void Http2Connection::begin_stream(int32_t id) {
  const HttpServerOptions& options = context_->options;
  auto stream = std::make_shared<Served>();
  stream->id = id;
  stream->context = context_;
  stream->shared = std::make_shared<Http2Stream>(
      shared(), id,
      Http2Stream::Limits{options.body_bytes_max, options.body_timeout, options.write_timeout});
  stream->request.http_major = 2;
  stream->request.remote_address = socket_->remote_address();
  stream->request.scheme = socket_->is_secure() ? "https" : "http";
  stream->request.client_common_name = client_common_name_;
  streams_.emplace(id, std::move(stream));
  idle_until_ = SteadyTime::max();
}

void Http2Connection::receive_field(http2::Stream& stream, std::string_view name,
                                    std::string_view value) {
  Served& served = own(stream);
  ServerRequest& request = served.request;
  if (!served.head_refusal)
    served.head_refusal = context_->admit_head(stream.head_bytes, served.head_share);
  if (served.head_refusal) {
    request.headers = {};
  } else if (stream.has_head) {
    served.shared->receive_trailer(std::string(name), std::string(value));
  } else if (name == ":method") {
    request.method = value;
  } else if (name == ":path") {
    request.target = value;
  } else if (name == ":authority") {
    request.host = value;
  } else if (!name.starts_with(':')) {
    if (name == "host" && request.host.empty()) request.host = value;
    request.headers.add(std::string(name), std::string(value));
  }
}

bool Http2Connection::receive_head(http2::Stream& stream) {
  if (!stream.has_head) begin_request(own(stream));
  return true;
}

void Http2Connection::receive_data(http2::Stream& stream, std::string_view data) {
  const Http2Stream::Received received = own(stream).shared->receive(data);
  if (received == Http2Stream::Received::too_large)
    context_->reject(Rejection::body_too_large, socket_->remote_address(),
                     "request body too large");
  // Data that nobody will read must not use up the connection's window. The stream's window stays
  // closed.
  if (received != Http2Stream::Received::kept) consume_connection(data.size());
}

void Http2Connection::receive_end(http2::Stream& stream) { own(stream).shared->receive_end(); }

void Http2Connection::sent_data(http2::Stream& stream, size_t size) {
  own(stream).shared->sent(size);
}

void Http2Connection::stream_closed(http2::Stream& stream, uint32_t error_code) {
  own(stream).shared->close(!is_open()                       ? "client disconnected"
                            : error_code == NGHTTP2_NO_ERROR ? "stream closed"
                                                             : "stream reset by peer");
  if (is_open() && streams_.empty()) become_idle();
}

void Http2Connection::refuse(Served& stream, int status, Rejection reason,
                             std::string_view detail) {
  context_->reject(reason, socket_->remote_address(), detail);
  stream.is_in_refused = true;
  submit(stream, text_response(status, status_text(status)), Body::whole);
}

void Http2Connection::begin_request(Served& stream) {
  ServerRequest request = std::move(stream.request);
  // The session drops the fields beyond the limit, so the size is only known now.
  if (!stream.head_refusal)
    stream.head_refusal = context_->admit_head(stream.head_bytes, stream.head_share);
  if (const auto refusal = stream.head_refusal)
    return refuse(stream, refusal->status, Rejection::head_too_large, refusal->detail);
  const std::string target = request.target;
  if (!set_target(request, target)) {
    return refuse(stream, 400, Rejection::malformed, "invalid request target");
  }
  std::optional<uint64_t> size;
  if (stream.is_in_ended) size = 0;
  if (const auto text = request.headers.get("Content-Length"); !text.empty()) {
    uint64_t length = 0;
    std::from_chars(text.data(), text.data() + text.size(), length);
    size = length;
  }
  const uint64_t body_max = context_->options.body_bytes_max;
  if (body_max != 0 && size.value_or(0) > body_max) {
    return refuse(stream, 413, Rejection::body_too_large, "request body too large");
  }
  request.body = stream.shared->make_reader(size);
  request.stop = stream.shared->stop.get_token();
  group_.spawn(handle(shared(), stream.shared, std::move(request)));
}

void Http2Connection::submit(http2::Stream& stream, ServerResponse response, Body body) {
  const std::string status = std::to_string(response.status);
  const Headers headers = clean_headers(response.headers);
  std::vector<http2::Field> fields = {{":status", status}};
  for (const Header& field : headers) fields.push_back({field.name, field.value});
  if (!headers.contains("date")) fields.push_back({"date", http_date()});
  if (body == Body::whole) stream.add(std::make_shared<http2::Outgoing>(std::move(response.body)));
  stream.is_out_ended = body != Body::streamed;
  submit_answer(stream, fields, body == Body::none ? Follows::nothing : Follows::body);
}

Task<> Http2Connection::handle(std::shared_ptr<Http2Connection> self,
                               std::shared_ptr<Http2Stream> stream, ServerRequest request) {
  // The client is gone. If such requests were free, it could send them over and over.
  const bool is_only_asking = request.method == "GET" || request.method == "HEAD";
  if (is_only_asking && stream->stop.stop_requested()) co_return;
  const SteadyTime started = real_clock().steady();
  const std::string method = request.method;
  const std::string path = request.path;
  std::stop_callback on_abort(self->context_->abort.get_token(),
                              [stream] { stream->stop.request_stop(); });
  const std::stop_callback on_revoked(
      self->revoked_, [stream] { stream->close("the rules for clients have changed"); });
  ServerResponse response = co_await call_handler(self->context_, std::move(request));
  response = charge_answer(self->context_, std::move(response));
  const int status = response.status;
  const uint64_t size = co_await self->send_answer(stream, std::move(response), method == "HEAD");
  self->context_->record({.method = method,
                          .path = path,
                          .remote_address = self->socket_->remote_address(),
                          .http_major = 2,
                          .status = status,
                          .response_bytes = size,
                          .duration = real_clock().steady() - started});
}

Task<uint64_t> Http2Connection::send_answer(std::shared_ptr<Http2Stream> stream,
                                            ServerResponse response, bool is_head) {
  const size_t size = response.body.size();
  if (!response.stream && (is_head || !forbids_body(response.status)))
    response.headers.set("content-length", std::to_string(size));
  if (is_head || forbids_body(response.status)) {
    post_answer(stream->id(), std::move(response), Body::none);
    co_return 0;
  }
  if (!response.stream) {
    post_answer(stream->id(), std::move(response), Body::whole);
    co_return size;
  }
  const auto produce = std::exchange(response.stream, nullptr);
  post_answer(stream->id(), std::move(response), Body::streamed);
  Result<> produced;
  try {
    produced = co_await produce(stream->make_writer());
  } catch (const std::exception& thrown) {
    context_->reject(Rejection::handler_failed, socket_->remote_address(), thrown.what());
    produced = fail(thrown.what());
  }
  stream->finish(produced ? Http2Stream::End::complete : Http2Stream::End::broken);
  co_return stream->written_bytes();
}

void Http2Connection::post_answer(int32_t stream_id, ServerResponse response, Body body) {
  asio::post(strand_, [self = shared(), stream_id, response = std::move(response), body]() mutable {
    http2::Stream* stream = self->find(stream_id);
    if (stream == nullptr) return;
    self->submit(*stream, std::move(response), body);
    self->flush();
  });
}

void Http2Connection::post_consumed(int32_t stream_id, size_t size) {
  asio::post(strand_, [self = shared(), stream_id, size] {
    self->consume_connection(size);
    self->consume(stream_id, size);
    self->flush();
  });
}

void Http2Connection::post_piece(int32_t stream_id, std::string piece) {
  asio::post(strand_, [self = shared(), stream_id,
                       piece = std::make_shared<http2::Outgoing>(std::move(piece))] {
    if (http2::Stream* stream = self->find(stream_id)) self->send(*stream, piece);
  });
}

void Http2Connection::post_end(int32_t stream_id, Http2Stream::End end, Headers trailers) {
  asio::post(strand_, [self = shared(), stream_id, end, trailers = std::move(trailers)] {
    http2::Stream* stream = self->find(stream_id);
    if (stream == nullptr) return;
    stream->out_trailers = clean_headers(trailers);
    stream->is_out_broken = end == Http2Stream::End::broken;
    self->end_sending(*stream);
  });
}

}  // namespace alloy::net
