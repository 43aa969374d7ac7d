// The cluster as a service of the program: finds the other nodes, keeps our node going, and tells
// components when their share of the work may have changed.
#pragma once

#include <atomic>
#include <list>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "base/executor.h"
#include "base/log.h"
#include "base/metrics.h"
#include "base/mutex.h"
#include "cluster/configuration_notice.h"
#include "cluster/gossip/http_transport.h"
#include "cluster/handover.h"
#include "cluster/losses.h"
#include "cluster/minimum_size.h"
#include "cluster/node.h"
#include "cluster/plan.h"
#include "services/cluster/cluster.h"
#include "services/cluster/http_cluster_calls.h"

namespace alloy {

class LoadSharing;
class OfferExchange;

struct ClusterServiceOptions {
  bool is_enabled = false;  // If false, the node is a cluster of one that nobody can join.
  std::string node_name;
  std::string cluster_name;  // Only nodes with the same cluster name talk to each other.
  std::vector<std::string> join_addresses;
  Duration rejoin_interval = 1min;  // Zero disables rejoining.
  size_t join_peers_max = 5;        // Zero means that all peers are contacted.
  size_t minimum_size = 0;
  Duration minimum_size_timeout{};
  // --cluster.advertise-address (host or host:port) or, if empty, found on these interfaces.
  std::string advertise_address;
  std::vector<std::string> advertise_interfaces;
  // Finds nodes in place of the join addresses: "ip" or "ip:port" each.
  std::function<Task<Result<std::vector<std::string>>>(StopToken)> discover = {};
  std::shared_ptr<const net::TlsPeerContext> tls;  // TLS between nodes; null disables it.
  // Set if targets are to be placed by load instead of by the ring.
  std::optional<cluster::NodeProfile> load_profile = {};
  std::string zone_label = {};
};

class ClusterService final : public Cluster {
 public:
  ClusterService(ClusterServiceOptions options, Executor& executor, Clock& clock, Logger logger);
  ~ClusterService() override;

  // Fixes our address, for which the port we serve on must be known. Before run().
  Task<Result<>> prepare(uint16_t listen_port);
  // Joins the others and keeps up with them until asked to stop; then says goodbye.
  Task<> run(StopToken stop);
  // Lets this node take its share of work, once the configuration is loaded. Thread-safe.
  void become_participant();
  // Sets the hash of the current configuration, which is compared with that of other nodes.
  // Thread-safe.
  void set_configuration(std::string hash);

  // Carries calls between components on different nodes. It still works after run() has ended.
  HttpClusterCalls& calls() { return calls_; }

  // Answers a request below cluster::transport_path.
  Task<net::ServerResponse> handle(net::ServerRequest request);

  std::shared_ptr<const ClusterView> view() const override;
  Subscription subscribe(std::function<void()> changed) override;
  Subscription offer_singletons(const std::vector<uint64_t>& group) override;
  Subscription offer_component(uint64_t key, std::string_view description) override;
  ClusterLoad* load() const override;
  // Returns the nodes that take part or are about to leave, sorted by name. Thread-safe.
  std::vector<cluster::Peer> peers() const;
  // Like peers(), but includes nodes in the viewer role.
  std::vector<cluster::Peer> all_peers() const;
  // Returns the nodes that have lately reported a different configuration. Thread-safe.
  std::set<std::string, std::less<>> nodes_with_other_configuration() const;
  // Adds the cluster's metrics, as far as clustering is enabled.
  void register_metrics(MetricRegistry& registry);

 private:
  struct Listener {
    std::function<void()> changed;
  };
  // State that other threads may read.
  struct Snapshot {
    std::shared_ptr<const ClusterView> view;
    bool is_large_enough = true;
    std::vector<cluster::Peer> peers;
    cluster::EventCounts events;
    uint64_t rebroadcasts = 0;
    int health_score = 0;
    size_t alive = 1;
    uint64_t lamport_time = 0;
    cluster::NodeRole role = cluster::NodeRole::viewer;
  };

