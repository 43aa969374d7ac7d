// A UDP client for one peer, for protocols that this program implements itself.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/error.h"
#include "base/task.h"

namespace alloy::net {

// All calls from the strand of the coroutine that connected; one at a time.
class UdpClient {
 public:
  // `address` is "host:port"; the name is looked up on `blocking`.
  static Task<Result<std::unique_ptr<UdpClient>>> connect(std::string address, uint16_t port_usual,
                                                          AnyExecutor blocking);
  ~UdpClient();
  UdpClient(const UdpClient&) = delete;
  UdpClient& operator=(const UdpClient&) = delete;

  // Errors may stem from an earlier datagram: "write udp 127.0.0.1:53: connection refused".
  Result<> send(std::string_view datagram);
  // Waits for the peer's next datagram. Fails with ErrorKind::timeout or stopped.
  Task<Result<std::string>> receive(SteadyTime deadline, StopToken stop);

 private:
  struct State;
  explicit UdpClient(std::shared_ptr<State> state);
  std::shared_ptr<State> state_;
};

}  // namespace alloy::net
