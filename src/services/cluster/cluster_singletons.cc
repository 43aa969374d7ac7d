// Finds the nodes that can't run the singletons, so that the ring doesn't give them to one of
// those.
#include <algorithm>

#include "services/cluster/cluster_service.h"

namespace alloy {
namespace {

// Each node answers the first call if it knows of the second, and the second if it has singletons.
// No component has such an id.
constexpr std::string_view knows_singletons_call = "singletons/known";
constexpr std::string_view has_singletons_call = "singletons";
constexpr Duration singleton_round_interval = 500ms;
// The node that runs the singletons is asked only this often, since all nodes ask it.
constexpr Duration runner_asking_interval = 30s;
constexpr Duration own_kind_timeout = 1s;

Result<> take_nothing(std::string_view) { return {}; }

}  // namespace

void ClusterService::offer_singletons() {
  const std::lock_guard lock(mutex_);
  if (!options_.is_enabled || singleton_offer_) return;
  singleton_offer_ = calls_.serve(std::string(has_singletons_call), take_nothing);
}

// The candidates are asked in the order of the ring, up to the first one that has singletons.
Task<> ClusterService::singleton_loop(StopToken stop) {
  const Subscription serving = calls_.serve(std::string(knows_singletons_call), take_nothing);
  std::string runner;
  SteadyTime next_request{};
  while (co_await clock_.sleep(singleton_round_interval, stop) == Wake::elapsed) {
    if (const std::lock_guard lock(mutex_); !singleton_offer_) continue;
    const std::vector<cluster::Peer> peers = others();
    const std::vector<std::string> candidates = view()->singleton_candidates();
    std::set<std::string, std::less<>> lacking;
    for (const std::string& name : candidates) {
      const auto peer = std::ranges::find(peers, name, &cluster::Peer::name);
      if (peer == peers.end() || (name == runner && clock_.steady() < next_request)) break;
      const Result<bool> has = co_await has_singletons(*peer, name != runner);
      if (stop.stop_requested()) co_return;
      if (has && *has) {
        runner = name;
        next_request = clock_.steady() + runner_asking_interval;
      }
      if (has ? *has : !without_singletons_.contains(name)) break;
      lacking.insert(name);
    }
    if (lacking == without_singletons_) continue;
    without_singletons_ = std::move(lacking);
    update_view();
    is_urgent_ = true;
    peers_changed_.notify();
  }
}

Task<Result<bool>> ClusterService::has_singletons(cluster::Peer peer, bool is_news) {
  CO_TRY(const bool knows,
         co_await calls_.offer(peer.address, std::string(knows_singletons_call), ""));
  if (knows) co_return co_await calls_.offer(peer.address, std::string(has_singletons_call), "");
  // Grafana Alloy doesn't know this notice. An older release does, and runs the singletons if it
  // has any, whatever this node decides.
  const cluster::ConfigurationNotice notice{options_.node_name, comparison_.own()};
  CO_TRY(const bool is_own_release,
         co_await transport_.say(peer.address, cluster::OwnKind::configuration,
                                 cluster::label_header(options_.cluster_name) + encode(notice),
                                 own_kind_timeout));
  if (is_own_release && is_news) {
    logger_.warn(
        "the singletons belong to a node of an older release, and don't run if it lacks them",
        {{"peer", peer.name}});
  }
  co_return is_own_release;
}

}  // namespace alloy