  Task<> open();
  Task<> tick_loop(StopToken stop);
  void notice_pause();
  Task<> notify_loop(StopToken stop);
  Task<> join_loop(StopToken stop);
  Task<> join_once(bool is_first, StopToken stop);
  Task<Result<std::vector<cluster::Address>>> find_peers(StopToken stop);
  Task<> take_part(StopToken stop);
  Task<> change_role(cluster::NodeRole to);
  Task<> wait_for_successors();
  Task<> say_goodbye();
  Task<> announce(cluster::NodeRole role);
  Task<> announce_to(cluster::Peer peer, std::string body);
  Result<> on_own_kind(cluster::OwnKind kind, std::string_view body);
  Result<> on_announcement(std::string_view content);
  Result<> on_configuration_notice(std::string_view content);
  void note_configuration(const cluster::ConfigurationNotice& notice);
  Task<> compare_loop(StopToken stop);
  Task<Result<bool>> is_own_release(cluster::Address address);
  Task<> use_configuration(std::string hash);
  std::vector<cluster::Peer> others() const;
  void wake();
  void refresh();
  void update_view();
  std::shared_ptr<const ClusterView> make_view(const std::vector<cluster::Peer>& peers);
  void add_offers(ClusterView& view);
  void add_placements(ClusterView& view, WallTime now);
  std::shared_ptr<const cluster::Placement> placement_of(
      const std::shared_ptr<const cluster::Plan>& plan, const cluster::Ring& ring);
  cluster::Ring ring_of(const std::vector<std::string>& names);
  void notify_listeners();
  void log_peers();
  void take_counts();
  void log_size_change(cluster::MinimumSize::Change change, size_t nodes);
  std::string peer_names() const;
  void collect_metrics(MetricFamilies& out) const;

  ClusterServiceOptions options_;
  Executor& executor_;
  Clock& clock_;
  Logger logger_;
  AnyExecutor strand_;
  std::shared_ptr<cluster::Rejections> rejections_ = std::make_shared<cluster::Rejections>();
  cluster::HttpTransport transport_;
  HttpClusterCalls calls_;
  std::unique_ptr<cluster::Node> node_;  // Created by prepare(); only used on the strand.
  cluster::MinimumSize minimum_size_;
  std::mt19937_64 random_;
  uint16_t listen_port_ = 0;
  Event tick_;
  Event peers_changed_;
  cluster::ConfigurationComparison comparison_;  // Only used on the strand.
  Event participate_;
  Event joined_;  // Signals that a join was attempted, even if it failed.
  // Announced changes, and the nodes that didn't support the last one. Only used on the strand.
  cluster::Announcements announcements_;
  std::set<std::string, std::less<>> unaware_;
  bool is_everybody_told_ = false;     // All nodes have got the last announcement.
  std::optional<WallTime> next_step_;  // When the work is redistributed.
  SteadyTime tick_due_ = SteadyTime::max();
  SteadyTime resumed_ = SteadyTime::min();  // When the process went on after its last pause.
  bool is_urgent_ = false;                  // Listeners must be notified despite the rate limit.
  bool has_work_moved_ = false;             // Listeners get notified once the rate limit allows it.
  bool has_begun_ = false;                  // This node has taken part. Until then it owns no work.
  bool are_peers_logged_ = true;
  bool has_had_peers_ = false;
  bool has_reached_all_ = false;  // Some attempt to join has reached every address.
  cluster::Losses losses_;
  std::unique_ptr<OfferExchange> offers_;  // Null without clustering.
  std::string singleton_claimant_;
  std::vector<cluster::Ring> recent_rings_;
  std::vector<std::shared_ptr<const cluster::Placement>> recent_placements_;
  std::atomic<bool> has_new_plan_ = false;
  AnyExecutor load_strand_;
  std::unique_ptr<LoadSharing> load_;  // Null if only the hash ring assigns work.
  std::atomic<bool> is_updating_ = false;
  Histogram* update_duration_ = nullptr;  // Null unless metrics are registered.

  mutable Mutex mutex_;
  Snapshot snapshot_ GUARDED_BY(mutex_);
  cluster::OtherConfigurations other_configurations_ GUARDED_BY(mutex_);
  Mutex listeners_mutex_;  // Also held while the listeners are called.
  std::list<Listener> listeners_ GUARDED_BY(listeners_mutex_);
};

}  // namespace alloy
