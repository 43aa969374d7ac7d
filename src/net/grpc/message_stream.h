// A streaming call, in one or both directions, as its client or server sees it.
#pragma once

#include <optional>
#include <string>

#include "base/task.h"
#include "net/grpc/status.h"
#include "net/http/http_message.h"

namespace alloy::net::grpc {

// The class may be used from any strand, by one reader and one writer at a time.
class MessageStream {
 public:
  virtual ~MessageStream() = default;
  // The next message of the other side. None when it has sent its last one or the call is over.
  // Reading is what makes the other side send more.
  virtual Task<std::optional<std::string>> read() = 0;
  // Queues a message; waits as long as the other side is not keeping up. False when the call is
  // over.
  virtual Task<bool> write(std::string message) = 0;
};

// A client's end. Letting go of it cancels the call if it is not over.
class ClientCall : public MessageStream {
 public:
  // Tells the server that the client sends no more messages.
  virtual void finish_writing() = 0;
  // Waits for the end of the call; messages that were not read are lost.
  virtual Task<Status> finish() = 0;
  // Headers before and after the messages; complete after finish().
  virtual const Headers& metadata() const = 0;
  virtual const Headers& trailers() const = 0;
};

}  // namespace alloy::net::grpc
