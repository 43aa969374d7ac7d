// Turns the summary of a kubelet into metrics with the names of the Collector's receiver.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "components/otelcol/receiver/kubeletstats/details.h"
#include "components/otelcol/shared/receiving/switched_metrics_builder.h"

namespace alloy::otelcol::receiver_kubeletstats {

enum class Group : unsigned char { container, pod, node, volume };
constexpr auto enum_names(Group) {
  return std::array{EnumName{Group::container, "container"}, EnumName{Group::pod, "pod"},
                    EnumName{Group::node, "node"}, EnumName{Group::volume, "volume"}};
}

enum class ExtraLabel : unsigned char { container_id, volume_type };
constexpr auto enum_names(ExtraLabel) {
  return std::array{EnumName{ExtraLabel::container_id, "container.id"},
                    EnumName{ExtraLabel::volume_type, "k8s.volume.type"}};
}

struct AllInterfaces {
  bool pod = false;
  bool node = false;

  static constexpr auto schema() {
    return fields(optional<&AllInterfaces::pod>("pod", "Whether to report all those of pods."),
                  optional<&AllInterfaces::node>("node", "Whether to report all of the node."));
  }
  bool operator==(const AllInterfaces&) const = default;
};

// The arguments that say what to report.
struct Selection {
  std::vector<Group> groups = {Group::container, Group::pod, Group::node};
  std::vector<ExtraLabel> extra_labels;
  Switches switches;
  AllInterfaces all_interfaces;

  static constexpr auto schema() {
    using T = Selection;
    return fields(
        optional<&T::groups>("metric_groups",
                             "What to report: `container`, `pod`, `node`, `volume`."),
        optional<&T::extra_labels>("extra_metadata_labels",
                                   "Attributes to add: `container.id`, `k8s.volume.type`."),
        inlined<&T::switches>(),
        block<&T::all_interfaces>("collect_all_network_interfaces",
                                  "Reports all network interfaces instead of the default one."));
  }
  bool operator==(const Selection&) const = default;

  // Tells whether a metric that is off by default, and whose name has this end, is switched on.
  bool wants_any(std::string_view end) const;
  bool needs_pods() const;
  bool needs_capacity() const { return wants_any(".node.utilization"); }
};

struct NodeDetails {
  PodsByUid pods;
  Amounts capacity;
};

struct Summary {
  otlp::Part metrics;
  // These containers and volumes, as "pod/name", are left out because an extra label is unknown.
  std::vector<std::string> unlabelled;
};

Result<Summary> read_summary(std::string_view json, const Selection& selection,
                             const NodeDetails& details,
                             const SwitchedMetricsBuilder::Origin& origin);

}  // namespace alloy::otelcol::receiver_kubeletstats
