// Passes the messages of one stream to a reader on another strand.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "net/grpc/compression.h"
#include "net/grpc/connection.h"

namespace alloy::net::grpc {

class Flow {
 public:
  Flow(std::shared_ptr<Connection> connection, std::shared_ptr<Stream> stream,
       size_t message_bytes_max)
      : connection_(std::move(connection)),
        stream_(std::move(stream)),
        message_bytes_max_(message_bytes_max) {}

  // Returns the next message, or nothing at the end. One that can't be decompressed ends the call.
  Task<std::optional<std::string>> read();
  Task<bool> write(std::string message, Compression compression);

 private:
  const std::shared_ptr<Connection> connection_;
  const std::shared_ptr<Stream> stream_;
  const size_t message_bytes_max_;
};

// Returns the original bytes of a message, or the error. `encoding` is the name that the sender
// gave. The caller chooses the status code for unknown names.
std::expected<std::string, Status> unpack(Message message, std::string_view encoding,
                                          size_t size_max, Code unknown_encoding);
// Prepares a message for sending, compressed if that is wanted and worthwhile.
std::shared_ptr<Outgoing> pack(std::string message, Compression compression);

}  // namespace alloy::net::grpc
