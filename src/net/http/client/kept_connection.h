// A connection of the HTTP/1 client, which is kept for one request after the other.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string_view>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include "base/task.h"

namespace alloy::net {

class KeptConnection;

// The deadlines of all requests of a client, with one timer. The timer keeps running for a request
// that has ended, and looks again when it expires. So requests neither set it nor wake a thread.
class RequestDeadlines : public std::enable_shared_from_this<RequestDeadlines> {
 public:
  using TimePoint = boost::asio::steady_timer::time_point;
  using Entry = std::multimap<TimePoint, KeptConnection*>::iterator;

  explicit RequestDeadlines(const AnyExecutor& strand) : timer_(strand) {}

  // Has the connection expire at this time, unless the entry is removed before.
  Entry add(TimePoint deadline, KeptConnection* connection);
  void remove(Entry entry) { entries_.erase(entry); }

 private:
  void start_timer(TimePoint expiry);
  void expire_due();

  std::multimap<TimePoint, KeptConnection*> entries_;
  boost::asio::steady_timer timer_;
  TimePoint timer_expiry_ = TimePoint::max();  // The maximum if the timer isn't running.
};

// Everything happens on the client's strand. Stop callbacks may outlive the connection.
class KeptConnection : public std::enable_shared_from_this<KeptConnection> {
 public:
  using TimePoint = RequestDeadlines::TimePoint;
  using Endpoint = boost::asio::ip::tcp::endpoint;

  KeptConnection(const AnyExecutor& strand, Endpoint peer,
                 std::shared_ptr<RequestDeadlines> deadlines)
      : strand_(strand),
        peer_(std::move(peer)),
        socket_(strand),
        deadlines_(std::move(deadlines)) {}
  ~KeptConnection() { set_deadline(TimePoint::max()); }
  KeptConnection(const KeptConnection&) = delete;
  KeptConnection& operator=(const KeptConnection&) = delete;

  const Endpoint& peer() const { return peer_; }
  // Until end(), everything fails at the deadline and when `stop` asks for it.
  void begin(TimePoint deadline) { set_deadline(deadline); }
  void end();
  // Makes a function for the stop callback of the present request.
  auto stopper() {
    return [weak = weak_from_this(), strand = strand_, number = number_] {
      boost::asio::post(strand, [weak, number] {
        const auto self = weak.lock();
        if (!self || self->number_ != number) return;  // That request has ended.
        self->is_stopped_ = true;
        self->cancel();
      });
    };
  }

  Task<Result<>> open(std::chrono::seconds timeout);
  Task<Result<>> write(std::string_view head, std::string_view body);
  // Returns 0 if the server has closed the connection.
  Task<Result<size_t>> read(char* data, size_t size);
  // Reads what has arrived, without waiting. An end or an error is left for the next read().
  size_t read_now(char* data, size_t size);

  // Lets data collect for a while, and until there is some. Its packets wake no thread meanwhile.
  Task<> pause(Duration duration, StopToken stop);

  // Tells whether an idle connection is still open, and silent as it should be.
  bool is_usable(Duration idle_max);
  TimePoint idle_since;

 private:
  friend class RequestDeadlines;
  using ErrorCode = boost::system::error_code;

  Result<> open_socket();
  // Takes a socket over, which is closed if that fails.
  Result<> adopt(int native);
  void set_deadline(TimePoint deadline);
  void expire();
  void cancel();
  Result<> check() const;
  std::unexpected<Error> problem(std::string_view operation, const ErrorCode& error) const;

  const AnyExecutor strand_;
  const Endpoint peer_;
  boost::asio::ip::tcp::socket socket_;
  const std::shared_ptr<RequestDeadlines> deadlines_;
  std::optional<RequestDeadlines::Entry> deadline_;
  uint64_t number_ = 0;
  int read_errno_ = 0;  // The error that read_now() has met. The system reports it only once.
  bool is_expired_ = false;
  bool is_stopped_ = false;
};

}  // namespace alloy::net
