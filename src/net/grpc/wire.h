// Transfers the bytes of one connection, plain or with TLS. Reading and writing never wait: if
// there is nothing to do, the caller is told when to try again and needs no buffer until then.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>

#include <boost/asio/generic/stream_protocol.hpp>

#include "base/clock.h"
#include "base/error.h"
#include "base/task.h"
#include "net/http/client/http_client_options.h"
#include "net/tls/tls_context.h"
#include "net/tls/tls_state.h"

struct iovec;

namespace alloy::net::grpc {

enum class Transfer : uint8_t {
  done,    // Some bytes, perhaps not all.
  waits,   // None: wait for the socket.
  ended,   // The peer has finished sending.
  failed,  // The connection is broken.
};

struct Transferred {
  Transfer state = Transfer::done;
  size_t size = 0;
};

// All calls on the strand that the socket was made with.
class Wire {
 public:
  using Socket = boost::asio::generic::stream_protocol::socket;

  // Connected already, or to be connected.
  explicit Wire(Socket socket);
  ~Wire();
  Wire(const Wire&) = delete;
  Wire& operator=(const Wire&) = delete;

  Task<boost::system::error_code> connect(Socket::endpoint_type endpoint);
  // From here on everything goes through TLS. They fail with kind timeout after that time.
  Task<Result<>> accept_tls(std::shared_ptr<TlsContext> context, Duration timeout);
  Task<Result<>> start_tls(TlsClientOptions options, std::string server_name, Duration timeout);

  Transferred read(char* data, size_t size);
  Transferred write(std::span<const iovec> pieces);
  // Tells whether TLS still has to send something. If so, call write() without data.
  bool has_unsent() const;
  // Calls once, when reading (or writing) is worth another try or the wire has been closed.
  void when_readable(std::function<void()> resume);
  void when_writable(std::function<void()> resume);
  Task<> until_readable();
  void close();

  bool is_open() const { return socket_.is_open(); }
  bool is_secure() const { return tls_ != nullptr; }
  // "127.0.0.1:41234"; "@" for a unix socket without a name.
  const std::string& remote_address() const { return remote_address_; }
  // The reason why the last transfer failed.
  const std::string& problem() const { return problem_; }
  // The name in the peer's certificate, if it could be verified.
  std::string peer_common_name() const;
  // None without TLS.
  std::optional<TlsState> tls_state() const;

 private:
  struct Tls;
  void prepare();
  Task<Result<>> shake_hands(Duration timeout);
  Transferred receive(char* data, size_t size);
  Transferred send(std::span<const iovec> pieces);
  Transferred send_unsent();
  Transferred broken(std::string why);
  std::string handshake_problem() const;

  Socket socket_;
  std::string remote_address_;
  std::string problem_;
  std::unique_ptr<Tls> tls_;
};

}  // namespace alloy::net::grpc
