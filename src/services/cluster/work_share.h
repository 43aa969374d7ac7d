// A component's share of the targets of a cluster. From its first division on, the other nodes know
// that this one has the component, and it stands in for those that lack it (cluster/holders.h).
#pragma once

#include "services/cluster/cluster.h"
#include "services/cluster/work_offers.h"

namespace alloy {

class WorkShare {
 public:
  // One pass through all targets. When it ends, the other nodes may learn which are this one's.
  class Division {
   public:
    // `kind` names the work and not the component, so it is the same after a rename. Both
    // references must outlive the object.
    Division(WorkShare& share, const ClusterView& view, std::string_view kind);
    ~Division();
    Division(const Division&) = delete;
    Division& operator=(const Division&) = delete;

    // These answer like the functions of ClusterView.
    std::optional<ClusterTerm> term(uint64_t key, std::string_view zone = {});
    bool owns(uint64_t key, std::string_view zone = {});
    const ClusterView& view() const { return view_; }

   private:
    WorkShare& share_;
    const ClusterView& view_;
    const cluster::Holders::Work work_;
    const cluster::Holders holders_;
    std::vector<uint64_t> own_;
  };

  // `offers` may be null, and otherwise outlives the object. The id is the global one.
  WorkShare(WorkOffers* offers, std::string_view component);
  ~WorkShare() { withdraw(); }
  WorkShare(const WorkShare&) = delete;
  WorkShare& operator=(const WorkShare&) = delete;

  // Says that the component no longer shares its targets.
  void withdraw();

 private:
  WorkOffers* const offers_;
  const uint64_t component_;
  std::optional<WorkOffers::Place> place_;
};

}  // namespace alloy
