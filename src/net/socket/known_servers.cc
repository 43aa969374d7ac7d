#include "net/socket/known_servers.h"

#include <algorithm>

#include "net/address.h"

namespace alloy::net {
namespace asio = boost::asio;

namespace {

constexpr Duration address_age_max = 1min;

}  // namespace

void KnownServers::learn(const std::string& host, std::string_view address) {
  const auto place = split_host_port(address, 0);
  if (!place || place->port == 0) return;
  boost::system::error_code error;
  const auto ip = asio::ip::make_address(place->host, error);
  if (error) return;
  const SteadyTime now = real_clock().steady();
  if (servers_.size() >= clean_at_) {
    std::erase_if(servers_, [now](const auto& each) { return each.second.forget_at <= now; });
    clean_at_ = std::max(clean_at_, 2 * servers_.size());
  }
  servers_[host] = {.address = {ip, place->port}, .forget_at = now + address_age_max};
}

std::optional<asio::ip::tcp::endpoint> KnownServers::find(const std::string& host) const {
  const auto found = servers_.find(host);
  if (found == servers_.end() || found->second.forget_at <= real_clock().steady())
    return std::nullopt;
  return found->second.address;
}

}  // namespace alloy::net
