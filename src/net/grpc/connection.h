// The common part of the client's and the server's connections for gRPC: an HTTP/2 session whose
// bodies are split into messages.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "net/grpc/message_reader.h"
#include "net/http2/session.h"

namespace alloy::net::grpc {

using http2::Field;

// An outgoing message, which either owns a string or borrows a view.
struct Outgoing : http2::Outgoing {
  Outgoing(Packing packing, std::string_view borrowed);
  Outgoing(Packing packing, std::string text);
};

// One call on a connection. Client and server add what they need.
struct Stream : http2::Stream {
  explicit Stream(size_t message_bytes_max) : reader(message_bytes_max) {}

  std::string encoding;   // The value of grpc-encoding.
  MessageReader reader;   // A complete message triggers `on_readable`.
  size_t held_bytes = 0;  // Received bytes not yet credited to the flow control window.
};

class Connection : public http2::Session {
 public:
  using Session::Session;

  // The next message of a stream, if there is one.
  std::optional<Message> take_message(Stream& stream);
  // Ends a stream because of what came in.
  virtual void give_up(Stream& stream, Status why) = 0;

 protected:
  void receive_data(http2::Stream& stream, std::string_view data) override;
  virtual void receive_more(Stream&, size_t) {}  // Called when message bytes arrive.
};

}  // namespace alloy::net::grpc
