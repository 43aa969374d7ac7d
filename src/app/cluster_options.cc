#include "app/cluster_options.h"

#include <unistd.h>

#include "app/peer_discovery.h"
#include "base/text.h"

namespace alloy::app {
namespace {

std::string host_name() {
  char name[256] = {};
  return ::gethostname(name, sizeof name - 1) == 0 ? name : "localhost";
}

}  // namespace

Result<std::shared_ptr<const net::TlsPeerContext>> cluster_tls(const ClusterOptions& o) {
  if (!o.enable_tls) return nullptr;
  return net::TlsPeerContext::create({.ca_path = o.tls_ca_path,
                                      .cert_path = o.tls_cert_path,
                                      .key_path = o.tls_key_path,
                                      .server_name = o.tls_server_name});
}

ClusterServiceOptions cluster_options(const ClusterOptions& o, Executor& executor,
                                      std::shared_ptr<const net::TlsPeerContext> tls) {
  ClusterServiceOptions out{.is_enabled = o.enabled,
                            .node_name = o.node_name.empty() ? host_name() : o.node_name,
                            .cluster_name = o.name,
                            .rejoin_interval = o.rejoin_interval,
                            .join_peers_max = static_cast<size_t>(o.max_join_peers),
                            .minimum_size = static_cast<size_t>(o.wait_for_size),
                            .minimum_size_timeout = o.wait_timeout,
                            .advertise_address = o.advertise_address,
                            .advertise_interfaces = o.advertise_interfaces,
                            .tls = std::move(tls)};
  if (o.placement == "load") {
    out.load_profile = {.zone = o.node_zone, .weight = static_cast<uint32_t>(o.node_weight)};
    out.zone_label = o.zone_label;
  }
  if (!o.discover_peers.empty()) out.discover = peer_discovery(executor, o.discover_peers);
  if (!o.join_addresses.empty())
    for (const auto address : split(o.join_addresses, ','))
      out.join_addresses.emplace_back(address);
  return out;
}

}  // namespace alloy::app
