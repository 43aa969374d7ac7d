// Tells the other nodes which singletons this one has, and learns theirs. A node without any only
// answers, so a cluster that has none sends nothing.
#pragma once

#include <map>
#include <optional>

#include "base/mutex.h"
#include "cluster/singletons.h"
#include "services/cluster/http_cluster_calls.h"

namespace alloy {

class SingletonExchange {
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

  explicit SingletonExchange(Options options);

  // Thread-safe.
  Cluster::Subscription offer(cluster::SingletonGroup group);
  // These are used on the strand.
  Task<> run(StopToken stop);
  const std::shared_ptr<const cluster::SingletonOffers>& offers() const { return offers_; }

 private:
  using Claim = cluster::SingletonOffers::Claim;
  struct Contact {
    cluster::Peer peer;
    std::optional<cluster::SingletonOffers::Offer> offer;
    uint64_t process = 0;
    std::optional<SteadyTime> due;  // When it is told next.
    bool is_busy = false;
  };

  Result<> take(std::string_view message);
  void follow_peers() REQUIRES(mutex_);
  std::vector<cluster::Peer> take_due();
  std::string own_notice();
  Task<> tell(cluster::Peer peer);
  Task<Result<std::optional<Claim>>> call(cluster::Address to);
  void note_answer(const std::string& name, const Result<std::optional<Claim>>& answer);
  void publish();

  const Options options_;
  Event news_;
  std::shared_ptr<const cluster::SingletonOffers> offers_ =
      std::make_shared<cluster::SingletonOffers>();

  Mutex mutex_;
  std::map<cluster::SingletonGroup, size_t> own_ GUARDED_BY(mutex_);  // It counts the offers.
  bool has_own_changed_ GUARDED_BY(mutex_) = false;
  Cluster::Subscription answering_older_ GUARDED_BY(mutex_);
  std::map<std::string, Contact> contacts_ GUARDED_BY(mutex_);
  // They are served from the start, or another node would take this one for an older release.
  const Cluster::Subscription taking_;
  const Cluster::Subscription knowing_;
};

}  // namespace alloy
