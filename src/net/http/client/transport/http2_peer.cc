#include "net/http/client/transport/http2_peer.h"

#include <charconv>

#include <boost/asio/post.hpp>

#include "base/clock.h"
#include "net/address.h"
#include "net/http/client/transport/http2_client_session.h"
#include "net/socket/open_stream.h"

namespace alloy::net {
namespace {

// A peer is only pinged after a timeout. Any server answers within this time, however long its
// handlers take.
constexpr KeepAliveOptions peer_keep_alive = {
    .ping_after = 0s, .ping_timeout = 2s, .idle_timeout = 0s};

struct PeerRequest final : Http2Request {
  void take_field(std::string_view name, std::string_view value) override {
    if (name == ":status") std::from_chars(value.data(), value.data() + value.size(), status);
  }
  bool take_head() override {
    changed.notify();
    return status >= 200;
  }
  void take_data(std::string_view data) override {
    in += data;
    changed.notify();
  }

  int status = 0;
  std::string in;
};

class PeerCall final : public Http2Call {
 public:
  PeerCall(std::shared_ptr<Http2ClientSession> session, std::shared_ptr<PeerRequest> request)
      : session_(std::move(session)), request_(std::move(request)) {}
  ~PeerCall() override {
    if (!request_->is_in_ended || !request_->is_out_ended) session_->end(*request_);
  }

  Task<Result<int>> status(Duration timeout) override {
    const SteadyTime deadline = real_clock().steady() + timeout;
    while (!request_->has_head) {
      if (request_->broken) co_return std::unexpected(*request_->broken);
      if (request_->is_in_ended) co_return fail("answer without a status");
      CO_TRY(co_await wait_until(deadline));
    }
    co_return request_->status;
  }

  void write(std::string_view piece) override {
    session_->gather_writes();
    session_->send(*request_, std::make_shared<http2::Outgoing>(std::string(piece)));
  }

  void finish() override { session_->end_sending(*request_); }

  Task<Result<std::string>> read(Duration timeout) override {
    const SteadyTime deadline = real_clock().steady() + timeout;
    while (request_->in.empty()) {
      if (request_->broken) co_return std::unexpected(*request_->broken);
      if (request_->is_in_ended) co_return std::string();
      CO_TRY(co_await wait_until(deadline));
    }
    session_->widen_window(*request_);
    session_->confirm(*request_, request_->in.size());
    co_return std::exchange(request_->in, {});
  }

 private:
  Task<Result<>> wait_until(SteadyTime deadline) {
    const Wake wake =
        co_await request_->changed.wait(StopToken{}, deadline - real_clock().steady());
    if (wake != Wake::elapsed) co_return Result<>{};
    session_->check_peer();
    co_return fail("context deadline exceeded", ErrorKind::timeout);
  }

  const std::shared_ptr<Http2ClientSession> session_;
  const std::shared_ptr<PeerRequest> request_;
};

class Peer final : public Http2Peer {
 public:
  Peer(std::shared_ptr<Http2ClientSession> session, std::string_view scheme, std::string authority)
      : session_(std::move(session)), scheme_(scheme), authority_(std::move(authority)) {}

  bool is_open() const override { return session_->may_begin_streams(); }

  std::unique_ptr<Http2Call> call(std::string_view method, std::string_view path,
                                  const Headers& headers) override {
    std::vector<http2::Field> fields = {
        {":method", method}, {":scheme", scheme_}, {":authority", authority_}, {":path", path}};
    for (const Header& field : headers) fields.push_back({field.name, field.value});
    auto request = std::make_shared<PeerRequest>();
    session_->gather_writes();
    session_->begin(request, fields);
    return std::make_unique<PeerCall>(session_, std::move(request));
  }

  // A failing write closes the session within the call that writes, whose caller may be in the
  // middle of using this peer.
  void on_lost(std::function<void()> lost) override {
    session_->on_closed = [strand = session_->strand(), lost = std::move(lost)] {
      boost::asio::post(strand, lost);
    };
  }

  void close() override {
    session_->on_closed = nullptr;
    session_->close("connection closed");
  }

 private:
  const std::shared_ptr<Http2ClientSession> session_;
  const std::string scheme_;
  const std::string authority_;
};

}  // namespace

Task<Result<std::shared_ptr<Http2Peer>>> Http2Peer::connect(
    AnyExecutor strand, std::string ip, uint16_t port, Duration timeout,
    std::shared_ptr<const TlsPeerContext> tls) {
  OpenOptions options{.tls = tls ? tls->client : nullptr,
                      .host = ip,
                      .protocols = std::string(Http2ClientSession::protocol)};
  Opened opened = co_await open_stream(destinations_at({ip}, port), std::move(options),
                                       real_clock().steady() + timeout, StopToken{});
  if (opened.is_refused) co_return fail(opened.stream.error().message(), ErrorKind::not_found);
  CO_TRY(auto stream, std::move(opened.stream));
  if (tls && stream->protocol() != "h2") co_return fail("tls: the other side doesn't speak HTTP/2");
  auto session =
      std::make_shared<Http2ClientSession>(std::move(stream), std::move(strand), peer_keep_alive);
  session->start();
  co_return std::make_shared<Peer>(std::move(session), tls ? "https" : "http",
                                   join_host_port(ip, port));
}

}  // namespace alloy::net
