#include "base/linux/socket_seal.h"

#include <array>
#include <cstdint>
#include <linux/filter.h>
#include <linux/sock_diag.h>
#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

namespace alloy {
namespace {

bool has_dropped_packets(int socket) {
  std::array<uint32_t, SK_MEMINFO_VARS> counts{};
  socklen_t size = sizeof counts;
  return ::getsockopt(socket, SOL_SOCKET, SO_MEMINFO, counts.data(), &size) == 0 &&
         counts[SK_MEMINFO_DROPS] > 0;
}

// Tells whether the socket has no unsent bytes. Returns false if it is not a connection.
bool has_sent_everything(int socket) {
  int unsent_bytes = 0;
  return ::ioctl(socket, SIOCOUTQNSD, &unsent_bytes) == 0 && unsent_bytes == 0;
}

}  // namespace

// A classic filter needs no privilege, and the result 0 drops the packet (socket(7)).
bool seal_socket(int socket) {
  sock_filter drop{.code = BPF_RET | BPF_K, .jt = 0, .jf = 0, .k = 0};
  const sock_fprog program{.len = 1, .filter = &drop};
  return ::setsockopt(socket, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) == 0;
}

void unseal_socket(int socket) {
  const int unused = 0;
  const bool was_sealed =
      ::setsockopt(socket, SOL_SOCKET, SO_DETACH_FILTER, &unused, sizeof unused) == 0;
  if (!was_sealed || !has_dropped_packets(socket) || !has_sent_everything(socket)) return;
  // Without a reset, the peer would go on writing into its own buffer until it repeats the dropped
  // packet, which takes at least 200 ms.
  const linger reset{.l_onoff = 1, .l_linger = 0};
  ::setsockopt(socket, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
}

}  // namespace alloy
