// Finds the number of requests that an endpoint gets at a time.
//
// The rate is the number of requests under way divided by the time of an answer. While a backlog
// waits, twice and half the number are tried in turn, and the larger one stays only if it is
// clearly faster. A failure halves the number, and so does a lack of work.
#pragma once

#include <cstdint>
#include <optional>

#include "base/clock.h"
#include "components/shared/outgoing/transport.h"

namespace alloy::outgoing {

// The class is not thread-safe and does no I/O.
class Concurrency {
 public:
  // Above the usual limit, the requests in flight total at most about this many bytes.
  static constexpr size_t bytes_max = size_t{8} << 20;

  // The situation in which an attempt begins.
  struct Attempt {
    SteadyTime begun_at;
    size_t under_way = 1;  // Requests in flight, including this one.
    size_t bytes = 0;
    uint64_t period = 0;
  };

  void set_range(ConcurrencyRange range);
  size_t limit() const { return limit_; }
  // Returns the recent average response time, or nothing before the first delivery.
  std::optional<Duration> answer_time() const { return answer_time_; }

  Attempt begin(SteadyTime now, size_t under_way, size_t bytes) const {
    return {now, under_way, bytes, period_};
  }
  // `waiting` is the number of requests that haven't begun.
  void delivered(const Attempt& attempt, SteadyTime now, uint64_t waiting);
  // Notes a temporary failure of the endpoint. The Schedule handles rate limits.
  void failed(const Attempt& attempt);

 private:
  // The sums over some deliveries with the same limit.
  struct Round {
    SteadyTime begun_at;
    size_t answers = 0;
    size_t under_way = 0;
    size_t bytes = 0;
    Duration time = 0s;

    double rate() const;
    Duration answer_time() const { return time / static_cast<int64_t>(answers); }
  };
  // While a new limit is tried, this keeps the previous one and its rate for the comparison.
  struct Trial {
    size_t limit = 0;
    double rate = 0;
  };

  void end_round(const Round& round, SteadyTime now, uint64_t waiting);
  void judge(const Round& round);
  void try_next(const Round& round);
  void rest();
  void change_to(size_t limit);

  std::optional<ConcurrencyRange> range_;
  size_t limit_ = 1;
  uint64_t period_ = 0;  // Counts changes of the limit, so that older attempts are ignored.
  size_t warm_up_ = 0;   // This many answers are ignored, as they may include connection setup.
  Round round_;
  std::optional<Trial> trial_;
  bool tries_more_ = true;  // Whether to try a higher limit next.
  int rest_ = 0;            // Rounds until another concurrency limit is tried.
  int last_rest_ = 0;
  std::optional<Duration> answer_time_;
};

}  // namespace alloy::outgoing
