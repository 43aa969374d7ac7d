// Finds the pod that telemetry comes from by what its resource and its connection say, and the
// attributes of the objects that it belongs to. A change costs only the work for its object.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "components/otelcol/processor/k8sattributes/pod_facts.h"

namespace alloy::otelcol::k8sattributes {

// Appends the value for one source of an association to the key by which its pod is found.
void append_to_key(std::string& key, const SourceArguments& source, std::string_view value);

class PodDirectory {
 public:
  PodDirectory(std::shared_ptr<const Arguments> arguments, Extraction extraction)
      : arguments_(std::move(arguments)), extraction_(std::move(extraction)) {}

  // The following methods are called on one strand.
  void apply(std::span<const kubernetes::ObjectWatch::Change> changes, SteadyTime now);
  // A deleted pod is kept for the grace period, because its last telemetry may still arrive. This
  // forgets older ones, and returns when to call it again.
  SteadyTime forget_deleted(SteadyTime now);
  size_t size() const { return pods_.size(); }

  // The following methods are thread-safe.
  const Arguments& arguments() const { return *arguments_; }
  // Returns null if there is no such pod, or if it is to be ignored.
  std::shared_ptr<const PodFacts> find_pod(std::string_view key) const;
  // Namespaces and nodes are found by their name, and workloads by their uid. May return null.
  std::shared_ptr<const Facts> find(const kubernetes::ObjectType& type, std::string_view id) const;

 private:
  // Several pods may claim the same address, because a finished pod keeps it in its status. Among
  // claims with the same key, the one that compares greatest wins.
  struct Claim {
    std::string key;
    bool is_alive = false;
    std::string started;  // RFC 3339 in UTC, so the order of the texts is that of time.
    uint64_t serial = 0;
    auto operator<=>(const Claim&) const = default;
  };
  struct ClaimOrder {
    using is_transparent = void;
    bool operator()(const Claim& left, const Claim& right) const { return left > right; }
    bool operator()(const Claim& claim, std::string_view key) const { return claim.key > key; }
  };
  // A pod that is to be ignored has a null value in this map.
  using Claims = std::map<Claim, std::shared_ptr<const PodFacts>, ClaimOrder>;
  struct KnownPod {
    std::shared_ptr<const PodObject> pod;
    std::vector<Claims::iterator> claims;
    SteadyTime kept_until = SteadyTime::max();  // Only a deleted pod has a real deadline.
  };
  using FactsById = std::map<std::string, std::shared_ptr<const Facts>, std::less<>>;

  void apply_to_pod(const kubernetes::ObjectWatch::Change& change, SteadyTime now);
  void apply_to_other(const kubernetes::ObjectWatch::Change& change);
  void set_controller(const Workload& object, std::string_view kind);
  void set_pod(KnownPod& known, std::shared_ptr<const PodObject> pod);
  void renew_claims(KnownPod& known);

  const std::shared_ptr<const Arguments> arguments_;
  const Extraction extraction_;
  ClusterContext around_;
  std::map<std::string, KnownPod> pods_;                   // Keyed by uid and name.
  std::map<std::string, std::set<KnownPod*>> dependents_;  // Pods by the uid of their owner.
  std::deque<std::pair<SteadyTime, std::string>> deleted_;
  // The uids of owners that are gone. They are remembered for as long as any of their pods is.
  std::set<std::string> deleted_owners_;
  uint64_t serial_ = 0;

  mutable Mutex mutex_;
  Claims claims_ GUARDED_BY(mutex_);
  std::map<const kubernetes::ObjectType*, FactsById> others_ GUARDED_BY(mutex_);
};

}  // namespace alloy::otelcol::k8sattributes
