// One connection of a gRPC client: sends calls and tells how they ended.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "net/grpc/client.h"
#include "net/grpc/connection.h"

namespace alloy::net::grpc {

struct ClientStream final : Stream {
  using Stream::Stream;

  Response response;  // The response without its message.
  std::string content_type;
  int http_status = 0;
  std::optional<int> code;  // The value of grpc-status.
  std::string message;      // The value of grpc-message.
  std::string details;      // The value of grpc-status-details-bin.
  bool has_trailers = false;
  bool is_unprocessed = false;  // The server says that it never processed the call.
  std::shared_ptr<Outgoing> request;
  // Called once, on the connection's strand, when the call is over.
  std::function<void()> done;
};

class ClientConnection final : public Connection {
 public:
  ClientConnection(std::shared_ptr<SocketStream> socket, AnyExecutor strand, Clock& clock,
                   const ClientOptions& options, ClientKeepalive keepalive);

  // The server has to greet within `timeout`.
  void start(Duration timeout);
  // Each is called once: after the server's greeting, and when the connection is closed.
  std::function<void()> on_greeted;
  std::function<void()> on_closed;
  std::function<void()> on_too_many_pings;

  // Tells whether new calls may begin here. The server can ask the client to open another
  // connection.
  bool takes_calls() const;
  void call(const std::shared_ptr<ClientStream>& stream, std::span<const Field> fields);
  // Ends a call before the server does. The messages that it borrowed are free then.
  void cancel(ClientStream& stream, Status why);
  // Cancels a call at its deadline. If the server has been silent all along, further calls get
  // another connection.
  void expire(ClientStream& stream, Status why);
  // Closes when the last call is over.
  void leave();

 private:
  static ClientStream& own(http2::Stream& stream) { return static_cast<ClientStream&>(stream); }

  void receive_settings() override;
  void receive_field(http2::Stream& stream, std::string_view name, std::string_view value) override;
  bool receive_head(http2::Stream& stream) override;
  void receive_data(http2::Stream& stream, std::string_view data) override;
  void receive_ping_answer() override;
  void receive_end(http2::Stream& stream) override;
  void receive_goaway(std::string_view why) override;
  void give_up(Stream& stream, Status why) override;
  void stream_closed(http2::Stream& stream, uint32_t error_code) override;
  void closed() override;
  bool wants_heartbeat() const override;
  SteadyTime look(SteadyTime now) override;

  void finish(ClientStream& stream, Status status);
  void forget_pings();

  const ClientKeepalive keepalive_;
  SteadyTime greeting_due_ = SteadyTime::max();
  unsigned pings_ = 0;  // Pings since the server last sent something for a call.
  bool is_leaving_ = false;
};

}  // namespace alloy::net::grpc
