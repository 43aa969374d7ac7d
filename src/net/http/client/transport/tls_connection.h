// A connection of the HTTP/1 client through TLS.
#pragma once

#include "net/http/client/exchange.h"
#include "net/http/client/transport/kept_connection.h"
#include "net/socket/socket_stream.h"

namespace alloy::net {

class TlsConnection final : public KeptConnection {
 public:
  // `exchange` and `url` name the server. They must live until open() has returned.
  TlsConnection(const Exchange& exchange, const Url& url,
                std::shared_ptr<RequestDeadlines> deadlines)
      : KeptConnection(std::move(deadlines)), exchange_(&exchange), url_(&url) {}
  ~TlsConnection() override;

  Task<Result<>> open(std::chrono::seconds timeout, StopToken stop) override;
  Task<Result<>> write(std::string_view head, std::string_view body) override;
  Task<Result<size_t>> read(char* data, size_t size) override;
  // TLS records are decrypted one at a time, so reading ahead or pausing gains nothing.
  size_t read_now(char*, size_t) override { return 0; }
  Task<> pause(Duration, StopToken) override { co_return; }

 private:
  bool is_open_and_silent() override;
  void cancel() override;
  std::unexpected<Error> problem(std::string_view operation) const;

  const Exchange* exchange_;  // This pointer and `url_` are null once connected.
  const Url* url_;
  std::shared_ptr<SocketStream> stream_;
};

}  // namespace alloy::net
