// A connection of the HTTP/1 client, which is kept for one request after the other.
#pragma once

#include <atomic>
#include <memory>
#include <set>
#include <string_view>

#include <boost/asio/steady_timer.hpp>

#include "base/mutex.h"
#include "base/task.h"

namespace alloy::net {

class KeptConnection;

// Tracks the deadlines of all requests of a client with one timer. When a request ends, the timer
// keeps running and rechecks on expiry, so requests neither set it nor wake a thread. The class is
// thread-safe.
class RequestDeadlines : public std::enable_shared_from_this<RequestDeadlines> {
 public:
  using TimePoint = boost::asio::steady_timer::time_point;

  explicit RequestDeadlines(const AnyExecutor& executor) : timer_(executor) {}

  // Interrupts the connection's request at this time, unless the entry is removed before.
  void add(TimePoint deadline, KeptConnection* connection);
  void remove(TimePoint deadline, KeptConnection* connection);

 private:
  void start_timer(TimePoint expiry) REQUIRES(mutex_);
  void expire_due();

  Mutex mutex_;
  std::set<std::pair<TimePoint, KeptConnection*>> entries_ GUARDED_BY(mutex_);
  boost::asio::steady_timer timer_ GUARDED_BY(mutex_);
  // TimePoint::max() while the timer isn't running.
  TimePoint timer_expiry_ GUARDED_BY(mutex_) = TimePoint::max();
};

// Everything between begin() and end() happens on the strand of that request.
class KeptConnection : public std::enable_shared_from_this<KeptConnection> {
 public:
  using TimePoint = RequestDeadlines::TimePoint;

  explicit KeptConnection(std::shared_ptr<RequestDeadlines> deadlines)
      : deadlines_(std::move(deadlines)) {}
  virtual ~KeptConnection() { set_deadline(TimePoint::max()); }
  KeptConnection(const KeptConnection&) = delete;
  KeptConnection& operator=(const KeptConnection&) = delete;

  // Begins a request. Until end(), operations fail at the deadline or after interrupt().
  void begin(AnyExecutor strand, TimePoint deadline);
  void end();
  enum class Interruption : unsigned char { stop, deadline };
  // May be called from any thread, but only between begin() and end().
  void interrupt(Interruption why);

  virtual Task<Result<>> open(std::chrono::seconds timeout, StopToken stop) = 0;
  virtual Task<Result<>> write(std::string_view head, std::string_view body) = 0;
  // Returns 0 if the server has closed the connection.
  virtual Task<Result<size_t>> read(char* data, size_t size) = 0;
  // Reads what has arrived, without waiting. An end or an error is left for the next read().
  virtual size_t read_now(char* data, size_t size) = 0;

  // Sleeps for `duration`, and then until data arrives. Packets wake no thread during the sleep.
  virtual Task<> pause(Duration duration, StopToken stop) = 0;

  // Tells whether an idle connection is still open, and silent as it should be.
  bool is_usable(Duration idle_max);
  TimePoint idle_since;

 protected:
  TimePoint deadline() const { return deadline_; }
  void set_deadline(TimePoint deadline);
  bool is_expired() const { return is_expired_; }
  // Returns an error if the connection has been interrupted.
  Result<> check() const;
  static void remove_sent(size_t sent, std::string_view& head, std::string_view& body);

 private:
  virtual bool is_open_and_silent() = 0;
  // Interrupts the I/O wait in progress, which then fails.
  virtual void cancel() = 0;
  void take(Interruption why);

  const std::shared_ptr<RequestDeadlines> deadlines_;
  AnyExecutor strand_;
  TimePoint deadline_ = TimePoint::max();
  // Counts the requests. It is atomic, as a late interruption reads it on an old request's strand.
  std::atomic<uint64_t> number_ = 0;
  bool is_expired_ = false;
  bool is_stopped_ = false;
};

}  // namespace alloy::net
