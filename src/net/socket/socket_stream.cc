#include "net/socket/socket_stream.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include <boost/asio/bind_executor.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/redirect_error.hpp>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include "net/socket/accept_loop.h"
#include "net/socket/deadline.h"
#include "net/socket/listen.h"
#include "net/socket/system_error.h"
#include "net/tls/openssl_values.h"
#include "net/tls/tls_client_context.h"
#include "net/tls/tls_context.h"

namespace alloy::net {
namespace asio = boost::asio;
using boost::system::error_code;

namespace {

// The maximum number of bytes that are encrypted at once: four TLS records.
constexpr size_t plain_bytes_max = 64 << 10;
// The maximum number of bytes that are read from the socket at once.
constexpr size_t cipher_bytes_max = 64 << 10;

std::string address_text(const SocketStream::Socket::endpoint_type& endpoint,
                         const error_code& error) {
  if (error) return "";
  if (endpoint.protocol().family() == AF_UNIX) return "@";
  asio::ip::tcp::endpoint address;
  std::memcpy(address.data(), endpoint.data(), endpoint.size());
  return endpoint_text(address.address(), address.port());
}

// Connects OpenSSL with the socket. Written data is collected here and sent by the caller of
// OpenSSL. Many records then need only one system call, and none has to be passed twice.
struct CipherBytes {
  int socket = -1;
  int read_errno = 0;
  std::string out;
  size_t out_begin = 0;
};

CipherBytes& bytes_of(BIO* bio) { return *static_cast<CipherBytes*>(BIO_get_data(bio)); }

int read_cipher_bytes(BIO* bio, char* data, int size) {
  BIO_clear_retry_flags(bio);
  const ssize_t got = ::recv(bytes_of(bio).socket, data, static_cast<size_t>(size), 0);
  if (got < 0 && (errno == EAGAIN || errno == EINTR))
    BIO_set_retry_read(bio);
  else if (got < 0)
    bytes_of(bio).read_errno = errno;
  return static_cast<int>(got);
}

int write_cipher_bytes(BIO* bio, const char* data, int size) {
  BIO_clear_retry_flags(bio);
  bytes_of(bio).out.append(data, static_cast<size_t>(size));
  return size;
}

long control_cipher_bytes(BIO*, int command, long, void*) {
  return command == BIO_CTRL_FLUSH ? 1 : 0;
}

BIO* make_bio(CipherBytes& target) {
  struct Method {
    Method() : method(BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "socket stream")) {
      BIO_meth_set_read(method, read_cipher_bytes);
      BIO_meth_set_write(method, write_cipher_bytes);
      BIO_meth_set_ctrl(method, control_cipher_bytes);
    }
    BIO_METHOD* method;
  };
  static const Method kind;
  BIO* bio = BIO_new(kind.method);
  if (bio == nullptr) return nullptr;
  BIO_set_data(bio, &target);
  BIO_set_init(bio, 1);
  return bio;
}

// One write of many pieces makes few records. The result is valid until the next call.
std::string_view joined_for_records(std::span<const iovec> pieces) {
  thread_local std::string plain;
  plain.clear();
  for (const iovec& piece : pieces) {
    const std::string_view bytes(static_cast<const char*>(piece.iov_base),
                                 std::min(piece.iov_len, plain_bytes_max - plain.size()));
    if (bytes.size() == plain_bytes_max) return bytes;
    plain += bytes;
    if (plain.size() == plain_bytes_max) break;
  }
  return plain;
}

}  // namespace

struct SocketStream::Tls {
  Tls(std::shared_ptr<const void> settings, SSL* connection, int socket)
      : context(std::move(settings)), ssl(connection) {
    bytes.socket = socket;
    BIO* bio = make_bio(bytes);
    SSL_set_bio(ssl.get(), bio, bio);
    SSL_set_read_ahead(ssl.get(), 1);
    SSL_set_default_read_buffer_len(ssl.get(), cipher_bytes_max);
  }

  const std::shared_ptr<const void> context;
  CipherBytes bytes;
  const Owned<SSL, SSL_free> ssl;
  std::string server_name;
  bool is_verified = false;
  // OpenSSL reads ahead, so it may have whole records when the socket has nothing.
  bool may_have_records = true;
};

