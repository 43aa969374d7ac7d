// A connection of the HTTP/1 client without TLS.
#pragma once

#include <boost/asio/ip/tcp.hpp>

#include "net/http/client/transport/kept_connection.h"

namespace alloy::net {

class PlainConnection final : public KeptConnection {
 public:
  using Endpoint = boost::asio::ip::tcp::endpoint;

  PlainConnection(const AnyExecutor& executor, Endpoint peer,
                  std::shared_ptr<RequestDeadlines> deadlines)
      : KeptConnection(std::move(deadlines)), peer_(std::move(peer)), socket_(executor) {}

  Task<Result<>> open(std::chrono::seconds timeout, StopToken stop) override;
  Task<Result<>> write(std::string_view head, std::string_view body) override;
  Task<Result<size_t>> read(char* data, size_t size) override;
  size_t read_now(char* data, size_t size) override;
  Task<> pause(Duration duration, StopToken stop) override;

 private:
  using ErrorCode = boost::system::error_code;

  bool is_open_and_silent() override;
  void cancel() override;
  Result<> open_socket();
  // Takes a socket over, which is closed if that fails.
  Result<> adopt(int native);
  std::unexpected<Error> problem(std::string_view operation, const ErrorCode& error) const;

  const Endpoint peer_;
  boost::asio::ip::tcp::socket socket_;
  int read_errno_ = 0;  // The error that read_now() has met. The system reports it only once.
};

}  // namespace alloy::net
