#include "net/socket/kept_ports.h"

#include <algorithm>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <unistd.h>
#include <vector>

#include <boost/asio/ip/tcp.hpp>
#include <fmt/format.h>

#include "base/clock.h"
#include "base/mutex.h"

namespace alloy::net {
namespace {

struct KeptSocket {
  const KeptPorts* keeper = nullptr;
  BoundPort where;
  int descriptor = -1;
};

struct KeptSockets {
  Mutex mutex;
  std::vector<KeptSocket> all GUARDED_BY(mutex);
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

bool listens_at(int descriptor, const BoundPort& where) {
  const int protocol = socket_option(descriptor, SO_PROTOCOL);
  const bool is_tcp = protocol == IPPROTO_TCP && socket_option(descriptor, SO_ACCEPTCONN) != 0;
  if (!is_tcp && protocol != IPPROTO_UDP) return false;
  boost::asio::ip::tcp::endpoint own;
  auto size = static_cast<socklen_t>(own.capacity());
  if (::getsockname(descriptor, own.data(), &size) != 0) return false;
  return where == BoundPort{fmt::format("{} {}", is_tcp ? "tcp" : "udp", own.port()),
                            own.address().is_unspecified() ? "" : own.address().to_string()};
}

}  // namespace

KeptPorts::~KeptPorts() {
  KeptSockets& kept = kept_sockets();
  const MutexLock lock(kept.mutex);
  std::erase_if(kept.all, [this](const KeptSocket& each) {
    if (each.keeper == this) ::close(each.descriptor);
    return each.keeper == this;
  });
}

void KeptPorts::keep(const BoundPort& where) {
  std::error_code problem;
  for (std::filesystem::directory_iterator entry("/proc/self/fd", problem), end;
       !problem && entry != end; entry.increment(problem)) {
    const auto descriptor =
        static_cast<int>(std::strtol(entry->path().filename().c_str(), nullptr, 10));
    if (!listens_at(descriptor, where)) continue;
    const int copy = ::fcntl(descriptor, F_DUPFD_CLOEXEC, 0);
    KeptSockets& kept = kept_sockets();
    const MutexLock lock(kept.mutex);
    if (copy >= 0) kept.all.push_back({this, where, copy});
    return;
  }
}

Task<> KeptPorts::wait_until_taken(StopToken stop) const {
  const auto keeps_any = [this] {
    KeptSockets& kept = kept_sockets();
    const MutexLock lock(kept.mutex);
    return std::ranges::count(kept.all, this, &KeptSocket::keeper) > 0;
  };
  constexpr Duration pause = 5ms;
  for (Duration waited{}; waited < 5s && keeps_any(); waited += pause)
    if (co_await sleep_for(pause, stop) == Wake::stopped) break;
}

int KeptPorts::take(const BoundPort& wanted) {
  int found = -1;
  KeptSockets& kept = kept_sockets();
  const MutexLock lock(kept.mutex);
  std::erase_if(kept.all, [&](const KeptSocket& each) {
    if (each.where == wanted && found < 0) {
      found = each.descriptor;
      return true;
    }
    const bool is_in_the_way =
        each.where.port == wanted.port && (each.where.host.empty() || wanted.host.empty());
    if (is_in_the_way) ::close(each.descriptor);
    return is_in_the_way;
  });
  return found;
}

}  // namespace alloy::net