SocketStream::SocketStream(const AnyExecutor& strand) : strand_(strand), socket_(strand) {}

SocketStream::SocketStream(AnyExecutor strand, Socket socket)
    : strand_(std::move(strand)), socket_(std::move(socket)) {
  prepare();
}

SocketStream::~SocketStream() = default;

Task<error_code> SocketStream::connect(Socket::endpoint_type endpoint) {
  error_code error;
  co_await socket_.async_connect(endpoint, asio::redirect_error(asio::use_awaitable, error));
  if (!error && !is_open()) error = asio::error::operation_aborted;
  if (error) co_return error;
  prepare();
  keep_alive(socket_.native_handle());
  co_return error;
}

void SocketStream::take_over(SocketStream& former) {
  error_code error;
  const auto protocol = former.socket_.local_endpoint(error).protocol();
  const int connection = former.socket_.release(error);
  if (error) return;
  socket_.assign(protocol, connection, error);
  if (error) return void(::close(connection));
  tls_ = std::move(former.tls_);
  prepare();
}

void SocketStream::prepare() {
  error_code error;
  const auto peer = socket_.remote_endpoint(error);
  remote_address_ = address_text(peer, error);
  socket_.native_non_blocking(true, error);
  const int on = 1;  // A unix socket ignores TCP_NODELAY.
  ::setsockopt(socket_.native_handle(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
}

std::string SocketStream::local_address() const {
  error_code error;
  const auto own = socket_.local_endpoint(error);
  return address_text(own, error);
}

Task<Result<>> SocketStream::accept_tls(std::shared_ptr<TlsContext> context, Duration timeout) {
  SSL* const ssl = SSL_new(static_cast<SSL_CTX*>(context->native()));
  if (ssl == nullptr) co_return fail("tls: " + last_openssl_error());
  auto ticket = context->handshake_ticket();
  tls_ = std::make_unique<Tls>(std::move(context), ssl, socket_.native_handle());
  SSL_set_accept_state(ssl);
  bool is_expired = false;
  Deadline deadline(strand_, [this, &is_expired] {
    is_expired = true;
    close();
  });
  deadline.set(timeout);
  Result<> shaken = co_await shake_hands(std::move(ticket));
  if (is_expired) co_return fail("tls: i/o timeout", ErrorKind::timeout);
  co_return shaken;
}

Task<Result<>> SocketStream::start_tls(std::shared_ptr<const TlsClientContext> context,
                                       std::string host, std::string protocols) {
  const std::string& name = context->name_for(host);
  CO_TRY(void* const ssl, context->make_connection(name));
  tls_ = std::make_unique<Tls>(context, static_cast<SSL*>(ssl), socket_.native_handle());
  tls_->server_name = name;
  tls_->is_verified = context->verifies();
  SSL_set_alpn_protos(tls_->ssl.get(), reinterpret_cast<const unsigned char*>(protocols.data()),
                      static_cast<unsigned>(protocols.size()));
  co_return co_await shake_hands(nullptr);
}

Task<Result<>> SocketStream::shake_hands(std::shared_ptr<const void> ticket) {
  // OpenSSL makes room for a whole message of up to 128 KiB as soon as a client announces it.
  constexpr size_t connections_per_handshake = 8;
  while (true) {
    if (is_crowd_too_large(connections_per_handshake * static_cast<size_t>(ticket.use_count())))
      co_return fail("tls: too many handshakes for the memory limit");
    ERR_clear_error();
    const Transfer state = tls_outcome(SSL_do_handshake(tls_->ssl.get())).state;
    const std::string why = state == Transfer::ended ? "EOF" : problem_;
    // If the handshake failed, this sends the alert that tells the peer why.
    const Transferred sent = co_await write_all({});
    if (state == Transfer::failed || state == Transfer::ended) co_return fail(why);
    if (sent.state == Transfer::failed) co_return fail(problem_);
    if (state == Transfer::done) co_return Result<>();
    if (!co_await wait(Socket::wait_read)) co_return fail("connection closed");
  }
}

Transferred SocketStream::broken(std::string why) {
  problem_ = std::move(why);
  return {Transfer::failed, 0};
}

// Translates what a function of OpenSSL has returned.
Transferred SocketStream::tls_outcome(int result) {
  if (result > 0) return {Transfer::done, static_cast<size_t>(result)};
  const int why = SSL_get_error(tls_->ssl.get(), result);
  if (why == SSL_ERROR_WANT_READ) return {Transfer::waits, 0};
  if (why == SSL_ERROR_SSL) {
    const bool is_verdict =
        ERR_GET_REASON(ERR_peek_last_error()) == SSL_R_CERTIFICATE_VERIFY_FAILED;
    const Transferred failed = tls_broken();
    if (!is_verdict) return failed;
    return broken(verdict_text(SSL_get_verify_result(tls_->ssl.get()), tls_->server_name));
  }
  if (tls_->bytes.read_errno != 0) return broken("read: " + errno_text(tls_->bytes.read_errno));
  // Many peers close without a word. The protocols on top notice if something is missing.
  return {Transfer::ended, 0};
}

Transferred SocketStream::receive(char* data, size_t size) {
  const ssize_t got = ::recv(socket_.native_handle(), data, size, 0);
  if (got > 0) return {Transfer::done, static_cast<size_t>(got)};
  if (got == 0) return {Transfer::ended, 0};
  if (errno == EAGAIN || errno == EINTR) return {Transfer::waits, 0};
  return broken("read: " + errno_text(errno));
}

Transferred SocketStream::send(std::span<const iovec> pieces) {
  msghdr message{};
  message.msg_iov = const_cast<iovec*>(pieces.data());
  message.msg_iovlen = pieces.size();
  const ssize_t sent = ::sendmsg(socket_.native_handle(), &message, MSG_NOSIGNAL);
  if (sent >= 0) return {Transfer::done, static_cast<size_t>(sent)};
  if (errno == EAGAIN || errno == EINTR) return {Transfer::waits, 0};
  return broken("write: " + errno_text(errno));
}

Transferred SocketStream::read(char* data, size_t size) {
  if (!is_open()) return broken("connection closed");
  if (!tls_) return receive(data, size);
  ERR_clear_error();
  const int wanted = static_cast<int>(std::min(size, plain_bytes_max));
  const Transferred got = tls_outcome(SSL_read(tls_->ssl.get(), data, wanted));
  tls_->may_have_records = got.state == Transfer::done;
  return got;
}

void SocketStream::stop_reading_ahead() {
  if (tls_) SSL_set_read_ahead(tls_->ssl.get(), 0);
}

bool SocketStream::may_have_records() const { return tls_ && tls_->may_have_records; }

Transferred SocketStream::tls_broken() {
  const unsigned long error = ERR_peek_last_error();
  const Transferred failed = broken(tls_error_text(last_openssl_error()));
  if (ERR_GET_LIB(error) == ERR_LIB_SSL && ERR_GET_REASON(error) >= SSL_AD_REASON_OFFSET &&
      ERR_GET_REASON(error) < SSL_AD_REASON_OFFSET + 256)
    alert_ = problem_;
  return failed;
}

bool SocketStream::has_unsent() const { return tls_ && !tls_->bytes.out.empty(); }

Transferred SocketStream::send_unsent() {
  CipherBytes& bytes = tls_->bytes;
  const iovec rest{bytes.out.data() + bytes.out_begin, bytes.out.size() - bytes.out_begin};
  const Transferred sent = send({&rest, 1});
  bytes.out_begin += sent.size;
  if (bytes.out_begin == bytes.out.size()) {
    bytes.out.clear();
    bytes.out_begin = 0;
  }
  if (sent.state != Transfer::failed) return sent;
  // With TLS 1.3 a server refuses a client's certificate after the handshake. Its alert says more
  // than the write that has failed.
  char byte = 0;
  ERR_clear_error();
  if (SSL_peek(tls_->ssl.get(), &byte, 1) <= 0 && ERR_peek_last_error() != 0) return tls_broken();
  return sent;
}

Transferred SocketStream::write(std::span<const iovec> pieces) {
  if (!is_open()) return broken("connection closed");
  if (!tls_) return send(pieces);
  while (has_unsent()) {
    if (const Transferred sent = send_unsent(); sent.state != Transfer::done) return sent;
  }
  const std::string_view plain = joined_for_records(pieces);
  if (plain.empty()) return {};
  ERR_clear_error();
  const int taken = SSL_write(tls_->ssl.get(), plain.data(), static_cast<int>(plain.size()));
  if (taken <= 0) return tls_broken();
  if (send_unsent().state == Transfer::failed) return {Transfer::failed, 0};
  return {Transfer::done, static_cast<size_t>(taken)};
}

void SocketStream::when_readable(std::function<void()> resume) {
  if (may_have_records()) return asio::post(strand_, std::move(resume));
  socket_.async_wait(
      Socket::wait_read,
      asio::bind_executor(strand_, [resume = std::move(resume)](const error_code&) { resume(); }));
}

void SocketStream::when_writable(std::function<void()> resume) {
  socket_.async_wait(
      Socket::wait_write,
      asio::bind_executor(strand_, [resume = std::move(resume)](const error_code&) { resume(); }));
}

// A cancellation may come when the socket has just become ready, and find nothing to cancel.
Task<bool> SocketStream::wait(Socket::wait_type event) {
  const unsigned cancellations = cancellations_;
  error_code error;
  co_await socket_.async_wait(event, asio::redirect_error(asio::use_awaitable, error));
  co_return !error && cancellations == cancellations_;
}

Task<Transferred> SocketStream::read_some(char* data, size_t size) {
  // A peer that never stops sending must not keep the thread for itself.
  const unsigned cancellations = cancellations_;
  co_await asio::post(asio::use_awaitable);
  if (cancellations != cancellations_) co_return broken("read: operation canceled");
  while (true) {
    const Transferred got = read(data, size);
    if (got.state != Transfer::waits) co_return got;
    if (!co_await wait(Socket::wait_read)) co_return broken("read: operation canceled");
  }
}

Task<Transferred> SocketStream::write_some(std::span<const iovec> pieces) {
  while (true) {
    const Transferred sent = write(pieces);
    if (sent.state != Transfer::waits) co_return sent;
    if (!co_await wait(Socket::wait_write)) co_return broken("write: operation canceled");
  }
}

Task<Transferred> SocketStream::write_all(std::string_view data) {
  const size_t size = data.size();
  while (!data.empty() || has_unsent()) {
    const iovec piece{const_cast<char*>(data.data()), data.size()};
    const Transferred sent = co_await write_some({&piece, 1});
    if (sent.state == Transfer::failed) co_return sent;
    data.remove_prefix(sent.size);
  }
  co_return Transferred{Transfer::done, size};
}

void SocketStream::cancel() {
  ++cancellations_;
  error_code ignored;
  socket_.cancel(ignored);
}

// Waiting for the peer's close_notify is not required (RFC 8446, section 6.1).
void SocketStream::end_sending() {
  if (!is_open()) return;
  if (tls_ && SSL_is_init_finished(tls_->ssl.get()) == 1) {
    SSL_shutdown(tls_->ssl.get());
    if (has_unsent()) send_unsent();
    ERR_clear_error();
  }
  ::shutdown(socket_.native_handle(), SHUT_WR);
}

void SocketStream::close() {
  ++cancellations_;
  if (tls_) tls_->bytes.socket = -1;  // The descriptor may soon be reused.
  error_code ignored;
  socket_.close(ignored);
}

std::string_view SocketStream::protocol() const {
  const unsigned char* name = nullptr;
  unsigned size = 0;
  if (tls_) SSL_get0_alpn_selected(tls_->ssl.get(), &name, &size);
  return {reinterpret_cast<const char*>(name), size};
}

std::string SocketStream::peer_common_name() const {
  if (!tls_ || SSL_get_verify_result(tls_->ssl.get()) != X509_V_OK) return "";
  X509* certificate = SSL_get0_peer_certificate(tls_->ssl.get());
  if (!certificate) return "";
  char name[256] = "";
  X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName, name, sizeof name);
  return name;
}

std::optional<TlsState> SocketStream::tls_state() const {
  if (!tls_) return std::nullopt;
  return read_tls_state(tls_->ssl.get(), tls_->is_verified);
}

}  // namespace alloy::net
