// Tells the other nodes which singletons and which components with shared work this one has, and
// learns theirs. A node without any only answers, so a cluster that has none sends nothing.
#pragma once

#include <map>
#include <optional>

#include "base/mutex.h"
#include "cluster/offers.h"
#include "services/cluster/http_cluster_calls.h"

namespace alloy {

class OfferExchange {
 public:
  // The functions are called on the strand.
  struct Options {
    std::string name;
    uint64_t process = 0;
    AnyExecutor strand;
    Clock& clock;
    HttpClusterCalls& calls;
    std::function<std::vector<cluster::Peer>()> others;
    // Tells whether a node is an older release of this program, and not Grafana Alloy.
    std::function<Task<Result<bool>>(cluster::Address)> is_own_release;
    std::function<void()> changed;
  };

  explicit OfferExchange(Options options);

  // Announce a singleton group or component that this node can run. Both are thread-safe.
  Cluster::Subscription offer(cluster::SingletonGroup group);
  Cluster::Subscription offer(uint64_t component, std::string_view description);
  // run() and offers() must be called on the strand.
  Task<> run(StopToken stop);
  const std::shared_ptr<const cluster::Offers>& offers() const { return offers_; }

 private:
  using Claim = cluster::Offers::Claim;
  struct Answer {
    bool is_older = true;             // The peer doesn't announce its components.
    std::optional<Claim> claim = {};  // Set for an old peer that doesn't even announce singletons.
  };
  struct Contact {
    cluster::Peer peer;
    std::optional<cluster::Offers::Offer> offer;
    uint64_t process = 0;
    std::optional<SteadyTime> due;  // When the peer gets its next notice.
    bool is_busy = false;
  };

  Result<> take(std::string_view message);
  void follow_peers() REQUIRES(mutex_);
  std::vector<cluster::Peer> take_due();
  bool has_offers() const REQUIRES(mutex_) { return !own_.empty() || !components_.empty(); }
  cluster::ComponentOffers own_components() const REQUIRES(mutex_);
  cluster::OfferNotice own_notice();
  Task<> tell(cluster::Peer peer);
  Task<Result<Answer>> call(cluster::Address to);
  void note_answer(const std::string& name, const Result<Answer>& answer);
  void publish();

  const Options options_;
  Event news_;
  std::shared_ptr<const cluster::Offers> offers_ = std::make_shared<cluster::Offers>();

  Mutex mutex_;
  std::map<cluster::SingletonGroup, size_t> own_ GUARDED_BY(mutex_);  // Offer count per group.
  std::multimap<uint64_t, std::string> components_ GUARDED_BY(mutex_);
  bool has_own_changed_ GUARDED_BY(mutex_) = false;
  Cluster::Subscription answering_older_ GUARDED_BY(mutex_);
  std::map<std::string, Contact> contacts_ GUARDED_BY(mutex_);
  // These calls are served from the start, or peers would take this node for an older release.
  const Cluster::Subscription taking_;
  const Cluster::Subscription taking_older_;
  const Cluster::Subscription knowing_;
};

}  // namespace alloy
