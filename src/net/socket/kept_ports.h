// Lets a port change hands as an open socket. While it has no server, the system keeps its
// datagrams and new connections, and no other process can take it.
#pragma once

#include <string>

#include "base/task.h"

namespace alloy::net {

struct BoundPort {
  std::string port;  // The protocol and port, such as "tcp 4317".
  std::string host;  // Empty means all addresses.
  bool operator==(const BoundPort&) const = default;
};

// Ports belong to the process, so a server on any executor finds those that any object keeps.
class KeptPorts {
 public:
  KeptPorts() = default;
  ~KeptPorts();
  KeptPorts(const KeptPorts&) = delete;
  KeptPorts& operator=(const KeptPorts&) = delete;

  // Keeps this process's listening socket at `where` open after its server has closed it.
  void keep(const BoundPort& where);
  // Keeps all listening sockets that are closed by the end of this task.
  Task<> keep_closed_by(Task<> closing);
  // Waits a few seconds for components to take the kept ports, as some only listen once they run.
  Task<> wait_until_taken(StopToken stop) const;

  // Returns the kept descriptor for this address, or -1. Closes kept sockets that conflict.
  static int take(const BoundPort& wanted);
  // Every socket that is bound for a server is noted here.
  static void note_given(int descriptor, BoundPort where);
};

}  // namespace alloy::net
