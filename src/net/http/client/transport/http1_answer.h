// Reads the answer to an HTTP/1 request (RFC 9112) and hands it to a receiver piece by piece.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "net/http/client/exchange.h"
#include "net/http/server/http1_head.h"

namespace alloy::net {

class Http1Answer {
 public:
  // `receiver` must outlive this object.
  explicit Http1Answer(Receiver& receiver) : receiver_(receiver) {}

  // Takes what has come from the front of `data`. The beginning of a line is left there until the
  // rest of it has come.
  Result<> take(std::string_view& data);
  // Lets `read` write the next bytes straight into the receiver's memory, if they are the body and
  // nothing else, and the receiver keeps them as they are. Returns their number.
  size_t take_in_place(const Receiver::Fill& read);
  // The server has closed the connection. Fails if the body was not complete.
  Result<> end() const;

  // Tells whether nothing more is to be read: the answer is complete, or the receiver refuses the
  // rest.
  bool is_done() const { return state_ == State::done; }
  // The number of bytes that are known to be still to come.
  uint64_t bytes_announced() const { return state_ == State::sized_body ? left_ : 0; }
  // Tells whether anything has come.
  bool has_begun() const { return has_begun_; }
  // Tells whether the connection can be used for another request.
  bool keeps_connection() const { return is_done() && keeps_connection_; }

 private:
  enum class State : unsigned char { status, fields, sized_body, chunked_body, endless_body, done };

  Result<> take_head_line(std::string_view line);
  Result<> take_status(std::string_view line);
  Result<> take_field(std::string_view line);
  void finish_head();
  Result<> take_body(std::string_view& data);
  void refuse();

  Receiver& receiver_;
  State state_ = State::status;
  bool has_begun_ = false;
  int status_ = 0;
  uint64_t left_ = 0;  // The rest of a body whose size is known.
  bool has_size_ = false;
  bool is_chunked_ = false;
  bool keeps_connection_ = false;
  ChunkedDecoder chunks_;
  std::string content_;  // The decoded content of the latest chunks.
};

}  // namespace alloy::net
