#include "net/http/client/transport/http1_client.h"

#include <algorithm>
#include <charconv>
#include <cstring>
#include <unordered_map>
#include <vector>

#include <boost/asio/this_coro.hpp>

#include "net/address.h"
#include "net/http/client/proxy.h"
#include "net/http/client/transport/http1_answer.h"
#include "net/http/client/transport/plain_connection.h"
#include "net/http/client/transport/tls_connection.h"

namespace alloy::net {
namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {

using TimePoint = asio::steady_timer::time_point;

constexpr std::chrono::seconds connect_timeout{30};
// If a name belongs to another address by now, nobody may answer at the old one.
constexpr std::chrono::seconds connect_timeout_by_name{3};
constexpr size_t idle_connections_max = 32;  // The limit applies per server.
constexpr size_t head_size_usual = 768;
// A buffer is small until an answer fills it.
constexpr size_t buffer_size_usual = 16 << 10;
constexpr size_t buffer_size_max = 128 << 10;
// The number of buffers that are kept for the next request.
constexpr size_t idle_buffers_max = 4;
// A large answer that trickles in is read at this interval, in a few large pieces, instead of after
// each packet.
constexpr Duration trickle_interval = 1ms;
constexpr size_t large_answer = 64 << 10;

TimePoint steady_now() { return asio::steady_timer::clock_type::now(); }

struct Buffer {
  std::unique_ptr<char[]> data;
  size_t size = 0;

  // Enlarges the buffer and keeps its first `filled` bytes.
  void grow(size_t new_size, size_t filled) {
    auto larger = std::make_unique_for_overwrite<char[]>(new_size);
    if (filled > 0) std::memcpy(larger.get(), data.get(), filled);
    data = std::move(larger);
    size = new_size;
  }
};

struct ServerHash {
  size_t operator()(const Http1Server& server) const {
    return server.tls ? std::hash<std::string>()(server.name)
                      : std::hash<tcp::endpoint>()(server.address);
  }
};

class Client final : public Http1Client {
 public:
  Client(AnyExecutor executor, Duration idle_timeout)
      : executor_(std::move(executor)), idle_timeout_(idle_timeout) {}

  Task<Http1Outcome> perform(const Http1Request* request, Receiver* receiver, Duration timeout,
                             StopToken stop) override;

 private:
  using Connections = std::vector<std::shared_ptr<KeptConnection>>;

  std::shared_ptr<KeptConnection> make_connection(const Http1Request& request) const;
  std::shared_ptr<KeptConnection> take_idle(const Http1Server& server);
  std::shared_ptr<KeptConnection> take_usable(const Http1Server& server);
  void keep(const Http1Server& server, std::shared_ptr<KeptConnection> connection);
  void close_idle(const Http1Server& server);
  Buffer take_buffer();
  void give_back(Buffer buffer);

  const AnyExecutor executor_;
  const Duration idle_timeout_;
  const std::shared_ptr<RequestDeadlines> deadlines_ =
      std::make_shared<RequestDeadlines>(executor_);
  Mutex mutex_;
  std::unordered_map<Http1Server, Connections, ServerHash> idle_ GUARDED_BY(mutex_);
  TimePoint last_cleaning_ GUARDED_BY(mutex_) = steady_now();
  std::vector<Buffer> buffers_ GUARDED_BY(mutex_);
};

std::shared_ptr<KeptConnection> Client::make_connection(const Http1Request& request) const {
  if (request.server.tls)
    return std::make_shared<TlsConnection>(*request.exchange, *request.url, deadlines_);
  return std::make_shared<PlainConnection>(executor_, request.server.address, deadlines_);
}

std::shared_ptr<KeptConnection> Client::take_idle(const Http1Server& server) {
  const MutexLock lock(mutex_);
  const auto found = idle_.find(server);
  if (found == idle_.end() || found->second.empty()) return nullptr;
  auto connection = std::move(found->second.back());
  found->second.pop_back();
  return connection;
}

std::shared_ptr<KeptConnection> Client::take_usable(const Http1Server& server) {
  while (auto connection = take_idle(server)) {
    if (connection->is_usable(idle_timeout_)) return connection;
  }
  return nullptr;
}

void Client::keep(const Http1Server& server, std::shared_ptr<KeptConnection> connection) {
  const MutexLock lock(mutex_);
  const TimePoint time = connection->idle_since;
  auto& idle = idle_[server];
  if (idle.size() < idle_connections_max) idle.push_back(std::move(connection));
  if (time - last_cleaning_ < idle_timeout_) return;
  last_cleaning_ = time;
  // Close expired connections, and forget servers that have none left.
  for (auto of_peer = idle_.begin(); of_peer != idle_.end();) {
    std::erase_if(of_peer->second,
                  [&](const auto& each) { return time - each->idle_since > idle_timeout_; });
    of_peer = of_peer->second.empty() ? idle_.erase(of_peer) : std::next(of_peer);
  }
}

void Client::close_idle(const Http1Server& server) {
  const MutexLock lock(mutex_);
  idle_.erase(server);
}

Buffer Client::take_buffer() {
  const MutexLock lock(mutex_);
  Buffer buffer;
  if (buffers_.empty()) {
    buffer.grow(buffer_size_usual, 0);
  } else {
    buffer = std::move(buffers_.back());
    buffers_.pop_back();
  }
  return buffer;
}

void Client::give_back(Buffer buffer) {
  const MutexLock lock(mutex_);
  if (buffers_.size() < idle_buffers_max) buffers_.push_back(std::move(buffer));
}

// Sends the request and reads the answer.
Task<Result<>> talk(KeptConnection* connection, std::string_view head, std::string_view body,
                    Http1Answer* answer, Buffer* buffer, StopToken stop) {
  const Result<> written = co_await connection->write(head, body);
  // A server may refuse a body, and close the connection, before it has read all of it.
  const bool may_be_answered =
      written || (!body.empty() && written.error().kind() == ErrorKind::failed);
  if (!may_be_answered) co_return written;
  const auto read_now = [connection](char* data, size_t size) {
    return connection->read_now(data, size);
  };
  size_t filled = 0;  // The beginning of a line that isn't complete yet.
  size_t received = 0;
  TimePoint last_read = steady_now();
  while (true) {
    const size_t space = buffer->size - filled;
    const auto read = co_await connection->read(buffer->data.get() + filled, space);
    if (!written && received == 0 && read.value_or(0) == 0) co_return written;
    CO_TRY(const size_t got, read);
    if (got == 0) co_return received == 0 ? fail("EOF") : answer->end();
    received += got;
    std::string_view data(buffer->data.get(), filled + got);
    CO_TRY(answer->take(data));
    // More has probably arrived, which needn't go through the buffer.
    const size_t got_in_place = got < space ? 0 : answer->take_in_place(read_now);
    received += got_in_place;
    if (answer->is_done()) co_return Result<>();
    filled = data.size();
    if (filled > 0) std::memmove(buffer->data.get(), data.data(), filled);
    if (got == space && got_in_place == 0) {
      if (buffer->size < buffer_size_max) buffer->grow(buffer_size_max, filled);
      continue;
    }
    const TimePoint previous = std::exchange(last_read, steady_now());
    if (received + answer->bytes_announced() > large_answer &&
        last_read - previous < trickle_interval) {
      co_await connection->pause(trickle_interval, stop);
    }
  }
}

Task<Http1Outcome> Client::perform(const Http1Request* request, Receiver* receiver,
                                   Duration timeout, StopToken stop) {
  const TimePoint deadline = timeout > Duration::zero() ? steady_now() + timeout : TimePoint::max();
  auto connection = take_usable(request->server);
  while (true) {
    const bool is_new = connection == nullptr;
    if (is_new) connection = make_connection(*request);
    connection->begin(co_await asio::this_coro::executor, deadline);
    Http1Answer answer(*receiver);
    Result<> result;
    bool is_sent = false;
    {
      const std::stop_callback on_stop(
          stop, [&connection] { connection->interrupt(KeptConnection::Interruption::stop); });
      if (is_new)
        result = co_await connection->open(
            request->is_by_name ? connect_timeout_by_name : connect_timeout, stop);
      if (result) {
        is_sent = true;
        Buffer buffer = take_buffer();
        result =
            co_await talk(connection.get(), request->head, request->body, &answer, &buffer, stop);
        give_back(std::move(buffer));
      }
    }
    connection->end();
    if (result && answer.keeps_connection()) keep(request->server, std::move(connection));
    // The other idle connections may be just as dead, and each would cost another timeout.
    if (!result && result.error().kind() == ErrorKind::timeout && !answer.has_begun())
      close_idle(request->server);
    // The server may close an idle connection at the moment when the request is sent.
    const bool was_closed = !result && result.error().kind() == ErrorKind::failed;
    if (is_new || !was_closed || answer.has_begun())
      co_return Http1Outcome{std::move(result), is_sent};
    connection = nullptr;
  }
}

// Tells whether the exchange needs nothing that only libcurl can do.
bool is_simple(const Exchange& exchange) {
  // A caller that sets these headers wants its own framing of the body.
  const bool is_framed =
      exchange.headers.contains("Content-Length") || exchange.headers.contains("Transfer-Encoding");
  return !is_framed && !exchange.proxy && exchange.unix_socket.empty() && !exchange.throttle &&
         exchange.trace == nullptr;
}

std::string request_head(const Exchange& exchange, const Url& url) {
  std::string head;
  head.reserve(head_size_usual);
  head.append(exchange.method).append(" ").append(exchange.target).append(" HTTP/1.1\r\n");
  const auto add = [&head](std::string_view name, std::string_view value) {
    for (const std::string_view part :
         {name, std::string_view(": "), value, std::string_view("\r\n")})
      head += part;
  };
  if (!exchange.headers.contains("Host")) add("Host", url.host_field());
  for (const Header& field : exchange.headers) add(field.name, field.value);
  if (exchange.method == "POST") add("Content-Length", std::to_string(exchange.body.size()));
  head += "\r\n";
  return head;
}

}  // namespace

bool is_plain(const Exchange& exchange, const Url& url) {
  const bool is_known =
      exchange.method == "POST" || (exchange.method == "GET" && exchange.body.empty());
  return url.scheme == "http" && is_known && is_simple(exchange);
}

std::optional<Http1Request> http1_request(const Exchange& exchange, const Url& url,
                                          const KnownServers& servers) {
  Http1Request request;
  error_code error;
  const auto address =
      asio::ip::make_address(exchange.address.empty() ? url.host_name() : exchange.address, error);
  if (error) {
    const auto known = servers.find(url.host);
    if (!known) return std::nullopt;
    request.server.address = *known;
    request.is_by_name = true;
  } else {
    const std::string port = port_or_default(url);
    const char* const end = port.data() + port.size();
    uint16_t number = 0;
    const auto [stop, code] = std::from_chars(port.data(), end, number);
    if (stop != end || code != std::errc()) return std::nullopt;
    request.server.address = {address, number};
  }
  request.body = exchange.body;
  request.head = request_head(exchange, url);
  return request;
}

std::optional<Http1Request> https1_request(const Exchange& exchange, const Url& url) {
  if (url.scheme != "https" || exchange.method != "POST" || exchange.body.empty())
    return std::nullopt;
  if (!is_simple(exchange) || is_international(url.host)) return std::nullopt;
  return Http1Request{.server = {.name = url.host + ' ' + exchange.address, .tls = exchange.tls},
                      .exchange = &exchange,
                      .url = &url,
                      .head = request_head(exchange, url),
                      .body = exchange.body};
}

std::unique_ptr<Http1Client> Http1Client::create(AnyExecutor executor, Duration idle_timeout) {
  return std::make_unique<Client>(std::move(executor), idle_timeout);
}

}  // namespace alloy::net
