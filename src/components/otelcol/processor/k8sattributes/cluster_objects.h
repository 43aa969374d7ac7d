// The objects that otelcol.processor.k8sattributes follows, reduced to what it needs of them.
#pragma once

#include <string>
#include <vector>

#include "components/otelcol/processor/k8sattributes/arguments.h"
#include "components/shared/kubernetes/object_watch.h"

namespace alloy::otelcol::k8sattributes {

struct OwnerWithId {
  std::string kind;
  std::string name;
  std::string uid;
  bool is_controller = false;
  bool operator==(const OwnerWithId&) const = default;
};

// Any object of which only its metadata counts: a namespace, a node, a deployment.
struct Workload : kubernetes::ClusterObject {
  std::vector<OwnerWithId> owners;
  bool operator==(const Workload&) const = default;
};

struct PodContainer {
  std::string name;
  std::string image;
  bool has_status = false;  // If set, the members below come from the container's status.
  std::string id;           // The id without a prefix such as "containerd://".
  std::string image_id;
  int64_t restarts = 0;
  bool operator==(const PodContainer&) const = default;
};

struct PodObject final : Workload {
  std::string created;
  std::string started;
  std::string ip;
  std::string hostname;
  std::string node;
  bool is_on_host_network = false;
  bool is_finished = false;
  std::vector<PodContainer> containers;  // Includes init containers and sidecars.
  bool operator==(const PodObject&) const = default;
};

// Each type has the name by which the argument `from` refers to it.
extern const kubernetes::ObjectType pod_type;
extern const kubernetes::ObjectType namespace_type;
extern const kubernetes::ObjectType node_type;
extern const kubernetes::ObjectType replica_set_type;
extern const kubernetes::ObjectType deployment_type;
extern const kubernetes::ObjectType stateful_set_type;
extern const kubernetes::ObjectType daemon_set_type;
extern const kubernetes::ObjectType job_type;

// The uid of this namespace stands for that of the cluster.
inline constexpr std::string_view system_namespace = "kube-system";

// Returns the least that has to be watched, because each kind needs a permission.
std::vector<kubernetes::ObjectWatch::Wanted> objects_to_watch(const Arguments& arguments);

}  // namespace alloy::otelcol::k8sattributes
