// Takes datagrams on a port.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/error.h"
#include "base/task.h"

namespace alloy::net {

class UdpSocket {
 public:
  // Binds a socket. `buffer_bytes` is the receive buffer to ask for; the kernel may grant less.
  static Result<std::unique_ptr<UdpSocket>> open(AnyExecutor executor, const std::string& address,
                                                 int buffer_bytes);
  ~UdpSocket();
  UdpSocket(const UdpSocket&) = delete;
  UdpSocket& operator=(const UdpSocket&) = delete;

  // "127.0.0.1:41234": where it really listens.
  std::string address() const;

  struct Datagram {
    size_t size = 0;
    std::string sender;  // The IP address, without the port.
    uint16_t sender_port = 0;
  };
  // Waits for the next datagram, and cuts it to `size`. After a stop, it returns those already
  // there, then ErrorKind::stopped. One call at a time, from a coroutine on a strand.
  Task<Result<Datagram>> receive(char* data, size_t size, StopToken stop);
  // Returns a datagram that has already arrived, without waiting. Its size is 0 and it has no
  // sender if there is none.
  Datagram receive_now(char* data, size_t size);
  // Returns how many datagrams the kernel has dropped since the last call, mostly for lack of room.
  uint32_t take_dropped();
  // Sends a datagram to the sender of the last one, if the kernel accepts it at once.
  void answer(std::string_view datagram);

 private:
  struct State;
  explicit UdpSocket(std::shared_ptr<State> state);
  Result<Datagram> receive_rest(char* data, size_t size);
  std::shared_ptr<State> state_;
};

}  // namespace alloy::net
