// The bytes of one connection, plain or through TLS. Every client and server of ours reads and
// writes through this class; only libcurl has connections of its own.
//
// read() and write() never wait: if there is nothing to do, the caller is told when to try again
// and needs no buffer until then. read_some() and write_some() do the waiting for coroutines.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <boost/asio/generic/stream_protocol.hpp>

#include "base/clock.h"
#include "base/error.h"
#include "base/task.h"
#include "net/tls/tls_state.h"

struct iovec;

namespace alloy::net {

class TlsClientContext;
class TlsContext;

enum class Transfer : uint8_t {
  done,    // Some bytes were transferred, perhaps not all.
  waits,   // Nothing was transferred; wait for the socket.
  ended,   // The peer has finished sending.
  failed,  // The connection is broken; see problem().
};

struct Transferred {
  Transfer state = Transfer::done;
  size_t size = 0;
};

// All calls must come from the stream's strand. At most one reader and one writer may wait.
class SocketStream {
 public:
  using Socket = boost::asio::generic::stream_protocol::socket;

  // Creates a stream that isn't connected yet.
  explicit SocketStream(const AnyExecutor& strand);
  // The socket has been accepted.
  SocketStream(AnyExecutor strand, Socket socket);
  ~SocketStream();
  SocketStream(const SocketStream&) = delete;
  SocketStream& operator=(const SocketStream&) = delete;

  // The socket may have been opened and bound before.
  Task<boost::system::error_code> connect(Socket::endpoint_type endpoint);
  // Does the server's TLS handshake. Fails with ErrorKind::timeout if it takes too long.
  Task<Result<>> accept_tls(std::shared_ptr<TlsContext> context, Duration timeout);
  // Does the client's TLS handshake, offering `protocols` (in ALPN's format). It has no timeout:
  // closing the stream ends the wait.
  Task<Result<>> start_tls(std::shared_ptr<const TlsClientContext> context, std::string host,
                           std::string protocols);

  // Takes over the connection and TLS state of `former`, on which nobody may be waiting.
  void take_over(SocketStream& former);

  Transferred read(char* data, size_t size);
  Transferred write(std::span<const iovec> pieces);
  // Makes TLS take one record at a time from the socket, so that it keeps no data between reads
  // that have room for a whole record.
  void stop_reading_ahead();
  // Tells whether read() may have something although the socket has nothing.
  bool may_have_records() const;
  // Tells whether TLS still has to send something. If so, write again, if only without data.
  bool has_unsent() const;
  // These call `resume` once, when reading or writing is worth a retry or the stream closes.
  void when_readable(std::function<void()> resume);
  void when_writable(std::function<void()> resume);

  // Unlike read() and write(), these wait instead of returning Transfer::waits.
  Task<Transferred> read_some(char* data, size_t size);
  Task<Transferred> write_some(std::span<const iovec> pieces);
  Task<Transferred> write_all(std::string_view data);

  // Makes the waits in progress fail.
  void cancel();
  // Tells the peer that no more is coming, as far as that needs no waiting.
  void end_sending();
  void close();

  Socket& socket() { return socket_; }
  bool is_open() const { return socket_.is_open(); }
  bool is_secure() const { return tls_ != nullptr; }
  // Returns the peer's address, such as "127.0.0.1:41234", or "@" for a unix socket.
  const std::string& remote_address() const { return remote_address_; }
  std::string local_address() const;
  // The reason why the last transfer failed.
  const std::string& problem() const { return problem_; }
  // Returns the text of the alert with which the peer has ended TLS, or "" if none has been read.
  const std::string& alert() const { return alert_; }
  // The protocol that ALPN has chosen; empty if there is none.
  std::string_view protocol() const;
  // The name in the peer's certificate, if it could be verified.
  std::string peer_common_name() const;
  // Returns nothing for a connection without TLS.
  std::optional<TlsState> tls_state() const;

 private:
  struct Tls;
  void prepare();
  // `ticket` is TlsContext::handshake_ticket(), or null for a client.
  Task<Result<>> shake_hands(std::shared_ptr<const void> ticket);
  // Returns false if the wait was cancelled.
  Task<bool> wait(Socket::wait_type event);
  Transferred receive(char* data, size_t size);
  Transferred send(std::span<const iovec> pieces);
  Transferred send_unsent();
  Transferred tls_outcome(int result);
  Transferred tls_broken();
  Transferred broken(std::string why);

  const AnyExecutor strand_;
  Socket socket_;
  std::string remote_address_;
  std::string problem_;
  std::string alert_;
  unsigned cancellations_ = 0;
  std::unique_ptr<Tls> tls_;
};

}  // namespace alloy::net
