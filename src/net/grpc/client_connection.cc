#include "net/grpc/client_connection.h"

#include <charconv>

#include <fmt/format.h>
#include <nghttp2/nghttp2.h>

#include "net/grpc/metadata.h"
#include "net/http/http_message.h"

namespace alloy::net::grpc {
namespace {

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

// Returns the status of a call from the headers of its response.
Status judge(const ClientStream& stream) {
  if (stream.code) {
    Status status{static_cast<Code>(*stream.code), stream.message};
    if (!stream.details.empty()) decode_details(stream.details, status);
    return status;
  }
  if (is_grpc_content_type(stream.content_type))
    return {Code::internal, "server closed the stream without sending trailers"};
  std::string message = fmt::format("unexpected HTTP status code received from server: {} ({})",
                                    stream.http_status, status_text(stream.http_status));
  message += stream.content_type.empty()
                 ? "; malformed header: missing HTTP content-type"
                 : fmt::format("; transport: received unexpected content-type \"{}\"",
                               stream.content_type);
  return {code_of_http(stream.http_status), message};
}

}  // namespace

ClientConnection::ClientConnection(std::unique_ptr<Wire> wire, AnyExecutor strand, Clock& clock,
                                   const ClientOptions& options)
    : Connection(std::move(wire), std::move(strand), clock,
                 {.heartbeat = Heartbeat(options.keepalive.ping_wait,
                                         options.keepalive.ping_response_timeout),
                  .read_bytes = options.read_buffer_bytes,
                  .write_bytes = options.write_buffer_bytes}),
      keepalive_(options.keepalive) {}

void ClientConnection::start(Duration timeout) {
  greeting_due_ = clock_.steady() + timeout;
  open(Side::client);
}

void ClientConnection::receive_settings() {
  greeting_due_ = SteadyTime::max();
  if (on_greeted) std::exchange(on_greeted, nullptr)();
}

bool ClientConnection::takes_calls() const {
  return is_open() && nghttp2_session_check_request_allowed(session_) != 0;
}

void ClientConnection::call(const std::shared_ptr<ClientStream>& stream,
                            std::span<const Field> fields) {
  if (stream->request) {
    stream->request->taken = 0;
    add(*stream, stream->request);
    stream->is_out_ended = true;
  }
  if (streams_.empty()) wake_heartbeat();
  if (!submit_request(stream, fields))
    return finish(*stream, {Code::unavailable, "the connection is draining"});
  flush();
}

void ClientConnection::leave() {
  if (!is_open()) return;
  nghttp2_submit_goaway(session_, NGHTTP2_FLAG_NONE, 0, NGHTTP2_NO_ERROR, nullptr, 0);
  flush();
}

// If the server complains about too many pings, the interval is doubled (gRPC's keep-alive).
void ClientConnection::receive_goaway(std::string_view why) {
  if (why == "too_many_pings") slow_down_heartbeat();
}

bool ClientConnection::wants_heartbeat() const {
  return keepalive_.ping_without_stream || !streams_.empty();
}

SteadyTime ClientConnection::look(SteadyTime now) {
  if (now >= greeting_due_) close("i/o timeout");
  return greeting_due_;
}

void ClientConnection::end_sending(ClientStream& stream) {
  if (stream.is_closed || std::exchange(stream.is_out_ended, true)) return;
  resume(stream);
  flush();
}

void ClientConnection::cancel(ClientStream& stream, Status why) {
  if (!stream.done) return;
  reset(stream, NGHTTP2_CANCEL);
  finish(stream, std::move(why));
  flush();
}

void ClientConnection::receive_field(Stream& given, std::string_view name, std::string_view value) {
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

bool ClientConnection::receive_head(Stream& given) {
  ClientStream& stream = own(given);
  stream.has_trailers = stream.has_head;
  return stream.http_status < 100 || stream.http_status >= 200;
}

void ClientConnection::receive_end(Stream& given) {
  ClientStream& stream = own(given);
  if (!stream.done) return;
  // An answer without a message has but one head, which is what else would follow it.
  if (!stream.has_trailers) stream.response.trailers = std::exchange(stream.response.metadata, {});
  if (!stream.out.empty() || !stream.is_out_ended) reset(stream, NGHTTP2_NO_ERROR);
  finish(stream, judge(stream));
}

void ClientConnection::give_up(Stream& stream, Status why) { cancel(own(stream), std::move(why)); }

void ClientConnection::stream_closed(Stream& given, uint32_t error_code) {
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
  std::exchange(stream.done, nullptr)();
}

void ClientConnection::closed() {
  if (on_closed) std::exchange(on_closed, nullptr)();
}

}  // namespace alloy::net::grpc
