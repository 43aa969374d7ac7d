#include "net/grpc/wire.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/redirect_error.hpp>
#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include "net/socket/deadline.h"
#include "net/socket/listen.h"
#include "net/socket/system_error.h"
#include "net/tls/openssl_values.h"
#include "net/tls/tls_client_context.h"

namespace alloy::net::grpc {
namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {

// The maximum number of bytes that are encrypted at once: four TLS records.
constexpr size_t plain_bytes_max = 64 << 10;
// The maximum number of bytes that are read from the socket at once.
constexpr size_t cipher_bytes_max = 64 << 10;
constexpr unsigned char alpn[] = "\x02h2";

std::string address_text(const Wire::Socket& socket) {
  error_code error;
  const auto endpoint = socket.remote_endpoint(error);
  if (error) return "";
  if (endpoint.protocol().family() == AF_UNIX) return "@";
  tcp::endpoint address;
  std::memcpy(address.data(), endpoint.data(), endpoint.size());
  return endpoint_text(address.address(), address.port());
}

// Connects OpenSSL with the socket. Written data is collected here and sent by the caller of
// OpenSSL. Many records then need only one system call, and none has to be passed twice.
struct Channel {
  int socket = -1;
  std::string out;
  size_t out_begin = 0;
};

Channel& channel(BIO* bio) { return *static_cast<Channel*>(BIO_get_data(bio)); }

int read_channel(BIO* bio, char* data, int size) {
  BIO_clear_retry_flags(bio);
  const ssize_t got = ::recv(channel(bio).socket, data, static_cast<size_t>(size), 0);
  if (got < 0 && (errno == EAGAIN || errno == EINTR)) BIO_set_retry_read(bio);
  return static_cast<int>(got);
}

int write_channel(BIO* bio, const char* data, int size) {
  BIO_clear_retry_flags(bio);
  channel(bio).out.append(data, static_cast<size_t>(size));
  return size;
}

long control_channel(BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1 : 0; }

BIO* make_bio(Channel& target) {
  struct Method {
    Method() : method(BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "wire")) {
      BIO_meth_set_read(method, read_channel);
      BIO_meth_set_write(method, write_channel);
      BIO_meth_set_ctrl(method, control_channel);
    }
    BIO_METHOD* method;
  };
  static const Method wire;
  BIO* bio = BIO_new(wire.method);
  BIO_set_data(bio, &target);
  BIO_set_init(bio, 1);
  return bio;
}

}  // namespace

struct Wire::Tls {
  explicit Tls(SSL_CTX* context, int socket) : ssl(SSL_new(context), SSL_free) {
    channel.socket = socket;
    BIO* bio = make_bio(channel);
    SSL_set_bio(ssl.get(), bio, bio);
    SSL_set_read_ahead(ssl.get(), 1);
    SSL_set_default_read_buffer_len(ssl.get(), cipher_bytes_max);
  }

  Channel channel;
  std::unique_ptr<SSL, decltype(&SSL_free)> ssl;
  std::shared_ptr<TlsContext> server_context;
  bool is_verified = false;
};

Wire::Wire(Socket socket) : socket_(std::move(socket)) {
  if (socket_.is_open()) prepare();
}

Task<error_code> Wire::connect(Socket::endpoint_type endpoint) {
  error_code error;
  co_await socket_.async_connect(endpoint, asio::redirect_error(asio::use_awaitable, error));
  if (!error) prepare();
  co_return error;
}

