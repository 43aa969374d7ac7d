// One HTTP/1 connection of the server: requests one after the other.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "net/http/server/http1_head.h"
#include "net/http/server/server_context.h"
#include "net/socket/transport.h"

namespace alloy::net {

class Http1Connection : public std::enable_shared_from_this<Http1Connection> {
 public:
  Http1Connection(std::shared_ptr<ServerContext> context, std::shared_ptr<Transport> transport);

  // Serves until either side closes. `initial` has been read already. Once `revoked` is stopped,
  // only the plain responses in progress are finished.
  Task<> run(std::string initial, StopToken revoked);

 private:
  class Body;
  class Writer;
  enum class Next : unsigned char { request, close, linger, abort };

  Task<std::optional<Http1Head>> read_head();
  Task<Next> serve(Http1Head head);
  Task<Next> answer(ServerResponse response, bool keep_alive);
  Task<Result<>> stream_body(const ServerResponse* response, std::string head);
  Task<> refuse(int status, Rejection reason, std::string detail);
  Task<Result<>> send(std::string_view first, std::string_view second);
  std::string make_head(const ServerResponse& response, bool keep_alive, bool is_stream) const;

  // The body of the current request.
  Task<Result<std::string>> read_body();
  Task<Result<std::string>> read_whole_body(size_t size_max);
  Task<Result<>> begin_body();
  Task<Result<>> fill(size_t size, Duration timeout);
  Result<> count_body(size_t size);
  std::unexpected<Error> body_error(Error error);
  bool discard_buffered_body();
  std::string_view buffered() const { return std::string_view(in_).substr(in_begin_); }
  void consume(size_t size);

  std::shared_ptr<ServerContext> context_;
  StopToken revoked_;
  std::shared_ptr<Transport> transport_;
  std::string in_;  // Received data. The unused part begins at in_begin_.
  size_t in_begin_ = 0;
  bool is_idle_ = false;
  bool is_draining_ = false;
  bool was_refused_ = false;

  // These members describe the current request.
  uint64_t request_number_ = 0;
  Http1Head head_;
  MemoryAllowance::Share head_share_;
  StopSource stop_;
  Duration body_timeout_{};
  bool sent_continue_ = false;
  bool body_failed_ = false;
  uint64_t body_received_ = 0;
  ChunkedDecoder chunks_;
  uint64_t response_bytes_ = 0;
};

}  // namespace alloy::net
