#include "base/linux/socket_seal.h"

#include <linux/filter.h>
#include <sys/socket.h>

namespace alloy {

// A classic filter needs no privilege, and the result 0 drops the packet (socket(7)).
bool seal_socket(int socket) {
  sock_filter drop{.code = BPF_RET | BPF_K, .jt = 0, .jf = 0, .k = 0};
  const sock_fprog program{.len = 1, .filter = &drop};
  return ::setsockopt(socket, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) == 0;
}

void unseal_socket(int socket) {
  const int unused = 0;
  ::setsockopt(socket, SOL_SOCKET, SO_DETACH_FILTER, &unused, sizeof unused);
}

}  // namespace alloy
