#include "net/http/client/transport/http2_client.h"

#include <algorithm>
#include <unordered_map>
#include <vector>

#include <boost/asio/post.hpp>
#include <fmt/format.h>

#include "net/http/client/transport/http2_client_session.h"
#include "net/http/client/transport/http2_exchange.h"
#include "net/http/client/transport/reach_server.h"
#include "net/socket/deadline.h"

namespace alloy::net {
namespace {

using SessionPointer = std::shared_ptr<Http2ClientSession>;

constexpr Duration session_timeout = 30s;  // Limits the time until the server's SETTINGS arrive.
// A request that the server refuses without processing it is retried this many times.
constexpr int refusals_max = 5;
// That a server has no HTTP/2 is remembered for this long after the last request.
constexpr Duration origin_lifetime = 1h;

// A request that waits for the connection that another one is opening.
struct Waiter {
  Event woken;
  std::optional<Error> error;
};

// A server together with one route to it.
struct Origin {
  std::vector<std::weak_ptr<Http2ClientSession>> sessions;  // Open sessions keep themselves alive.
  std::vector<std::shared_ptr<Waiter>> waiters;
  bool is_opening = false;
  bool needs_http1 = false;
  SteadyTime last_used;

  SessionPointer find_session() {
    std::erase_if(sessions, [](const auto& session) { return session.expired(); });
    for (const auto& each : sessions) {
      if (auto session = each.lock(); session && session->has_room()) return session;
    }
    return nullptr;
  }
};

// The server gets a moment to close, too. A reset would show up in its log.
Task<> hang_up(std::shared_ptr<SocketStream> stream, AnyExecutor strand) {
  stream->end_sending();
  Deadline deadline(std::move(strand), [&stream] { stream->close(); });
  deadline.set(100ms);
  char byte = 0;
  std::ignore = co_await stream->read_some(&byte, 1);
}

class SessionPool final : public Http2Client {
 public:
  SessionPool(AnyExecutor strand, KeepAliveOptions keep_alive)
      : strand_(std::move(strand)), keep_alive_(keep_alive) {}
  ~SessionPool() override;

  Task<Result<Done>> perform(std::shared_ptr<Exchange> exchange, const Url* url,
                             StopToken stop) override;

 private:
  std::shared_ptr<Origin> origin_of(const Exchange& exchange, const Url& url);
  // get_session() and open_session() return null if the server needs HTTP/1.
  Task<Result<SessionPointer>> get_session(std::shared_ptr<Origin> origin, const Exchange* exchange,
                                           const Url* url, SteadyTime deadline, StopToken stop);
  Task<Result<SessionPointer>> open_session(const Exchange* exchange, const Url* url,
                                            SteadyTime deadline, StopToken stop);

