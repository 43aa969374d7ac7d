// Holds a request's body until the request has been handled. All bodies of the process share one
// memory limit, because any number of clients may send slowly or wait.
#pragma once

#include <string>

#include "net/http/http_message.h"

namespace alloy::pages {

class WaitingText {
 public:
  WaitingText() = default;
  ~WaitingText() { release(); }
  WaitingText(const WaitingText&) = delete;
  WaitingText& operator=(const WaitingText&) = delete;

  // Fails with the kind `full` if the body is larger than `bytes_max` or finds no room.
  Task<Result<>> read(net::BodyReader* body, size_t bytes_max);
  const std::string& text() const { return text_; }
  // Tells whether read() has failed only because of other requests.
  bool lacks_room() const { return lacks_room_; }

 private:
  void release();

  std::string text_;
  bool lacks_room_ = false;
};

}  // namespace alloy::pages
