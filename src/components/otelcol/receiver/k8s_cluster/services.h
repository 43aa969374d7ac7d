// Services, and the endpoint slices and pods that belong to them.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "components/otelcol/receiver/k8s_cluster/observed_object.h"

namespace alloy::otelcol::k8s_cluster {

using ObservedPointer = std::shared_ptr<const ObservedObject>;

// Finds the services of a pod without trying all services of its namespace.
class ServiceIndex {
 public:
  // `before` is null for a new service, and `after` for a deleted one.
  void replace(const ObservedPointer& before, const ObservedPointer& after);
  std::vector<std::string> names_selecting(const kubernetes::ObjectMeta& pod) const;

 private:
  // A pod must have all labels of a selector, so each service is listed under only one of them, the
  // rarest so far. The key is the namespace and that label.
  std::map<std::pair<std::string, Texts::value_type>, std::set<ObservedPointer>> by_label_;
};

Collection::Slices slices_by_service(const ClusterState& cluster);

}  // namespace alloy::otelcol::k8s_cluster
