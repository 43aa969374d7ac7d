// Tells components which part of the work belongs to this node. Find it with
// options().services.find<Cluster>(). Without clustering, this process owns everything.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "cluster/ring.h"

namespace alloy {

class ClusterLoad;
namespace cluster {
class Placement;
struct Offers;
}  // namespace cluster

// The period in which this node owns a piece of work. It includes `from`, but not `until`.
struct ClusterTerm {
  WallTime from = WallTime::min();
  WallTime until = WallTime::max();

  bool contains(WallTime when) const { return from <= when && when < until; }
  friend bool operator==(const ClusterTerm&, const ClusterTerm&) = default;
};

// The distribution of the work at one moment, with the changes that have been announced. Immutable.
struct ClusterView {
  cluster::Ring ring;
  std::string self;
  bool is_ready = true;  // If false, this node gets no work.

  // An announced redistribution of the work, valid from a given time. Steps are in time order.
  struct Step {
    WallTime from;
    cluster::Ring ring;
    std::shared_ptr<const cluster::Placement> placement = nullptr;
  };
  std::vector<Step> steps = {};
  // Nodes that don't support announced changes. Work moves to and from them at once.
  std::set<std::string, std::less<>> unannounced = {};
  // Set while the work is placed by load. It then decides about owners instead of the ring.
  std::shared_ptr<const cluster::Placement> placement = nullptr;
  std::string zone_label = {};  // The label that names the zone of a target; empty: none.
  bool has_had_peers = false;   // This process has seen another participating node.
  bool is_cut_off = false;      // The cluster may be split (cluster/losses.h).
  std::shared_ptr<const cluster::Offers> offers = nullptr;
  // Only set in a view for one component (shared_work.h). The work of nodes that lack the component
  // goes to the nodes known to have it, which `heirs` lists with their keys.
  std::set<std::string, std::less<>> lacking = {};
  std::map<std::string, uint64_t, std::less<>> heirs = {};

  template <class Labels>
  std::string_view zone_of(const Labels& target) const {
    return zone_label.empty() ? std::string_view() : target.get(zone_label);
  }

  // Returns the name of the node that the key belongs to now, or null if no node takes part.
  const std::string* owner(uint64_t key, std::string_view zone = {}) const;

  // Tells whether the key belongs to this node now. If no node takes part, all keys belong to every
  // node.
  bool owns(uint64_t key, std::string_view zone = {}) const {
    return is_ready && is_self(owner(key, zone));
  }

  // Tells whether this node does the task that only one node may do. It doesn't wait for the
  // minimum cluster size, only until some node is known to take part.
  bool leads(uint64_t key) const {
    const std::string* leader = able_owner(key, ring, ring.owner(key));
    return leader != nullptr ? *leader == self : is_ready;
  }

  // Tells whether this node runs a group of singletons that it has (cluster/offers.h).
  bool runs_singletons(const std::vector<uint64_t>& group) const;

  // Returns the period in which this node owns the key, or nothing if none is scheduled. It lets
  // the old and the new owner of periodic work divide the runs exactly.
  std::optional<ClusterTerm> term(uint64_t key, std::string_view zone = {}) const;

 private:
  const std::string* able_owner(uint64_t key, const cluster::Ring& among,
                                const std::string* usual) const;
  bool is_self(const std::string* node) const { return node == nullptr || *node == self; }
};

class Cluster {
 public:
  // Keeps a listener; destroying it waits until a call in progress has returned.
  class Subscription {
   public:
    Subscription() = default;
    explicit Subscription(std::function<void()> remove) : remove_(std::move(remove)) {}
    Subscription(Subscription&& other) noexcept : remove_(std::exchange(other.remove_, nullptr)) {}
    Subscription& operator=(Subscription&& other) noexcept {
      if (remove_) remove_();
      remove_ = std::exchange(other.remove_, nullptr);
      return *this;
    }
    ~Subscription() {
      if (remove_) remove_();
    }

   private:
    std::function<void()> remove_;
  };

  virtual ~Cluster() = default;
  // Returns the current view. Thread-safe.
  virtual std::shared_ptr<const ClusterView> view() const = 0;
  // `changed` is called after a change of the view and must only queue work. Changes that weren't
  // announced are reported at most once per second. In a cluster it is also called at once, since
  // the view may have changed since the caller looked at it.
  [[nodiscard]] virtual Subscription subscribe(std::function<void()> changed) = 0;
  // Tells the other nodes that this one has the group, while the result lives. From any thread.
  [[nodiscard]] virtual Subscription offer_singletons(const std::vector<uint64_t>&) { return {}; }
  // Like offer_singletons(), for a component that shares work. A key's newest description wins.
  [[nodiscard]] virtual Subscription offer_component(uint64_t /*key*/,
                                                     std::string_view /*description*/) {
    return {};
  }
  // Returns the service for sharing work by load, or null if this node was started without it.
  virtual ClusterLoad* load() const { return nullptr; }
};

}  // namespace alloy
