// Assigns each trace to a node of the cluster.
//
// Nodes without this component, such as those of Grafana Alloy, are left out, and the others agree
// on the owners without them.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "components/otelcol/processor/tail_sampling/trace_key.h"
#include "services/cluster/cluster.h"

namespace alloy::otelcol::tail_sampling {

// The class isn't thread-safe.
class Owners {
 public:
  // Sets the view of the cluster. If it is null, this node owns all traces.
  void set_view(std::shared_ptr<const ClusterView> view);
  void leave_out(const std::string& node);
  void take_back(const std::string& node);
  const std::set<std::string>& left_out() const { return left_out_; }

  // Returns the node that owns the trace, or null if this node does.
  const std::string* elsewhere(const TraceKey& key) const {
    const std::string* owner = ring_.owner(cluster::string_key(key.id()));
    return owner == nullptr || *owner == self_ ? nullptr : owner;
  }

 private:
  void make_ring();

  std::shared_ptr<const ClusterView> view_;
  std::string self_;
  std::set<std::string> left_out_;
  cluster::Ring ring_;
};

}  // namespace alloy::otelcol::tail_sampling
