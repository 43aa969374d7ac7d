#include "app/peer_list.h"

#include <map>

namespace alloy::app {
namespace {

// Estimates each node's share of the work from some thousand evenly spread keys.
std::map<std::string, double, std::less<>> shares_of(const ClusterView& view) {
  constexpr uint64_t keys = 4096;
  std::map<std::string, double, std::less<>> shares;
  for (uint64_t i = 0; i < keys; ++i)
    if (const std::string* owner = view.owner(i * (UINT64_MAX / keys)))
      shares[*owner] += 1.0 / keys;
  return shares;
}

}  // namespace

std::vector<Peer> describe_peers(const ClusterService& service) {
  std::vector<Peer> out;
  const auto shares = shares_of(*service.view());
  const auto others = service.nodes_with_other_configuration();
  for (const cluster::Peer& peer : service.peers())
    out.push_back({.name = peer.name,
                   .address = cluster::format_address(peer.address),
                   .is_self = peer.is_self,
                   .state = std::string(cluster::name_of(peer.role)),
                   .share = shares.contains(peer.name) ? shares.at(peer.name) : 0,
                   .has_other_configuration = others.contains(peer.name)});
  return out;
}

}  // namespace alloy::app