void Wire::prepare() {
  remote_address_ = address_text(socket_);
  error_code ignored;
  socket_.native_non_blocking(true, ignored);
  const int on = 1;  // Means nothing to a unix socket.
  ::setsockopt(socket_.native_handle(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
}

Wire::~Wire() { close(); }

Task<Result<>> Wire::accept_tls(std::shared_ptr<TlsContext> context, Duration timeout) {
  tls_ = std::make_unique<Tls>(static_cast<SSL_CTX*>(context->native()), socket_.native_handle());
  tls_->server_context = std::move(context);
  SSL_set_accept_state(tls_->ssl.get());
  co_return co_await shake_hands(timeout);
}

Task<Result<>> Wire::start_tls(TlsClientOptions options, std::string server_name,
                               Duration timeout) {
  if (!options.server_name.empty()) server_name = options.server_name;
  CO_TRY(void* const native, make_client_context(options));
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(static_cast<SSL_CTX*>(native),
                                                                  SSL_CTX_free);
  tls_ = std::make_unique<Tls>(context.get(), socket_.native_handle());
  tls_->is_verified = !options.insecure_skip_verify;
  SSL* const ssl = tls_->ssl.get();
  SSL_set_connect_state(ssl);
  SSL_set_alpn_protos(ssl, alpn, sizeof alpn - 1);
  CO_TRY(set_server_name(ssl, server_name, tls_->is_verified));
  CO_TRY(co_await shake_hands(timeout));
  const unsigned char* protocol = nullptr;
  unsigned size = 0;
  SSL_get0_alpn_selected(ssl, &protocol, &size);
  if (size == 0) co_return fail("credentials: cannot check peer: missing selected ALPN property");
  co_return Result<>();
}

std::string Wire::handshake_problem() const {
  const long verdict = SSL_get_verify_result(tls_->ssl.get());
  if (tls_->is_verified && verdict != X509_V_OK)
    return fmt::format("tls: failed to verify certificate: x509: {}",
                       X509_verify_cert_error_string(verdict));
  const std::string detail = last_openssl_error();
  return detail.empty() ? "EOF" : "tls: " + detail;
}

Task<Result<>> Wire::shake_hands(Duration timeout) {
  bool is_expired = false;
  Deadline timer(socket_.get_executor(), [this, &is_expired] {
    is_expired = true;
    close();
  });
  timer.set(timeout);
  while (true) {
    ERR_clear_error();
    const int result = SSL_do_handshake(tls_->ssl.get());
    const int why = result == 1 ? SSL_ERROR_NONE : SSL_get_error(tls_->ssl.get(), result);
    const std::string problem = why == SSL_ERROR_SSL ? handshake_problem() : "EOF";
    error_code error;
    while (has_unsent() && !error) {
      const Transferred sent = send_unsent();
      if (sent.state == Transfer::failed) co_return fail(problem_);
      if (sent.state == Transfer::waits)
        co_await socket_.async_wait(Socket::wait_write,
                                    asio::redirect_error(asio::use_awaitable, error));
    }
    if (!error && result == 1) co_return Result<>();
    if (!error && why != SSL_ERROR_WANT_READ) co_return fail(problem);
    if (!error)
      co_await socket_.async_wait(Socket::wait_read,
                                  asio::redirect_error(asio::use_awaitable, error));
    if (is_expired) co_return fail("i/o timeout", ErrorKind::timeout);
    if (error) co_return fail("connection closed");
  }
}

Transferred Wire::broken(std::string why) {
  problem_ = std::move(why);
  return {Transfer::failed, 0};
}

Transferred Wire::receive(char* data, size_t size) {
  const ssize_t got = ::recv(socket_.native_handle(), data, size, 0);
  if (got > 0) return {Transfer::done, static_cast<size_t>(got)};
  if (got == 0) return {Transfer::ended, 0};
  if (errno == EAGAIN || errno == EINTR) return {Transfer::waits, 0};
  return broken("read: " + errno_text(errno));
}

Transferred Wire::send(std::span<const iovec> pieces) {
  msghdr message{};
  message.msg_iov = const_cast<iovec*>(pieces.data());
  message.msg_iovlen = pieces.size();
  const ssize_t sent = ::sendmsg(socket_.native_handle(), &message, MSG_NOSIGNAL);
  if (sent >= 0) return {Transfer::done, static_cast<size_t>(sent)};
  if (errno == EAGAIN || errno == EINTR) return {Transfer::waits, 0};
  return broken("write: " + errno_text(errno));
}

Transferred Wire::read(char* data, size_t size) {
  if (!socket_.is_open()) return broken("connection closed");
  if (!tls_) return receive(data, size);
  ERR_clear_error();
  const int got = SSL_read(tls_->ssl.get(), data, static_cast<int>(size));
  if (got > 0) return {Transfer::done, static_cast<size_t>(got)};
  const int why = SSL_get_error(tls_->ssl.get(), got);
  if (why == SSL_ERROR_WANT_READ) return {Transfer::waits, 0};
  if (why == SSL_ERROR_ZERO_RETURN) return {Transfer::ended, 0};
  return broken(why == SSL_ERROR_SSL ? "tls: " + last_openssl_error() : "unexpected EOF");
}

bool Wire::has_unsent() const { return tls_ && tls_->channel.out.size() > tls_->channel.out_begin; }

Transferred Wire::send_unsent() {
  Channel& channel = tls_->channel;
  const iovec rest{channel.out.data() + channel.out_begin, channel.out.size() - channel.out_begin};
  const Transferred sent = send({&rest, 1});
  channel.out_begin += sent.size;
  if (channel.out_begin == channel.out.size()) {
    channel.out.clear();
    channel.out_begin = 0;
  }
  return sent;
}

Transferred Wire::write(std::span<const iovec> pieces) {
  if (!socket_.is_open()) return broken("connection closed");
  if (!tls_) return send(pieces);
  while (has_unsent()) {
    if (const Transferred sent = send_unsent(); sent.state != Transfer::done) return sent;
  }
  // One write of many pieces is few records, each written once.
  thread_local std::string plain;
  plain.clear();
  for (const iovec& piece : pieces) {
    const size_t room = plain_bytes_max - plain.size();
    plain.append(static_cast<const char*>(piece.iov_base), std::min(piece.iov_len, room));
    if (piece.iov_len >= room) break;
  }
  if (plain.empty()) return {};
  ERR_clear_error();
  const int taken = SSL_write(tls_->ssl.get(), plain.data(), static_cast<int>(plain.size()));
  if (taken <= 0) return broken("tls: " + last_openssl_error());
  if (send_unsent().state == Transfer::failed) return {Transfer::failed, 0};
  return {Transfer::done, static_cast<size_t>(taken)};
}

void Wire::when_readable(std::function<void()> resume) {
  socket_.async_wait(Socket::wait_read,
                     [resume = std::move(resume)](const error_code&) { resume(); });
}

Task<> Wire::until_readable() {
  error_code ignored;
  co_await socket_.async_wait(Socket::wait_read,
                              asio::redirect_error(asio::use_awaitable, ignored));
}

void Wire::when_writable(std::function<void()> resume) {
  socket_.async_wait(Socket::wait_write,
                     [resume = std::move(resume)](const error_code&) { resume(); });
}

void Wire::close() {
  error_code ignored;
  socket_.close(ignored);
}

std::string Wire::peer_common_name() const {
  if (!tls_ || SSL_get_verify_result(tls_->ssl.get()) != X509_V_OK) return "";
  X509* certificate = SSL_get0_peer_certificate(tls_->ssl.get());
  if (!certificate) return "";
  char name[256] = "";
  X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName, name, sizeof name);
  return name;
}

std::optional<TlsState> Wire::tls_state() const {
  if (!tls_) return std::nullopt;
  return read_tls_state(tls_->ssl.get(), tls_->is_verified);
}

}  // namespace alloy::net::grpc
