#include "net/socket/kept_ports.h"

#include <algorithm>
#include <fcntl.h>
#include <map>
#include <optional>
#include <unistd.h>
#include <vector>

#include <boost/asio/ip/tcp.hpp>
#include <fmt/format.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/mutex.h"
#include "base/text.h"
#include "net/socket/kept_connections.h"
#include "net/socket/listen.h"
#include "net/socket/served_ports.h"
#include "text/number_text.h"

namespace alloy::net {
namespace {

struct KeptSocket {
  const KeptPorts* keeper = nullptr;
  BoundPort where;
  int descriptor = -1;
  int original = -1;  // The old server's descriptor; the socket isn't given out until it closes.
  // If set, it is used instead of the descriptors.
  std::optional<PassedConnection> connection = {};
  bool is_passed_over = false;  // A new socket has this port, with another protocol or address.

  void close() const {
    if (!connection) ::close(descriptor);
  }
};

struct KeptSockets {
  Mutex mutex;
  std::vector<KeptSocket> all GUARDED_BY(mutex);
  // The ports by the descriptors that were given to servers, which may have closed them since.
  std::map<int, BoundPort> given GUARDED_BY(mutex);
};

KeptSockets& kept_sockets() {
  static KeptSockets of_process;
  return of_process;
}

int socket_option(int descriptor, int name) {
  int value = 0;
  socklen_t size = sizeof value;
  return ::getsockopt(descriptor, SOL_SOCKET, name, &value, &size) == 0 ? value : 0;
}

// Returns a new descriptor of the socket, or -1 if its server has closed it.
int duplicate_if_open(int descriptor, const BoundPort& where) {
  if (listening_port_of(descriptor) != where) return -1;
  return ::fcntl(descriptor, F_DUPFD_CLOEXEC, 0);
}

bool is_still_served(const KeptSocket& kept) {
  return listening_port_of(kept.original) == kept.where;
}

const KeptPorts* find_keeper(const std::vector<KeptSocket>& all, const BoundPort& where) {
  for (const KeptSocket& each : all)
    if (each.where == where && each.original < 0 && !each.connection) return each.keeper;
  return nullptr;
}

}  // namespace

std::optional<BoundPort> listening_port_of(int descriptor) {
  const int protocol = socket_option(descriptor, SO_PROTOCOL);
  const bool is_tcp = protocol == IPPROTO_TCP && socket_option(descriptor, SO_ACCEPTCONN) != 0;
  if (!is_tcp && protocol != IPPROTO_UDP) return std::nullopt;
  boost::asio::ip::tcp::endpoint own;
  auto size = static_cast<socklen_t>(own.capacity());
  if (::getsockname(descriptor, own.data(), &size) != 0) return std::nullopt;
  return BoundPort{fmt::format("{} {}", is_tcp ? "tcp" : "udp", own.port()),
                   own.address().is_unspecified() ? "" : own.address().to_string()};
}

bool is_changing_hands(const BoundPort& where) {
  KeptSockets& kept = kept_sockets();
  const MutexLock lock(kept.mutex);
  return find_keeper(kept.all, where) != nullptr;
}

void keep_connection(const BoundPort& where, PassedConnection connection) {
  KeptSockets& kept = kept_sockets();
  const MutexLock lock(kept.mutex);
  if (const KeptPorts* const keeper = find_keeper(kept.all, where))
    kept.all.push_back({.keeper = keeper, .where = where, .connection = std::move(connection)});
}

std::vector<PassedConnection> take_connections(int listener) {
  const std::optional<BoundPort> where = listening_port_of(listener);
  std::vector<PassedConnection> connections;
  KeptSockets& kept = kept_sockets();
  const MutexLock lock(kept.mutex);
  std::erase_if(kept.all, [&](const KeptSocket& each) {
    const bool is_taken = each.connection && each.where == where;
    if (is_taken) connections.push_back(*each.connection);
    return is_taken;
  });
  return connections;
}

bool is_kept_for_successor(int socket) {
  const std::optional<BoundPort> where = listening_port_of(socket);
  KeptSockets& kept = kept_sockets();
  const MutexLock lock(kept.mutex);
  return where && std::ranges::count(kept.all, *where, &KeptSocket::where) > 0;
}

std::string port_number_of(const BoundPort& where) {
  return where.port.substr(where.port.find(' ') + 1);
}

std::vector<BoundPort> served_ports() {
  std::vector<BoundPort> ports;
  KeptSockets& kept = kept_sockets();
  const MutexLock lock(kept.mutex);
  for (const auto& [descriptor, where] : kept.given)
    if (listening_port_of(descriptor) == where) ports.push_back(where);
  return ports;
}

size_t count_listeners(std::string_view port) {
  const std::string_view protocol = port.substr(0, port.find(' '));
  const auto number = parse_integer(port.substr(protocol.size() + 1));
  if (!number) return 0;
  // A line of the table has the local address and port, the peer's, and the state.
  const std::string own_port = fmt::format(":{:04X} 0", *number);
  const std::string_view without_peer = protocol == "tcp" ? ":0000 0A " : ":0000 07 ";
  size_t count = 0;
  for (const std::string_view family : {"", "6"}) {
    const std::string table =
        read_file(fmt::format("/proc/net/{}{}", protocol, family)).value_or("");
    for (const std::string_view line : split(table, '\n'))
      count += line.contains(own_port) && line.contains(without_peer) ? 1 : 0;
  }
  return count;
}

KeptPorts::~KeptPorts() {
  KeptSockets& kept = kept_sockets();
  const MutexLock lock(kept.mutex);
  std::erase_if(kept.all, [this](const KeptSocket& each) {
    if (each.keeper == this) each.close();
    return each.keeper == this;
  });
}

void KeptPorts::note_given(int descriptor, BoundPort where) {
  KeptSockets& kept = kept_sockets();
  const MutexLock lock(kept.mutex);
  kept.given[descriptor] = std::move(where);
}

void KeptPorts::keep(const BoundPort& where) {
  KeptSockets& kept = kept_sockets();
  const MutexLock lock(kept.mutex);
  for (const auto& [descriptor, its_port] : kept.given) {
    const int copy = its_port == where ? duplicate_if_open(descriptor, where) : -1;
    if (copy < 0) continue;
    kept.all.push_back({this, where, copy});
    return;
  }
}

Task<> KeptPorts::keep_closed_by(Task<> closing) {
  KeptSockets& kept = kept_sockets();
  {
    const MutexLock lock(kept.mutex);
    std::erase_if(kept.given,
                  [](const auto& each) { return listening_port_of(each.first) != each.second; });
    for (const auto& [descriptor, where] : kept.given)
      if (const int copy = duplicate_if_open(descriptor, where); copy >= 0)
        kept.all.push_back({this, where, copy, descriptor});
  }
  co_await std::move(closing);
  const MutexLock lock(kept.mutex);
  std::erase_if(kept.all, [this](const KeptSocket& each) {
    const bool is_needless = each.keeper == this && is_still_served(each);
    if (is_needless) each.close();
    return is_needless;
  });
}

Task<> KeptPorts::wait_until_taken(StopToken stop) const {
  // A socket that the new servers didn't take is closed early, since data sent to it would be lost.
  const auto keeps_any_after = [this](Duration waited) {
    KeptSockets& kept = kept_sockets();
    const MutexLock lock(kept.mutex);
    std::erase_if(kept.all, [&](const KeptSocket& each) {
      const bool is_needless = each.keeper == this && each.is_passed_over && waited >= 100ms;
      if (is_needless) each.close();
      return is_needless;
    });
    return std::ranges::count(kept.all, this, &KeptSocket::keeper) > 0;
  };
  constexpr Duration pause = 5ms;
  for (Duration waited{}; waited < 5s && keeps_any_after(waited); waited += pause)
    if (co_await sleep_for(pause, stop) == Wake::stopped) break;
}

int KeptPorts::take(const BoundPort& wanted) {
  int found = -1;
  KeptSockets& kept = kept_sockets();
  const MutexLock lock(kept.mutex);
  std::erase_if(kept.all, [&](const KeptSocket& each) {
    if (each.where.port != wanted.port || is_still_served(each)) return false;
    if (each.where == wanted && each.connection) return false;
    if (each.where == wanted && found < 0) {
      found = each.descriptor;
      return true;
    }
    const bool is_in_the_way = each.where.host.empty() || wanted.host.empty();
    if (is_in_the_way) each.close();
    return is_in_the_way;
  });
  for (KeptSocket& each : kept.all) {
    if (found < 0 && port_number_of(each.where) == port_number_of(wanted))
      each.is_passed_over = true;
    if (each.where == wanted) each.is_passed_over = false;
  }
  return found;
}

}  // namespace alloy::net
