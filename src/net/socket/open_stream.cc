#include "net/socket/open_stream.h"

#include <algorithm>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/this_coro.hpp>
#include <fmt/format.h>

#include "base/text.h"
#include "net/address.h"
#include "net/socket/system_error.h"

namespace alloy::net {
namespace asio = boost::asio;
using boost::system::error_code;

namespace {

// These are the delays before the next address is tried in parallel. The longer one applies if the
// latest attempt has at least connected.
constexpr Duration overlap_after = 250ms;
constexpr Duration overlap_after_connected = 2s;
constexpr size_t proxy_answer_bytes_max = 16 << 10;

using SocketAddress = SocketStream::Socket::endpoint_type;

std::string dial_text(const Destination& destination) {
  if (!destination.unix_socket.empty()) return "dial unix " + destination.unix_socket;
  return "dial tcp " + join_host_port(destination.address, destination.port);
}

Result<SocketAddress> ip_socket_address(const std::string& ip, uint16_t port) {
  error_code error;
  const auto address = asio::ip::make_address(ip, error);
  if (error) return fail("not an IP address: " + ip, ErrorKind::invalid);
  return SocketAddress(asio::ip::tcp::endpoint(address, port));
}

Result<SocketAddress> socket_address(const Destination& destination) {
  if (destination.unix_socket.empty())
    return ip_socket_address(destination.address, destination.port);
  if (destination.unix_socket.size() >= sizeof(sockaddr_un::sun_path))
    return fail(dial_text(destination) + ": name too long", ErrorKind::invalid);
  return SocketAddress(asio::local::stream_protocol::endpoint(destination.unix_socket));
}

Result<std::string> connect_request(const OpenOptions& options) {
  std::string request = fmt::format("CONNECT {0} HTTP/1.1\r\nHost: {0}\r\n", options.behind_proxy);
  for (const Header& field : options.proxy_headers) {
    const std::string line = fmt::format("{}: {}", field.name, field.value);
    if (line.find_first_of("\r\n") != line.npos)
      return fail("invalid header field for the proxy: " + quote(field.name), ErrorKind::invalid);
    request += line + "\r\n";
  }
  return request + "\r\n";
}

// Has a proxy connect us further (RFC 9110, section 9.3.6). What follows its answer is the server's
// already, so the answer is read byte by byte.
Task<Result<>> pass_proxy(SocketStream* stream, std::string request) {
  const Transferred sent = co_await stream->write_all(request);
  if (sent.state == Transfer::failed) co_return fail(stream->problem());
  std::string answer;
  while (!answer.ends_with("\n\r\n") && !answer.ends_with("\n\n")) {
    char next = 0;
    Transferred got = stream->read(&next, 1);
    if (got.state == Transfer::waits) got = co_await stream->read_some(&next, 1);
    if (got.state != Transfer::done || answer.size() == proxy_answer_bytes_max)
      co_return fail("reading the answer of the proxy: unexpected EOF");
    answer += next;
  }
  const std::string_view line = trim(std::string_view(answer).substr(0, answer.find('\n')));
  constexpr size_t status_at = std::string_view("HTTP/1.1 ").size();
  if (!line.starts_with("HTTP/1.") || line.size() <= status_at)
    co_return fail("the proxy doesn't speak HTTP: " + quote_abridged(line));
  if (line[status_at] == '2') co_return Result<>();
  co_return fail("the proxy answered CONNECT with " + abridged(line.substr(status_at)));
}

// The attempts at all destinations. It lives until the last of them has noticed its end.
class Race : public std::enable_shared_from_this<Race> {
 public:
  Race(AnyExecutor strand, std::vector<Destination> destinations, OpenOptions options)
      : strand_(std::move(strand)),
        destinations_(std::move(destinations)),
        options_(std::move(options)) {
    attempts_.reserve(destinations_.size());
  }

  Task<Opened> run(SteadyTime deadline, StopToken stop) {
    Wake wake = Wake::notified;
    while (!winner_ && wake != Wake::stopped) {
      const SteadyTime now = real_clock().steady();
      const bool has_more = attempts_.size() < destinations_.size();
      if (!has_more && running_ == 0) break;
      if (now >= deadline && !attempts_.empty()) break;
      if (has_more && now >= next_attempt_at()) {
        begin_attempt(now);
        continue;
      }
      const SteadyTime until = has_more ? std::min(deadline, next_attempt_at()) : deadline;
      wake = co_await changed_.wait(stop, std::min<Duration>(until - now, 1h));
    }
    Opened opened = outcome(wake);
    is_over_ = true;
    for (size_t i = 0; i < attempts_.size(); ++i) {
      if (i != winner_) attempts_[i].stream->close();
    }
    co_return opened;
  }

