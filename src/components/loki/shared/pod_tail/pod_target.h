// A container whose logs are read through the API server.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "components/shared/positions.h"
#include "signals/targets.h"

namespace alloy::loki {

struct PodTarget {
  Target discovered;  // The target as it was discovered, before any processing.
  LabelSet labels;    // The labels of its entries.
  std::string name_space;
  std::string pod;
  std::string container;
  std::string uid;  // The uid of the pod.

  // Returns "namespace/pod:container".
  std::string id() const;
  PositionKey position_key() const;

  bool operator==(const PodTarget& other) const {
    return labels == other.labels && uid == other.uid && id() == other.id();
  }
};

// Decides whether the labels from discovery, __meta_*, are kept.
enum class DiscoveredLabels : unsigned char { removed, kept };

// Finds out which container the labels mean, and gives it the labels job and instance if it has
// none. `discovered` is what `labels` were before rules were applied. Fails where the labels don't
// name a container.
Result<PodTarget> make_pod_target(Target discovered, const LabelSet& labels,
                                  std::string_view default_job,
                                  DiscoveredLabels meta = DiscoveredLabels::removed);

// Returns the target whose position_key() this is. It lacks the labels from discovery.
std::optional<PodTarget> pod_target_of(const PositionKey& key);

// Returns the labels that identify a container, by which the nodes of a cluster share them.
LabelSet pod_cluster_labels(const Target& discovered);

}  // namespace alloy::loki
