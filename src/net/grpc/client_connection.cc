#include "net/grpc/client_connection.h"

#include <charconv>

#include <fmt/format.h>
#include <nghttp2/nghttp2.h>

#include "base/text.h"
#include "net/grpc/metadata.h"
#include "net/http/http_message.h"

namespace alloy::net::grpc {
namespace {

// Unless a user says otherwise, a server is pinged after this much silence during a call. Servers
// of gRPC close a connection at the fourth ping that comes within five minutes of the last one, and
// only forgive pings when they have something to send.
constexpr Duration usual_ping_wait = 30s;
constexpr Duration usual_ping_timeout = 15s;
constexpr unsigned early_pings_max = 2;
constexpr Duration permitted_ping_wait = 5min + 10s;

http2::Heartbeat heartbeat_of(const ClientKeepalive& keepalive) {
  if (keepalive.ping_wait <= Duration::zero()) return {usual_ping_wait, usual_ping_timeout};
  return {keepalive.ping_wait, keepalive.ping_response_timeout};
}

int to_number(std::string_view text, int otherwise) {
  int number = 0;
  const auto [end, code] = std::from_chars(text.data(), text.data() + text.size(), number);
  return code == std::errc() && end == text.data() + text.size() ? number : otherwise;
}

// Returns the gRPC code for a response that doesn't come from a gRPC server.
Code code_of_http(int status) {
  switch (status) {
    case 400:
      return Code::internal;
    case 401:
      return Code::unauthenticated;
    case 403:
      return Code::permission_denied;
    case 404:
      return Code::unimplemented;
    case 429:
    case 502:
    case 503:
    case 504:
      return Code::unavailable;
    default:
      return Code::unknown;
  }
}

Code code_of_reset(uint32_t error_code) {
  switch (error_code) {
    case NGHTTP2_REFUSED_STREAM:
      return Code::unavailable;
    case NGHTTP2_CANCEL:
      return Code::cancelled;
    case NGHTTP2_FLOW_CONTROL_ERROR:
    case NGHTTP2_ENHANCE_YOUR_CALM:
      return Code::resource_exhausted;
    case NGHTTP2_INADEQUATE_SECURITY:
      return Code::permission_denied;
    default:
      return Code::internal;
  }
}

// Tells whether the answer comes from a gRPC server, and not from something in between.
bool is_grpc_answer(const ClientStream& stream) {
  return stream.http_status == 200 && is_grpc_content_type(stream.content_type);
}

// Returns the status of a call from the headers of its response.
Status judge(const ClientStream& stream) {
  if (stream.code) {
    Status status{static_cast<Code>(*stream.code), stream.message};
    if (!stream.details.empty()) decode_details(stream.details, status);
    return status;
  }
  if (is_grpc_answer(stream))
    return {Code::internal, "server closed the stream without sending trailers"};
  std::string message = fmt::format("unexpected HTTP status code received from server: {} ({})",
                                    stream.http_status, status_text(stream.http_status));
  if (stream.content_type.empty()) {
    message += "; malformed header: missing HTTP content-type";
  } else if (!is_grpc_content_type(stream.content_type)) {
    message += fmt::format("; transport: received unexpected content-type {}",
                           quote_abridged(stream.content_type));
  }
  return {code_of_http(stream.http_status), message};
}

}  // namespace

ClientConnection::ClientConnection(std::shared_ptr<SocketStream> socket, AnyExecutor strand,
                                   Clock& clock, const ClientOptions& options,
                                   ClientKeepalive keepalive)
    : Connection(std::move(socket), std::move(strand), clock,
                 {.heartbeat = heartbeat_of(keepalive),
                  .read_bytes = options.read_buffer_bytes,
                  .write_bytes = options.write_buffer_bytes}),
      keepalive_(keepalive) {}

void ClientConnection::start(Duration timeout) {
  greeting_due_ = clock_.steady() + timeout;
  open(Side::client);
}

void ClientConnection::receive_settings() {
  greeting_due_ = SteadyTime::max();
  if (on_greeted) std::exchange(on_greeted, nullptr)();
}

bool ClientConnection::takes_calls() const { return may_begin_streams(); }

void ClientConnection::call(const std::shared_ptr<ClientStream>& stream,
                            std::span<const Field> fields) {
  if (stream->request) {
    stream->request->taken = 0;
    stream->add(stream->request);
    stream->is_out_ended = true;
  }
  if (!submit_request(stream, fields, Follows::body))
    return finish(*stream, {Code::unavailable, "the connection is draining"});
  flush();
}

void ClientConnection::leave() {
  is_leaving_ = true;
  go_away();
  flush();
}

void ClientConnection::receive_goaway(std::string_view why) {
  if (why == "too_many_pings" && on_too_many_pings) on_too_many_pings();
}

void ClientConnection::receive_ping_answer() {
  if (keepalive_.ping_wait <= Duration::zero() && ++pings_ == early_pings_max)
    set_ping_interval(permitted_ping_wait);
}

void ClientConnection::forget_pings() {
  if (std::exchange(pings_, 0) >= early_pings_max) set_ping_interval(usual_ping_wait);
}

// A draining connection must end even if its last bytes can't be sent.
bool ClientConnection::wants_heartbeat() const {
  const bool pings_always =
      keepalive_.ping_without_stream && keepalive_.ping_wait > Duration::zero();
  return pings_always || !streams_.empty() || is_leaving_;
}

SteadyTime ClientConnection::look(SteadyTime now) {
  if (now >= greeting_due_) close("i/o timeout");
  return greeting_due_;
}

void ClientConnection::expire(ClientStream& stream, Status why) {
  if (is_silent_since(stream)) leave();
  cancel(stream, std::move(why));
}

void ClientConnection::cancel(ClientStream& stream, Status why) {
  if (!stream.done) return;
  reset(stream, NGHTTP2_CANCEL);
  finish(stream, std::move(why));
  flush();
}

void ClientConnection::receive_field(http2::Stream& given, std::string_view name,
                                     std::string_view value) {
  ClientStream& stream = own(given);
  if (name == ":status") {
    stream.http_status = to_number(value, 0);
  } else if (name == "content-type") {
    stream.content_type = value;
  } else if (name == "grpc-encoding") {
    stream.encoding = value;
  } else if (name == "grpc-status") {
    stream.code = to_number(value, static_cast<int>(Code::unknown));
  } else if (name == "grpc-message") {
    stream.message = decode_message(value);
  } else if (name == "grpc-status-details-bin") {
    stream.details = decode_value(name, value).value_or("");
  } else if (!is_reserved(name)) {
    auto decoded = decode_value(name, value);
    Headers& target = stream.has_head ? stream.response.trailers : stream.response.metadata;
    if (decoded) target.add(std::string(name), *std::move(decoded));
  }
}

bool ClientConnection::receive_head(http2::Stream& given) {
  ClientStream& stream = own(given);
  stream.has_trailers = stream.has_head;
  forget_pings();
  return stream.http_status < 100 || stream.http_status >= 200;
}

// The page of a proxy has no messages: its status says all there is to know.
void ClientConnection::receive_data(http2::Stream& given, std::string_view data) {
  forget_pings();
  ClientStream& stream = own(given);
  if (is_grpc_answer(stream)) return Connection::receive_data(stream, data);
  consume_connection(data.size());
  cancel(stream, judge(stream));
}

void ClientConnection::receive_end(http2::Stream& given) {
  ClientStream& stream = own(given);
  if (!stream.done) return;
  // A response without a message has only one header block, which holds the trailers.
  if (!stream.has_trailers) stream.response.trailers = std::exchange(stream.response.metadata, {});
  if (!stream.out.empty() || !stream.is_out_ended) reset(stream, NGHTTP2_NO_ERROR);
  finish(stream, judge(stream));
}

void ClientConnection::give_up(Stream& stream, Status why) { cancel(own(stream), std::move(why)); }

void ClientConnection::stream_closed(http2::Stream& given, uint32_t error_code) {
  ClientStream& stream = own(given);
  if (!stream.done) return;
  if (!is_open()) return finish(stream, {Code::unavailable, end_reason()});
  stream.is_unprocessed = error_code == NGHTTP2_REFUSED_STREAM;
  finish(stream, {code_of_reset(error_code),
                  fmt::format("stream terminated by RST_STREAM with error code: {}",
                              nghttp2_http2_strerror(error_code))});
}

void ClientConnection::finish(ClientStream& stream, Status status) {
  stream.is_in_refused = true;
  release(stream, stream.request.get());
  stream.response.status = std::move(status);
  if (!stream.code && !is_grpc_answer(stream)) stream.response.http_status = stream.http_status;
  std::exchange(stream.done, nullptr)();
}

void ClientConnection::closed() {
  if (on_closed) std::exchange(on_closed, nullptr)();
}

}  // namespace alloy::net::grpc