 private:
  struct Attempt {
    std::shared_ptr<SocketStream> stream;
    SteadyTime begun_at;
    Opened::Stage stage = Opened::Stage::connecting;
    std::optional<Error> error;
    bool is_refused = false;
  };

  SteadyTime next_attempt_at() const {
    if (attempts_.empty() || attempts_.back().error) return SteadyTime::min();
    const bool is_connected = attempts_.back().stage != Opened::Stage::connecting;
    return attempts_.back().begun_at + (is_connected ? overlap_after_connected : overlap_after);
  }

  void begin_attempt(SteadyTime now) {
    attempts_.push_back({.stream = std::make_shared<SocketStream>(strand_), .begun_at = now});
    ++running_;
    asio::co_spawn(strand_, run_attempt(shared_from_this(), attempts_.size() - 1),
                   [](const std::exception_ptr& thrown) { ASSERT(thrown == nullptr); });
  }

  static Task<> run_attempt(std::shared_ptr<Race> self, size_t index) {
    if (self->is_over_) co_return;
    const Result<> opened = co_await self->open(index);
    --self->running_;
    if (self->is_over_) co_return;
    if (!opened) self->attempts_[index].error = opened.error();
    if (opened && !self->winner_) self->winner_ = index;
    self->changed_.notify();
  }

  Task<Result<>> open(size_t index) {
    Attempt& attempt = attempts_[index];
    SocketStream& stream = *attempt.stream;
    const Destination& destination = destinations_[index];
    const auto problem = [&destination](std::string_view step, const error_code& error) {
      return fail(
          fmt::format("{}: {}: {}", dial_text(destination), step, errno_text(error.value())));
    };
    CO_TRY(const SocketAddress address, socket_address(destination));
    error_code error;
    stream.socket().open(address.protocol(), error);
    if (error) co_return problem("socket", error);
    if (!destination.source_address.empty()) {
      CO_TRY(const SocketAddress source, ip_socket_address(destination.source_address, 0));
      stream.socket().bind(source, error);
      if (error) co_return problem("bind", error);
    }
    error = co_await stream.connect(address);
    attempt.is_refused = error == asio::error::connection_refused;
    if (error) co_return problem("connect", error);
    if (!options_.behind_proxy.empty()) {
      attempt.stage = Opened::Stage::passing_proxy;
      CO_TRY(std::string request, connect_request(options_));
      CO_TRY(co_await pass_proxy(&stream, std::move(request)));
    }
    if (!options_.tls) co_return Result<>();
    attempt.stage = Opened::Stage::shaking_hands;
    co_return co_await stream.start_tls(options_.tls, options_.host, options_.protocols);
  }

  // If all attempts failed, the error of the one that got farthest is the most useful.
  Opened outcome(Wake wake) const {
    if (winner_) return {.stream = attempts_[*winner_].stream, .destination = *winner_};
    if (wake == Wake::stopped) return {.stream = fail("context canceled", ErrorKind::stopped)};
    if (attempts_.empty()) return {.stream = fail("dial tcp: no address")};
    const auto farthest = std::ranges::max_element(attempts_, {}, &Attempt::stage);
    const auto index = static_cast<size_t>(farthest - attempts_.begin());
    const std::string what =
        farthest->stage == Opened::Stage::shaking_hands ? "tls" : dial_text(destinations_[index]);
    return {.stream = std::unexpected(
                farthest->error.value_or(Error(what + ": i/o timeout", ErrorKind::timeout))),
            .destination = index,
            .stage = farthest->stage,
            .is_refused = farthest->is_refused};
  }

  const AnyExecutor strand_;
  const std::vector<Destination> destinations_;
  const OpenOptions options_;
  std::vector<Attempt> attempts_;  // The elements never move in memory.
  size_t running_ = 0;
  std::optional<size_t> winner_;
  bool is_over_ = false;
  Event changed_;
};

}  // namespace

Task<Opened> open_stream(std::vector<Destination> destinations, OpenOptions options,
                         SteadyTime deadline, StopToken stop) {
  const auto race = std::make_shared<Race>(co_await asio::this_coro::executor,
                                           std::move(destinations), std::move(options));
  co_return co_await race->run(deadline, std::move(stop));
}

}  // namespace alloy::net
