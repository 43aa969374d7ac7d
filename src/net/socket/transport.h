// An accepted connection, plain or through TLS, on which every wait has a timeout.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include <boost/asio/ip/tcp.hpp>

#include "base/duration.h"
#include "base/task.h"
#include "net/tls/tls_context.h"

namespace alloy::net {

class SocketStream;

// All calls on the strand it was made with; at most one read and one write at a time.
class Transport {
 public:
  // With a TLS context the connection starts with a handshake.
  static std::shared_ptr<Transport> create(AnyExecutor strand, boost::asio::ip::tcp::socket socket,
                                           std::shared_ptr<TlsContext> tls);
  virtual ~Transport() = default;

  // Does the handshake. After an error (kind timeout or failed), only closing is possible.
  virtual Task<Result<>> handshake(Duration timeout) = 0;
  // Reads at least one byte, or 0 once the peer has finished. A zero timeout means no limit.
  virtual Task<Result<size_t>> read(char* data, size_t size, Duration timeout) = 0;
  // Like read(), but waits for all `size` bytes rather than for the first ones. Returns fewer if
  // the peer is slow or has finished.
  virtual Task<Result<size_t>> read_whole(char* data, size_t size, Duration timeout) = 0;
  // Returns when stream()->read() is worth a try, and takes no memory for the data until then.
  virtual Task<Result<>> wait_for_data(Duration timeout) = 0;
  // Writes both texts completely. Fails if the peer accepts nothing for `timeout`.
  virtual Task<Result<>> write(std::string_view first, std::string_view second,
                               Duration timeout) = 0;
  // Closes the connection gracefully. Lingering first reads, for a moment, what the peer is still
  // sending: otherwise the connection would be reset, and the reset could overtake our answer.
  enum class Goodbye : unsigned char { plain, lingering };
  virtual Task<> shut_down(Goodbye goodbye) = 0;
  // Makes a read or write in progress fail.
  virtual void cancel() = 0;
  virtual void close() = 0;

  // For a protocol that does its own waiting, as HTTP/2 does.
  virtual const std::shared_ptr<SocketStream>& stream() const = 0;
  virtual const std::string& remote_address() const = 0;
  // The local address that the peer has connected to.
  virtual std::string local_address() = 0;
  virtual bool is_secure() const = 0;
  // Tells whether ALPN has chosen HTTP/2.
  virtual bool negotiated_http2() const = 0;
  virtual std::string client_common_name() const = 0;
};

}  // namespace alloy::net
