// One connection of a gRPC server: reads the heads of calls, has them answered, and sends what the
// handlers say.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "net/grpc/compression.h"
#include "net/grpc/connection.h"
#include "net/grpc/keepalive.h"
#include "net/grpc/server.h"

namespace alloy::net::grpc {

// State that all connections of a server share.
struct ServerContext {
  ServerContext(ServerOptions o, Clock& c) : options(std::move(o)), clock(c) {}

  const ServerOptions options;
  Clock& clock;
  ServerStats stats;
  std::atomic<size_t> unfinished_bytes = 0;
  Gate handlers;  // Entered by each handler that works on a response.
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
  size_t unfinished_bytes = 0;
  bool has_answer = false;   // Its head is on the way,
  bool is_answered = false;  // or all of it.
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
  void after_reading() override;
  void closed() override;
  void receive_ping() override;
  void receive_ping_answer() override;
  SteadyTime look(SteadyTime now) override;

  void take_no_more();
  void settle(ServerStream& stream);
  void begin_call(ServerStream& stream);
  void begin_answer(ServerStream& stream, const Headers& metadata, Compression compression);
  void end_answer(ServerStream& stream, const Status& status, const Headers& trailers);
  void refuse(ServerStream& stream, const Status& status, int http_status = 200);
  void answer(ServerStream& stream, Reply reply, std::shared_ptr<Outgoing> message);
  static Task<> handle(std::shared_ptr<ServerConnection> self, StreamPointer stream, Call call);
  static Task<Reply> handle_message(std::shared_ptr<ServerConnection> self, StreamPointer stream,
                                    Call call, Message message);
  static Task<Reply> handle_stream(std::shared_ptr<ServerConnection> self, StreamPointer stream,
                                   Call call);

  const std::shared_ptr<ServerContext> context_;
  const AnyExecutor pool_;
  const std::string client_common_name_;
  std::vector<StreamPointer> ready_;  // To be handled when all that was read has been looked at.
  Event closed_;
  Lifetime lifetime_;
  PingPolicy pings_;
  bool is_abused_ = false;
  bool is_draining_ = false;
  SteadyTime last_call_at_ = SteadyTime::max();  // When draining becomes final.
};

// Returns the reason why no handler exists for a method.
Status unknown_method(const std::map<std::string, Method, std::less<>>& methods,
                      std::string_view name);

}  // namespace alloy::net::grpc
