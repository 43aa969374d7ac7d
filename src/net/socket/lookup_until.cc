#include "net/socket/lookup_until.h"

#include <algorithm>
#include <memory>
#include <optional>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/ip/address.hpp>

namespace alloy::net {
namespace {

using Addresses = Result<std::vector<std::string>>;

// Lives until both the resolver and whoever asked are done with it.
struct Lookup {
  Event done;
  std::optional<Addresses> found;
};

}  // namespace

Task<Addresses> lookup_host_until(AnyExecutor blocking, std::string host, AddressFamily family,
                                  SteadyTime deadline, StopToken stop) {
  boost::system::error_code error;
  boost::asio::ip::make_address(host, error);
  // An address needs no resolver, nor a thread for it.
  if (!error) co_return co_await lookup_host(std::move(blocking), std::move(host), family);
  const auto lookup = std::make_shared<Lookup>();
  boost::asio::co_spawn(blocking, lookup_host(blocking, host, family),
                        [lookup](const std::exception_ptr&, Addresses found) {
                          lookup->found = std::move(found);
                          lookup->done.notify();
                        });
  constexpr Duration longest = std::chrono::hours(1);  // No resolver takes that long.
  const Duration left =
      std::clamp<Duration>(deadline - real_clock().steady(), Duration::zero(), longest);
  const Wake wake = co_await lookup->done.wait(std::move(stop), left);
  if (wake == Wake::notified) co_return *std::move(lookup->found);
  co_return fail("lookup " + host + ": i/o timeout",
                 wake == Wake::stopped ? ErrorKind::stopped : ErrorKind::timeout);
}

}  // namespace alloy::net
