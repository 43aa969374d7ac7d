// Turns PodLogs, the custom resource that selects containers' logs, into targets.
#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "components/loki/shared/pod_tail/pod_target.h"
#include "components/shared/kubernetes/label_selector.h"
#include "components/shared/kubernetes/object_watch.h"
#include "components/shared/kubernetes/relabel_spec.h"
#include "signals/relabel.h"

namespace alloy::loki::source_podlogs {

struct PodLogs final : kubernetes::ClusterObject {
  kubernetes::LabelSelectorArguments selector;
  kubernetes::LabelSelectorArguments namespace_selector;
  std::vector<kubernetes::RelabelSpec> relabelings;
  bool operator==(const PodLogs&) const = default;
};

extern const kubernetes::ObjectType pod_logs_type;

// The state of a container, as debug_info() shows it.
struct ContainerInfo {
  std::map<std::string, std::string> discovered_labels;
  std::map<std::string, std::string> labels;
  std::string reconcile_error;

  static constexpr auto schema() {
    using C = ContainerInfo;
    return fields(required<&C::discovered_labels>("discovered_labels",
                                                  "Labels of the target before relabelling."),
                  required<&C::labels>("labels", "Labels of the entries."),
                  optional<&C::reconcile_error>("reconcile_error", "Why the logs can't be read."));
  }
};
struct PodInfo {
  std::string name_space;
  std::string name;
  std::string reconcile_error;
  std::vector<ContainerInfo> containers;

  static constexpr auto schema() {
    using P = PodInfo;
    return fields(required<&P::name_space>("namespace", "Namespace of the pod."),
                  required<&P::name>("name", "Name of the pod."),
                  optional<&P::reconcile_error>("reconcile_error", "Why the logs can't be read."),
                  blocks<&P::containers>("container", "A container in the pod."));
  }
};
struct PodLogsInfo {
  std::string name_space;
  std::string name;
  std::string last_reconcile;
  std::string reconcile_error;
  std::vector<PodInfo> pods;

  static constexpr auto schema() {
    using P = PodLogsInfo;
    return fields(
        required<&P::name_space>("namespace", "Namespace of the PodLogs resource."),
        required<&P::name>("name", "Name of the PodLogs resource."),
        optional<&P::last_reconcile>("last_reconcile", "Time of the last update."),
        optional<&P::reconcile_error>("reconcile_error", "What is wrong with the resource."),
        blocks<&P::pods>("pod", "A pod that the resource selects."));
  }
};

struct FoundPods {
  PodLogsInfo info;
  std::vector<PodTarget> targets;
};

// Returns the containers that a PodLogs resource selects among the known pods.
FoundPods find_pods(const PodLogs& pod_logs, const kubernetes::ObjectWatch& cluster,
                    DiscoveredLabels meta, WallTime now);

// Returns false if the changes are only about pods that no PodLogs selects.
bool concerns_any(std::span<const kubernetes::ObjectWatch::Change> changes,
                  const kubernetes::ObjectWatch& cluster);

}  // namespace alloy::loki::source_podlogs
