// The objects of a cluster as they are known at present, by their kinds.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "components/otelcol/receiver/k8s_cluster/observed_object.h"
#include "components/otelcol/receiver/k8s_cluster/services.h"
#include "components/shared/kubernetes/object_watch.h"

namespace alloy::otelcol::k8s_cluster {

class ClusterState {
 public:
  struct Item {
    const Kind* kind;
    ObservedPointer object;
  };

  // The table must outlive this object.
  void add_kind(const Kind& kind, const kubernetes::ObjectTable& table);

  // The table is empty for a kind that isn't followed.
  const kubernetes::ObjectTable& objects(const Kind& kind) const;
  const ObservedObject* find(const Kind& kind, std::string_view name_space,
                             std::string_view name) const;
  ServiceIndex& service_index() { return service_index_; }
  const ServiceIndex& service_index() const { return service_index_; }
  // Returns all objects. Later changes don't affect the result.
  std::vector<Item> snapshot() const;

 private:
  std::vector<std::pair<const Kind*, const kubernetes::ObjectTable*>> tables_;
  const kubernetes::ObjectTable none_;
  ServiceIndex service_index_;
};

}  // namespace alloy::otelcol::k8s_cluster
