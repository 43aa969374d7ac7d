#include "net/socket/known_servers.h"

#include <algorithm>
#include <charconv>

namespace alloy::net {
namespace asio = boost::asio;

namespace {

constexpr Duration address_age_max = 1min;

}  // namespace

void KnownServers::learn(const std::string& host, std::string_view address) {
  const size_t colon = address.rfind(':');
  if (colon == std::string_view::npos) return;
  std::string_view name = address.substr(0, colon);
  if (name.starts_with('[') && name.ends_with(']')) name = name.substr(1, name.size() - 2);
  boost::system::error_code error;
  const auto ip = asio::ip::make_address(name, error);
  uint16_t port = 0;
  const char* const end = address.data() + address.size();
  if (error || std::from_chars(address.data() + colon + 1, end, port).ptr != end || port == 0)
    return;
  const SteadyTime now = real_clock().steady();
  if (servers_.size() >= clean_at_) {
    std::erase_if(servers_, [now](const auto& each) { return each.second.forget_at <= now; });
    clean_at_ = std::max(clean_at_, 2 * servers_.size());
  }
  servers_[host] = {.address = {ip, port}, .forget_at = now + address_age_max};
}

std::optional<asio::ip::tcp::endpoint> KnownServers::find(const std::string& host) const {
  const auto found = servers_.find(host);
  if (found == servers_.end() || found->second.forget_at <= real_clock().steady())
    return std::nullopt;
  return found->second.address;
}

}  // namespace alloy::net
