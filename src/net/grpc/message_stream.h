// A call whose messages flow, one way or both, as its two ends see it.
#pragma once

#include <optional>
#include <string>

#include "base/task.h"
#include "net/grpc/status.h"
#include "net/http/http_message.h"

namespace alloy::net::grpc {

// From any strand, by one reader and one writer at a time.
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
  // No more messages come from here.
  virtual void finish_writing() = 0;
  // Waits for the end of the call; messages that were not read are lost.
  virtual Task<Status> finish() = 0;
  // Headers before and after the messages; complete after finish().
  virtual const Headers& metadata() const = 0;
  virtual const Headers& trailers() const = 0;
};

}  // namespace alloy::net::grpc
