#include "net/http/client/transport/kept_connection.h"

#include <algorithm>

#include <boost/asio/post.hpp>

namespace alloy::net {
namespace asio = boost::asio;
using boost::system::error_code;

void RequestDeadlines::add(TimePoint deadline, KeptConnection* connection) {
  const MutexLock lock(mutex_);
  if (deadline < timer_expiry_) start_timer(deadline);
  entries_.emplace(deadline, connection);
}

void RequestDeadlines::remove(TimePoint deadline, KeptConnection* connection) {
  const MutexLock lock(mutex_);
  entries_.erase({deadline, connection});
}

void RequestDeadlines::start_timer(TimePoint expiry) {
  timer_expiry_ = expiry;
  timer_.expires_at(expiry);
  timer_.async_wait([weak = weak_from_this()](const error_code& error) {
    if (const auto self = weak.lock(); self && !error) self->expire_due();
  });
}

void RequestDeadlines::expire_due() {
  const MutexLock lock(mutex_);
  timer_expiry_ = TimePoint::max();
  const TimePoint now = TimePoint::clock::now();
  // The requests can't end during this loop, because ending takes the same lock.
  for (; !entries_.empty() && entries_.begin()->first <= now; entries_.erase(entries_.begin()))
    entries_.begin()->second->interrupt(KeptConnection::Interruption::deadline);
  if (!entries_.empty()) start_timer(entries_.begin()->first);
}

void KeptConnection::begin(AnyExecutor strand, TimePoint deadline) {
  strand_ = std::move(strand);
  set_deadline(deadline);
}

void KeptConnection::end() {
  set_deadline(TimePoint::max());
  ++number_;
  strand_ = {};
  idle_since = TimePoint::clock::now();
}

void KeptConnection::set_deadline(TimePoint deadline) {
  if (deadline_ != TimePoint::max()) deadlines_->remove(deadline_, this);
  deadline_ = deadline;
  if (deadline_ != TimePoint::max()) deadlines_->add(deadline_, this);
}

void KeptConnection::interrupt(Interruption why) {
  asio::post(strand_, [weak = weak_from_this(), number = number_.load(), why] {
    if (const auto self = weak.lock(); self && self->number_ == number) self->take(why);
  });
}

void KeptConnection::take(Interruption why) {
  // The time for connecting may have run out just before the connection was made.
  if (why == Interruption::deadline && TimePoint::clock::now() < deadline_) return;
  (why == Interruption::stop ? is_stopped_ : is_expired_) = true;
  cancel();
}

Result<> KeptConnection::check() const {
  if (is_stopped_) return fail("context canceled", ErrorKind::stopped);
  if (is_expired_) return fail("context deadline exceeded", ErrorKind::timeout);
  return {};
}

bool KeptConnection::is_usable(Duration idle_max) {
  return check() && TimePoint::clock::now() - idle_since <= idle_max && is_open_and_silent();
}

void KeptConnection::remove_sent(size_t sent, std::string_view& head, std::string_view& body) {
  const size_t of_head = std::min(sent, head.size());
  head.remove_prefix(of_head);
  body.remove_prefix(sent - of_head);
}

}  // namespace alloy::net
