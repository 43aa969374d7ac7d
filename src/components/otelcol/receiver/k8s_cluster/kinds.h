// The kinds of objects that otelcol.receiver.k8s_cluster knows.
#pragma once

#include <array>

#include "components/otelcol/receiver/k8s_cluster/observed_object.h"

namespace alloy::otelcol::k8s_cluster {

// Defined in pods.cc.
extern const Kind pods;
// Defined in nodes.cc.
extern const Kind nodes;
// Defined in namespaces.cc.
extern const Kind namespaces;
extern const Kind resource_quotas;
extern const Kind openshift_quotas;
// Defined in workloads.cc.
extern const Kind replication_controllers;
extern const Kind deployments;
extern const Kind replica_sets;
extern const Kind daemon_sets;
extern const Kind stateful_sets;
extern const Kind jobs;
extern const Kind cron_jobs;
extern const Kind autoscalers;
// These resource kinds are defined in volumes.cc.
extern const Kind volumes;
extern const Kind volume_claims;
// Defined in services.cc.
extern const Kind services;
extern const Kind endpoint_slices;

inline constexpr std::array all_kinds = {&pods,
                                         &nodes,
                                         &namespaces,
                                         &resource_quotas,
                                         &openshift_quotas,
                                         &replication_controllers,
                                         &deployments,
                                         &replica_sets,
                                         &daemon_sets,
                                         &stateful_sets,
                                         &jobs,
                                         &cron_jobs,
                                         &autoscalers,
                                         &volumes,
                                         &volume_claims,
                                         &services,
                                         &endpoint_slices};

}  // namespace alloy::otelcol::k8s_cluster
