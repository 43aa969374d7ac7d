#include "net/grpc/server_connection.h"

#include <random>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/dispatch.hpp>
#include <boost/asio/post.hpp>
#include <fmt/format.h>
#include <nghttp2/nghttp2.h>

#include "base/strand.h"
#include "net/grpc/flow.h"
#include "net/grpc/metadata.h"
#include "net/grpc/server_statuses.h"

namespace alloy::net::grpc {
namespace asio = boost::asio;

namespace {

// A client has this long to notice that it should use another connection.
constexpr Duration last_call_timeout = 5s;
// A connection has one unfinished head at a time. Up to this size it needs no allowance.
constexpr size_t usual_head_bytes = 16 << 10;

Status too_many_unfinished() { return {Code::unavailable, "too many unfinished requests"}; }

http2::SessionSettings settings_of(const ServerOptions& options) {
  return {.head_bytes_max = options.head_bytes_max,
          .streams_max = options.streams_max,
          .heartbeat = http2::Heartbeat(options.keepalive.time, options.keepalive.timeout),
          .read_bytes = options.read_buffer_bytes,
          .write_bytes = options.write_buffer_bytes};
}

// Returns null if too many responses wait to be sent. A small acknowledgement is never refused,
// because the client would send its data again.
std::shared_ptr<Outgoing> charged(std::shared_ptr<Outgoing> message,
                                  const std::shared_ptr<ServerContext>& context) {
  constexpr size_t confirmation_bytes_max = 1 << 10;
  if (message->size() <= confirmation_bytes_max) return message;
  struct Charged {
    std::shared_ptr<ServerContext> context;
    std::shared_ptr<Outgoing> message;
    MemoryAllowance::Share share;
  };
  const auto kept = std::make_shared<Charged>(context, std::move(message));
  if (!kept->share.resize(context->answers, kept->message->size())) return nullptr;
  return {kept, kept->message.get()};
}

double random_spread() {
  thread_local std::minstd_rand random(std::random_device{}());
  return std::uniform_real_distribution<>(-1, 1)(random);
}

// Gives the handler of a stream access to its messages.
class ServerMessages final : public MessageStream {
 public:
  ServerMessages(Flow flow, Compression compression)
      : flow_(std::move(flow)), compression_(compression) {}
  Task<std::optional<std::string>> read() override { return flow_.read(); }
  Task<bool> write(std::string message) override {
    return flow_.write(std::move(message), compression_);
  }