  const AnyExecutor strand_;
  const KeepAliveOptions keep_alive_;
  std::unordered_map<std::string, std::shared_ptr<Origin>> origins_;
  size_t clean_at_ = 64;  // When this many origins are stored, old ones are removed.
};

SessionPool::~SessionPool() {
  std::vector<std::weak_ptr<Http2ClientSession>> sessions;
  for (const auto& [key, origin] : origins_)
    sessions.insert(sessions.end(), origin->sessions.begin(), origin->sessions.end());
  if (sessions.empty()) return;
  boost::asio::post(strand_, [sessions = std::move(sessions)] {
    for (const auto& each : sessions) {
      if (const auto session = each.lock()) session->close("the client is closed");
    }
  });
}

std::shared_ptr<Origin> SessionPool::origin_of(const Exchange& exchange, const Url& url) {
  const SteadyTime now = real_clock().steady();
  if (origins_.size() >= clean_at_) {
    std::erase_if(origins_, [now](const auto& each) {
      const Origin& origin = *each.second;
      const auto is_gone = [](const auto& session) { return session.expired(); };
      return now - origin.last_used > origin_lifetime &&
             std::ranges::all_of(origin.sessions, is_gone);
    });
    clean_at_ = std::max(clean_at_, 2 * origins_.size());
  }
  // The options of the client and the URL decide on the proxy.
  auto& origin = origins_[fmt::format("{} {} {}", url.scheme, url.host, exchange.address)];
  if (!origin) origin = std::make_shared<Origin>();
  origin->last_used = now;
  return origin;
}

Task<Result<SessionPointer>> SessionPool::open_session(const Exchange* exchange, const Url* url,
                                                       SteadyTime deadline, StopToken stop) {
  const std::string protocols = std::string(Http2ClientSession::protocol) + "\x08http/1.1";
  CO_TRY(auto stream, co_await reach_server(exchange, url, protocols, deadline, stop));
  if (stream->is_secure() && stream->protocol() != "h2") {
    co_await hang_up(std::move(stream), strand_);
    co_return nullptr;
  }
  auto session = std::make_shared<Http2ClientSession>(std::move(stream), strand_, keep_alive_);
  session->start();
  const Wake wake = co_await session->await_greeting(deadline - real_clock().steady(), stop);
  if (wake == Wake::notified && session->is_open()) co_return session;
  session->close("http2: the server has not greeted: i/o timeout");
  co_return fail(session->end_reason(),
                 wake == Wake::elapsed ? ErrorKind::timeout : ErrorKind::failed);
}

// Requests that begin together wait for one connection, and share its failure.
Task<Result<SessionPointer>> SessionPool::get_session(std::shared_ptr<Origin> origin,
                                                      const Exchange* exchange, const Url* url,
                                                      SteadyTime deadline, StopToken stop) {
  while (!origin->needs_http1) {
    if (auto session = origin->find_session()) co_return session;
    const SteadyTime now = real_clock().steady();
    if (stop.stop_requested()) co_return fail("context canceled", ErrorKind::stopped);
    if (now >= deadline) co_return fail("context deadline exceeded", ErrorKind::timeout);
    const SteadyTime until = std::min(deadline, now + session_timeout);
    if (origin->is_opening) {
      const auto waiter = origin->waiters.emplace_back(std::make_shared<Waiter>());
      co_await waiter->woken.wait(stop, until - now);
      if (waiter->error) co_return std::unexpected(*waiter->error);
      continue;
    }
    origin->is_opening = true;
    auto opened = co_await open_session(exchange, url, until, stop);
    origin->is_opening = false;
    // If only this request timed out, a waiting request tries to open the connection instead.
    const bool is_given_up = stop.stop_requested() || real_clock().steady() >= deadline;
    for (const auto& waiter : std::exchange(origin->waiters, {})) {
      if (!opened && !is_given_up) waiter->error = opened.error();
      waiter->woken.notify();
    }
    if (!opened && is_given_up) continue;
    if (opened && *opened) origin->sessions.push_back(*opened);
    origin->needs_http1 = opened && !*opened;
    co_return opened;
  }
  co_return nullptr;
}

Task<Result<Http2Client::Done>> SessionPool::perform(std::shared_ptr<Exchange> exchange,
                                                     const Url* url, StopToken stop) {
  const SteadyTime deadline = exchange->timeout > Duration::zero()
                                  ? real_clock().steady() + exchange->timeout
                                  : SteadyTime::max();
  const std::shared_ptr<Origin> origin = origin_of(*exchange, *url);
  for (int refusals = 0;; ++refusals) {
    // Most requests find a connection, and need no further coroutine for that.
    SessionPointer session = origin->needs_http1 ? nullptr : origin->find_session();
    if (!session && !origin->needs_http1) {
      CO_TRY(session, co_await get_session(origin, exchange.get(), url, deadline, stop));
    }
    if (!session) co_return Done::needs_http1;
    Http2Outcome outcome =
        co_await exchange_over(std::move(session), exchange, url, deadline, stop);
    origin->needs_http1 |= outcome.needs_http1;
    if (outcome.needs_http1 || (outcome.is_unprocessed && refusals < refusals_max)) continue;
    CO_TRY(std::move(outcome.result));
    co_return Done::answered;
  }
}

}  // namespace

std::shared_ptr<Http2Client> Http2Client::create(AnyExecutor strand, KeepAliveOptions keep_alive) {
  return std::make_shared<SessionPool>(std::move(strand), keep_alive);
}

}  // namespace alloy::net
