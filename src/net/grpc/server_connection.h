// One connection of a gRPC server: reads the heads of calls, has them answered, and sends what the
// handlers say.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/memory/memory_allowance.h"
#include "net/grpc/compression.h"
#include "net/grpc/connection.h"
#include "net/grpc/keepalive.h"
#include "net/grpc/server.h"
#include "net/grpc/server_field_filter.h"

namespace alloy::net::grpc {

// State that all connections of a server share.
struct ServerContext {
  ServerContext(ServerOptions o, Clock& c) : options(std::move(o)), clock(c) {}

  const ServerOptions options;
  Clock& clock;
  ServerStats stats;
  MemoryAllowance unfinished{options.unfinished_bytes_max};
  MemoryAllowance unchecked{options.unchecked_bytes_max};
  MemoryAllowance answers{size_t{128} << 20};  // Limits responses that clients haven't read.
  Gate handlers;                               // Tracks the handlers that are running.
};

struct ServerStream final : Stream {
  using Stream::Stream;

  Call call;
  StopSource stop;
  std::string http_method;
  std::string content_type;
  SteadyTime deadline = SteadyTime::max();
  Status refused;  // The error in the headers.
  const Method* method = nullptr;
  Gate::Pass pass;  // Keeps the server from ending between the hand-over and the answer.
  // The request's share of the server's allowance, and its memory, which the handler takes over.
  MemoryAllowance::Share share;
  std::unique_ptr<RequestMemory> memory;
  size_t received_bytes = 0;
  SteadyTime stalled_at = SteadyTime::max();  // When the request times out without new data.
  bool is_head_dropped = false;
  bool is_identified = false;
  bool is_handed_over = false;  // A handler uses `call` and `memory`, maybe on another strand.
  bool has_answer = false;      // The response's headers are queued.
  bool is_answered = false;     // The whole response is queued.
};

class ServerConnection final : public Connection {
 public:
  ServerConnection(std::shared_ptr<ServerContext> context, std::shared_ptr<SocketStream> socket,
                   AnyExecutor strand, AnyExecutor pool);

  // Serves until the connection is closed.
  Task<> run();
  // Takes no more calls and closes after the last one.
  void drain();

 private:
  using StreamPointer = std::shared_ptr<ServerStream>;
  static ServerStream& own(http2::Stream& stream) { return static_cast<ServerStream&>(stream); }

  void begin_stream(int32_t id) override;
  void receive_field(http2::Stream& stream, std::string_view name, std::string_view value) override;
  bool receive_head(http2::Stream& stream) override;
  void receive_more(Stream& stream, size_t size) override;
  void receive_end(http2::Stream& stream) override;
  void give_up(Stream& stream, Status why) override;
  void begin_sending(http2::Stream& stream) override;
  void stream_closed(http2::Stream& stream, uint32_t error_code) override;
  std::string_view filter_input(std::string_view data) override { return fields_.pass(data); }
  void violated(http2::Violation violation, std::string_view detail) override;
  void after_reading() override;
  void closed() override;
  void receive_ping() override;
  void receive_ping_answer() override;
  SteadyTime look(SteadyTime now) override;

  void take_no_more();
  void begin_call(ServerStream& stream);
  void check_head(ServerStream& stream);
  bool reserve(ServerStream& stream);
  void identify(ServerStream& stream, CallGate::Sender sender);
  static Task<> identify_slowly(std::shared_ptr<ServerConnection> self, StreamPointer stream);
  void hand_over_if_ready(ServerStream& stream);
  static void forget_request(ServerStream& stream);
  void begin_answer(ServerStream& stream, const Headers& metadata, Compression compression);
  void end_answer(ServerStream& stream, const Status& status, const Headers& trailers);
  void refuse(ServerStream& stream, const Status& status, int http_status = 200);
  void answer(ServerStream& stream, Reply reply, std::shared_ptr<Outgoing> message);
  static Task<> handle(std::shared_ptr<ServerConnection> self, StreamPointer stream, Call call);
  static Task<Reply> handle_message(std::shared_ptr<ServerConnection> self, StreamPointer stream,
                                    Call call);
  static Task<Reply> handle_stream(std::shared_ptr<ServerConnection> self, StreamPointer stream,
                                   Call call);

  const std::shared_ptr<ServerContext> context_;
  const AnyExecutor pool_;
  const std::string client_common_name_;
  std::vector<StreamPointer> ready_;  // Calls to handle once the current input is parsed.
  FieldFilter fields_;
  Event closed_;
  Lifetime lifetime_;
  PingPolicy pings_;
  bool is_abused_ = false;
  bool is_draining_ = false;
  // While draining, new calls are refused from then on.
  SteadyTime last_call_at_ = SteadyTime::max();
};

}  // namespace alloy::net::grpc