 private:
  Flow flow_;
  const Compression compression_;
};

}  // namespace

ServerConnection::ServerConnection(std::shared_ptr<ServerContext> context,
                                   std::shared_ptr<SocketStream> socket, AnyExecutor strand,
                                   AnyExecutor pool)
    : Connection(std::move(socket), std::move(strand), context->clock,
                 settings_of(context->options)),
      context_(std::move(context)),
      pool_(std::move(pool)),
      client_common_name_(socket_->peer_common_name()),
      lifetime_(context_->options.keepalive, clock_.steady(), random_spread()),
      pings_(context_->options.keepalive) {}

Task<> ServerConnection::run() {
  const auto self = shared_from_this();
  open(Side::server);
  while (is_open()) co_await closed_.wait(StopToken{});
}

void ServerConnection::closed() {
  for (const StreamPointer& unhandled : std::exchange(ready_, {})) {
    unhandled->memory.reset();
    const Gate::Pass pass = std::move(unhandled->pass);
  }
  closed_.notify();
}

void ServerConnection::violated(http2::Violation violation, std::string_view) {
  const auto& gate = context_->options.gate;
  if (!gate) return;
  gate->note_closed(violation == http2::Violation::too_many_resets ? "too_many_resets"
                    : violation == http2::Violation::write_timeout ? "write_timeout"
                                                                   : "malformed");
}

// First, the client is asked to begin no more calls. It may have sent some before it got the
// request. These are accepted until its response to a ping shows that there are no more.
void ServerConnection::drain() {
  if (!is_open() || std::exchange(is_draining_, true)) return;
  nghttp2_submit_shutdown_notice(session_);
  ping();
  last_call_at_ = clock_.steady() + last_call_timeout;
  look_at(last_call_at_);
  flush();
}

void ServerConnection::take_no_more() {
  last_call_at_ = SteadyTime::max();
  go_away();
}

void ServerConnection::receive_ping_answer() {
  if (last_call_at_ != SteadyTime::max()) take_no_more();
}

void ServerConnection::receive_ping() {
  const auto streams = streams_.empty() ? PingPolicy::Streams::none : PingPolicy::Streams::some;
  if (is_abused_ || !pings_.is_abused_by_ping(clock_.steady(), streams)) return;
  is_abused_ = true;
  static constexpr std::string_view why = "too_many_pings";
  nghttp2_submit_goaway(
      session_, NGHTTP2_FLAG_NONE, nghttp2_session_get_last_proc_stream_id(session_),
      NGHTTP2_ENHANCE_YOUR_CALM, reinterpret_cast<const uint8_t*>(why.data()), why.size());
}

SteadyTime ServerConnection::look(SteadyTime now) {
  if (now >= last_call_at_) take_no_more();
  const Lifetime::Step step = lifetime_.look(now);
  if (step == Lifetime::Step::drain) drain();
  if (step == Lifetime::Step::close) close("max_age");
  SteadyTime next = std::min(lifetime_.next(), last_call_at_);
  for (const auto& [id, given] : streams_) {
    ServerStream& stream = own(*given);
    if (stream.deadline <= now) {  // The client's own deadline has passed.
      stream.deadline = SteadyTime::max();
      reset(stream, NGHTTP2_CANCEL);
    }
    if (stream.stalled_at <= now && !stream.has_head) {
      close("the headers of a call don't end");  // Unfinished headers block all frames.
      break;
    }
    if (stream.stalled_at <= now)
      refuse(stream, {Code::deadline_exceeded, "the rest of the request doesn't arrive"});
    next = std::min({next, stream.deadline, stream.stalled_at});
  }
  return next;
}

void ServerConnection::begin_stream(int32_t id) {
  auto stream = std::make_shared<ServerStream>(context_->options.message_bytes_max);
  stream->id = id;
  stream->stalled_at = clock_.steady() + context_->options.stall_timeout;
  look_at(stream->stalled_at);
  streams_.emplace(id, std::move(stream));
  lifetime_.busy();
}

void ServerConnection::receive_field(http2::Stream& given, std::string_view name,
                                     std::string_view value) {
  ServerStream& stream = own(given);
  if (stream.has_head) return;  // Trailers of a client mean nothing.
  if (FieldFilter::is_stand_in(name) || FieldFilter::is_stand_in(value))
    stream.head_bytes += context_->options.head_bytes_max;
  if (stream.head_bytes > usual_head_bytes && !stream.is_head_dropped)
    stream.is_head_dropped = !stream.share.resize(context_->unchecked, stream.head_bytes);
  if (stream.is_head_dropped) return stream.call.metadata.clear();
  if (name == ":method") {
    stream.http_method = value;
  } else if (name == ":path") {
    stream.call.method = value;
  } else if (name == ":authority" || (name == "host" && stream.call.authority.empty())) {
    stream.call.authority = value;
  } else if (name == "content-type") {
    stream.content_type = value;
  } else if (name == "grpc-encoding") {
    stream.encoding = value;
  } else if (name == "grpc-timeout") {
    const auto timeout = decode_timeout(value);
    if (!timeout)
      stream.refused = {Code::internal, "malformed grpc-timeout: " + timeout.error().message()};
    else if (const SteadyTime now = clock_.steady(); *timeout < SteadyTime::max() - now)
      stream.deadline = now + *timeout;
  } else if (name == "user-agent" || !is_reserved(name)) {
    auto decoded = decode_value(name, value);
    if (decoded)
      stream.call.metadata.add(std::string(name), *std::move(decoded));
    else
      stream.refused = {Code::internal, decoded.error().message()};
  }
}

bool ServerConnection::receive_head(http2::Stream& stream) {
  if (!stream.has_head) begin_call(own(stream));
  return true;
}

// Refuses a call that is no gRPC or has no handler.
void ServerConnection::check_head(ServerStream& stream) {
  const ServerOptions& options = context_->options;
  if (stream.head_bytes > options.head_bytes_max)
    return refuse(stream, {Code::resource_exhausted, "header list size exceeds the limit"}, 431);
  if (stream.is_head_dropped) return refuse(stream, too_many_unfinished());
  if (!is_grpc_content_type(stream.content_type)) {
    return refuse(stream,
                  {Code::invalid_argument,
                   fmt::format("invalid gRPC request content-type \"{}\"", stream.content_type)},
                  415);
  }
  if (!stream.refused.is_ok()) return refuse(stream, stream.refused, 400);
  if (stream.http_method != "POST") {
    return refuse(stream,
                  {Code::internal,
                   fmt::format("Received a HEADERS frame with :method \"{}\" which should be POST",
                               stream.http_method)},
                  405);
  }
  const auto found = options.methods.find(stream.call.method);
  if (found == options.methods.end())
    return refuse(stream, unknown_method(options.methods, stream.call.method));
  stream.method = &found->second;
  if (!compression_by_name(stream.encoding)) {
    return refuse(stream, {Code::unimplemented,
                           fmt::format("grpc: Decompressor is not installed for grpc-encoding "
                                       "\"{}\"",
                                       stream.encoding)});
  }
}

void ServerConnection::begin_call(ServerStream& stream) {
  ++context_->stats.calls_total;
  check_head(stream);
  if (stream.is_answered) return;
  stream.call.remote_address = socket_->remote_address();
  stream.call.client_common_name = client_common_name_;
  stream.call.deadline = stream.deadline;
  stream.call.stop = stream.stop.get_token();
  if (stream.deadline != SteadyTime::max()) look_at(stream.deadline);
  const CallGate* gate = context_->options.gate.get();
  if (gate == nullptr) return identify(stream, nullptr);
  if (auto sender = gate->identify(stream.call)) return identify(stream, *std::move(sender));
  // Posted, so that the gate's answer can't arrive while this connection is being read.
  asio::post(strand_, [self = std::static_pointer_cast<ServerConnection>(shared_from_this()),
                       waiting = std::static_pointer_cast<ServerStream>(streams_.at(stream.id))] {
    asio::co_spawn(self->strand_, identify_slowly(self, waiting),
                   [](const std::exception_ptr& thrown) { ASSERT(thrown == nullptr); });
  });
}

Task<> ServerConnection::identify_slowly(std::shared_ptr<ServerConnection> self,
                                         StreamPointer stream) {
  const Gate::Pass pass = self->context_->handlers.enter();
  if (!pass || stream->is_closed || stream->is_answered) co_return;
  CallGate::Sender sender = co_await self->context_->options.gate->identify_slowly(stream->call);
  if (stream->is_closed || stream->is_answered) co_return;
  self->identify(*stream, std::move(sender));
  self->after_reading();
  self->flush();
}

void ServerConnection::identify(ServerStream& stream, CallGate::Sender sender) {
  if (!sender) return refuse(stream, sender.error());
  stream.call.sender = *std::move(sender);
  stream.is_identified = true;
  if (const auto& gate = context_->options.gate) stream.memory = gate->make_memory();
  if (reserve(stream)) hand_over_if_ready(stream);
}

// Returns false if the call was refused.
bool ServerConnection::reserve(ServerStream& stream) {
  MemoryAllowance& allowance = stream.is_identified ? context_->unfinished : context_->unchecked;
  // A field takes more memory than the 32 bytes that HTTP/2 counts for it.
  const size_t fields_bytes = stream.call.metadata.size() * sizeof(Header);
  if (!stream.share.resize(allowance, stream.head_bytes + fields_bytes + stream.received_bytes)) {
    refuse(stream, too_many_unfinished());
    return false;
  }
  if (!stream.memory) return true;
  const size_t announced = std::max(stream.received_bytes, stream.reader.announced_bytes());
  const auto reserved =
      stream.memory->expect({.arrived_bytes = stream.head_bytes + stream.received_bytes,
                             .announced_bytes = stream.head_bytes + announced});
  if (!reserved) refuse(stream, memory_status(reserved.error()));
  return reserved.has_value();
}

void ServerConnection::hand_over_if_ready(ServerStream& stream) {
  if (!stream.is_identified || !(stream.method->streaming || stream.is_in_ended)) return;
  stream.share.release();
  stream.stalled_at = SteadyTime::max();
  stream.is_handed_over = true;
  stream.pass = context_->handlers.enter();
  ready_.push_back(std::static_pointer_cast<ServerStream>(streams_.at(stream.id)));
}

// Frees the memory at once, since a client that doesn't read its answer keeps the stream open.
void ServerConnection::forget_request(ServerStream& stream) {
  stream.share.release();
  stream.stalled_at = SteadyTime::max();
  if (stream.is_handed_over) return;
  const Call forgotten_call = std::exchange(stream.call, {});
  const MessageReader forgotten_message = std::exchange(stream.reader, MessageReader(0));
  stream.memory.reset();
}

void ServerConnection::give_up(Stream& stream, Status why) {
  if (own(stream).has_answer)
    end_answer(own(stream), why, {});
  else
    refuse(own(stream), why);
  flush();
}

// The window bounds what a stream of messages holds; a single one may be as large as is allowed.
void ServerConnection::receive_more(Stream& given, size_t size) {
  ServerStream& stream = own(given);
  if (stream.method->streaming) return;
  stream.received_bytes += size;
  stream.stalled_at = clock_.steady() + context_->options.stall_timeout;
  reserve(stream);
}

void ServerConnection::receive_end(http2::Stream& given) {
  ServerStream& stream = own(given);
  stream.stalled_at = SteadyTime::max();
  if (stream.is_answered) return;
  if (!stream.reader.is_between_messages())
    return give_up(stream, {Code::internal, "unexpected EOF"});
  if (stream.method->streaming) return;
  if (stream.reader.ready() == 1) return hand_over_if_ready(stream);
  refuse(stream, {Code::internal, stream.reader.ready() == 0
                                      ? "cardinality violation: received no request message from "
                                        "non-client-streaming RPC"
                                      : "cardinality violation: received multiple request messages "
                                        "for non-client-streaming RPC"});
}

// One call is handled on this thread, which usually finishes it without a thread switch. If several
// calls have arrived together, other threads take the rest.
void ServerConnection::after_reading() {
  if (is_abused_) {
    flush();
    return close("got too many pings from the client");
  }
  if (ready_.empty()) return;
  const auto self = std::static_pointer_cast<ServerConnection>(shared_from_this());
  const auto start = [self](const AnyExecutor& where, const StreamPointer& stream) {
    asio::co_spawn(where, handle(self, stream, std::move(stream->call)),
                   [](const std::exception_ptr& thrown) { ASSERT(thrown == nullptr); });
  };
  const auto ready = std::exchange(ready_, {});
  for (size_t i = 0; i < ready.size(); ++i) {
    if (i + 1 == ready.size() && !ready[i]->method->streaming) return start(strand_, ready[i]);
    const AnyExecutor other = strand_on(pool_);
    asio::post(other, [start, other, stream = ready[i]] { start(other, stream); });
  }
}

Task<Reply> ServerConnection::handle_message(std::shared_ptr<ServerConnection> self,
                                             StreamPointer stream, Call call) {
  // No other thread touches the received data of a unary call.
  Status ignored;
  auto unpacked = unpack_request(stream->reader.take(ignored), stream->encoding,
                                 self->context_->options.message_bytes_max, stream->memory.get());
  if (!unpacked) co_return std::move(unpacked).error();
  co_return co_await stream->method->unary(std::move(call), *std::move(unpacked));
}

Task<Reply> ServerConnection::handle_stream(std::shared_ptr<ServerConnection> self,
                                            StreamPointer stream, Call call) {
  Flow flow(self, stream, self->context_->options.message_bytes_max);
  auto messages =
      std::make_shared<ServerMessages>(std::move(flow), *compression_by_name(stream->encoding));
  co_return co_await stream->method->streaming(std::move(call), std::move(messages));
}

Task<> ServerConnection::handle(std::shared_ptr<ServerConnection> self, StreamPointer stream,
                                Call call) {
  const Gate::Pass pass = std::move(stream->pass);
  ServerStats& stats = self->context_->stats;
  Reply reply = Status{Code::unavailable, "the server is closing"};
  ++stats.calls_in_flight;
  try {
    // A call may have waited for a thread until its client has left, or the server has closed.
    const auto handler = stream->method->streaming ? handle_stream : handle_message;
    if (pass && !call.stop.stop_requested())
      reply = co_await handler(self, stream, std::move(call));
  } catch (const std::bad_alloc&) {
    reply = Status{Code::unavailable, "short of memory, try again later"};
  } catch (const std::exception& thrown) {
    reply = Status{Code::internal, thrown.what()};
  }
  stream->memory.reset();
  --stats.calls_in_flight;
  std::shared_ptr<Outgoing> message;
  if (reply.status.is_ok() && !stream->method->streaming) {
    const Compression compression = *compression_by_name(stream->encoding);
    message = charged(pack(std::exchange(reply.message, {}), compression), self->context_);
    if (!message) reply = Status{Code::unavailable, "too many answers wait for their clients"};
  }
  asio::dispatch(self->strand_,
                 [self, stream, reply = std::move(reply), message = std::move(message)]() mutable {
                   if (!self->is_open() || stream->is_closed || stream->is_answered) return;
                   self->answer(*stream, std::move(reply), std::move(message));
                   self->flush();
                 });
}

// `message` is null for a streaming call, which has already sent its messages.
void ServerConnection::answer(ServerStream& stream, Reply reply,
                              std::shared_ptr<Outgoing> message) {
  if (!reply.status.is_ok() && !stream.has_answer) return refuse(stream, reply.status);
  if (!stream.has_answer) {
    // As in Go's servers, the response names the encoding even if the message is too small to be
    // compressed.
    begin_answer(stream, reply.metadata, *compression_by_name(stream.encoding));
  }
  if (message) stream.add(std::move(message));
  end_answer(stream, reply.status, reply.trailers);
}

void ServerConnection::begin_sending(http2::Stream& given) {
  pings_.forgive();
  ServerStream& stream = own(given);
  if (!stream.has_answer) begin_answer(stream, {}, *compression_by_name(stream.encoding));
}

void ServerConnection::begin_answer(ServerStream& stream, const Headers& metadata,
                                    Compression compression) {
  stream.has_answer = true;
  pings_.forgive();
  std::vector<Field> fields = {{":status", "200"}, {"content-type", "application/grpc"}};
  if (compression != Compression::none) fields.push_back({"grpc-encoding", name_of(compression)});
  std::vector<std::string> values;
  values.reserve(metadata.size());
  for (const Header& field : metadata)
    fields.push_back({field.name, values.emplace_back(encode_value(field.name, field.value))});
  submit_answer(stream, fields, Follows::body);
}

void ServerConnection::end_answer(ServerStream& stream, const Status& status,
                                  const Headers& trailers) {
  if (std::exchange(stream.is_answered, true)) return;
  stream.is_in_refused = true;
  stream.is_out_ended = true;
  for (Header& field : status_fields(status))
    stream.out_trailers.add(std::move(field.name), std::move(field.value));
  for (const Header& field : trailers)
    stream.out_trailers.add(field.name, encode_value(field.name, field.value));
  resume(stream);
}

// An answer without a message is a single HEADERS frame.
void ServerConnection::refuse(ServerStream& stream, const Status& status, int http_status) {
  if (std::exchange(stream.is_answered, true)) return;
  stream.is_in_refused = true;
  pings_.forgive();
  const std::string http = std::to_string(http_status);
  std::vector<Field> fields = {{":status", http}, {"content-type", "application/grpc"}};
  const std::vector<Header> said = status_fields(status);
  for (const Header& field : said)
    fields.push_back({field.name, field.value, Field::Repeats::seldom});
  submit_answer(stream, fields, Follows::nothing);
  forget_request(stream);
}

void ServerConnection::stream_closed(http2::Stream& stream, uint32_t) {
  own(stream).stop.request_stop();
  forget_request(own(stream));
  if (!streams_.empty() || !is_open()) return;
  lifetime_.idle(clock_.steady());
  look_at(lifetime_.next());
}

}  // namespace alloy::net::grpc
