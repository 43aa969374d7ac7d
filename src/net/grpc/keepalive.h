// Decides when a server closes a connection. This class knows neither sockets nor timers: it gets
// the time and returns what to do and when to ask again.
#pragma once

#include "base/clock.h"
#include "net/grpc/server.h"

namespace alloy::net::grpc {

// The lifetime of a connection on a server.
class Lifetime {
 public:
  enum class Step : uint8_t {
    none,
    drain,  // The client is asked to open another connection.
    close,  // The grace period is over, so the connection is closed.
  };

  // `spread` is a jitter from -1 to 1, so that connections that began together don't end together.
  Lifetime(const ServerKeepalive& options, SteadyTime now, double spread);

  // busy() is called when the first call begins, and idle() when the last one ends.
  void busy() { idle_since_ = SteadyTime::max(); }
  void idle(SteadyTime now) { idle_since_ = now; }
  Step look(SteadyTime now);
  SteadyTime next() const;

 private:
  SteadyTime idle_end() const;

  const Duration idle_max_;
  const Duration grace_;
  SteadyTime idle_since_;
  SteadyTime old_at_ = SteadyTime::max();
  SteadyTime close_at_ = SteadyTime::max();
  bool is_draining_ = false;
};

// Finds clients that ping more often than they may.
class PingPolicy {
 public:
  explicit PingPolicy(const ServerKeepalive& options)
      : interval_min_(options.min_time), permits_idle_(options.permit_without_stream) {}

  enum class Streams : uint8_t { none, some };
  // Tells whether the client has sent too many pings.
  bool is_abused_by_ping(SteadyTime now, Streams streams);
  // Resets the count of early pings, since a client may ping after the server has sent something.
  void forgive() { strikes_ = 0, pinged_ = SteadyTime::min(); }

 private:
  const Duration interval_min_;
  const bool permits_idle_;
  SteadyTime pinged_ = SteadyTime::min();
  int strikes_ = 0;
};

}  // namespace alloy::net::grpc
