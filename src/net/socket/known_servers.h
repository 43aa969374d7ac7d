// Where the hosts in URLs were reached lately, so that not every request has to look their names
// up.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include <boost/asio/ip/tcp.hpp>

#include "base/clock.h"

namespace alloy::net {

// Hosts are identified as URLs name them, with their port if it has one.
class KnownServers {
 public:
  // `address` is like "127.0.0.1:80" or "[::1]:80". Others are ignored.
  void learn(const std::string& host, std::string_view address);
  void forget(const std::string& host) { servers_.erase(host); }
  // Returns a host's address, or nothing if it is unknown or may be out of date.
  std::optional<boost::asio::ip::tcp::endpoint> find(const std::string& host) const;

 private:
  struct Server {
    boost::asio::ip::tcp::endpoint address;
    SteadyTime forget_at;
  };

  std::map<std::string, Server> servers_;
  size_t clean_at_ = 64;  // When this many servers are stored, old ones are removed.
};

}  // namespace alloy::net
