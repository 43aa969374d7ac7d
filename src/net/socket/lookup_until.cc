#include "net/socket/lookup_until.h"

#include <algorithm>
#include <memory>
#include <optional>

#include <boost/asio/co_spawn.hpp>

#include "base/system/thread.h"
#include "net/address.h"

namespace alloy::net {
namespace {

using Addresses = Result<std::vector<std::string>>;

// Lives until both the resolver and whoever asked are done with it.
struct Lookup {
  Event done;
  std::optional<Addresses> found;
};

Task<Addresses> await_lookup(std::shared_ptr<Lookup> lookup, std::string host, SteadyTime deadline,
                             StopToken stop) {
  constexpr Duration longest = std::chrono::hours(1);  // No DNS lookup takes an hour.
  const Duration left =
      std::clamp<Duration>(deadline - real_clock().steady(), Duration::zero(), longest);
  const Wake wake = co_await lookup->done.wait(std::move(stop), left);
  if (wake == Wake::notified) co_return *std::move(lookup->found);
  co_return fail("lookup " + host + ": i/o timeout",
                 wake == Wake::stopped ? ErrorKind::stopped : ErrorKind::timeout);
}

}  // namespace

Task<Addresses> lookup_host_until(AnyExecutor blocking, std::string host, AddressFamily family,
                                  SteadyTime deadline, StopToken stop) {
  // An address needs no resolver, nor a thread for it.
  if (is_ip_address(host))
    co_return co_await lookup_host(std::move(blocking), std::move(host), family);
  const auto lookup = std::make_shared<Lookup>();
  boost::asio::co_spawn(blocking, lookup_host(blocking, host, family),
                        [lookup](const std::exception_ptr&, Addresses found) {
                          lookup->found = std::move(found);
                          lookup->done.notify();
                        });
  co_return co_await await_lookup(lookup, std::move(host), deadline, std::move(stop));
}

Task<Addresses> lookup_host_until(std::string host, SteadyTime deadline, StopToken stop) {
  if (is_ip_address(host)) co_return lookup_host_now(host, AddressFamily::any);
  const auto lookup = std::make_shared<Lookup>();
  auto resolver = start_thread([lookup, host] {
    lookup->found = lookup_host_now(host, AddressFamily::any);
    lookup->done.notify();
  });
  if (!resolver) co_return std::unexpected(std::move(resolver).error());
  // Nothing can stop the resolver, and its thread touches only what it owns.
  resolver->detach();
  co_return co_await await_lookup(lookup, std::move(host), deadline, std::move(stop));
}

}  // namespace alloy::net
