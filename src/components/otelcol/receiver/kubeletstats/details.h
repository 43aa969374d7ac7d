// What a kubelet's summary doesn't tell about its pods, their volumes and the node.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/error.h"

namespace alloy::otelcol::receiver_kubeletstats {

// A member is 0 if it is unknown or unlimited.
struct Amounts {
  double cores = 0;
  double bytes = 0;
};

struct Allowance {
  Amounts requests;
  Amounts limits;
};

struct ContainerDetails {
  std::string id;  // The id without the runtime's prefix; empty before the container exists.
  Allowance allowance;
};

// The keys are constants: names of resource attributes.
using VolumeAttributes = std::map<std::string_view, std::string>;

struct VolumeDetails {
  VolumeAttributes attributes;
  std::string claim;
};

struct PodDetails {
  std::string name_space;
  Allowance allowance;  // The sums of the requests and limits that every container sets.
  std::map<std::string, ContainerDetails, std::less<>> containers;
  std::map<std::string, VolumeDetails, std::less<>> volumes;
};
using PodsByUid = std::map<std::string, PodDetails, std::less<>>;

// Reads the kubelet's /pods.
Result<PodsByUid> parse_pods(std::string_view json);
// Returns the name of the volume to which a PersistentVolumeClaim is bound.
Result<std::string> parse_claim(std::string_view json);
Result<VolumeAttributes> parse_persistent_volume(std::string_view json);
// Reads the capacity from a NodeList that contains one node.
Result<Amounts> parse_node_capacity(std::string_view json);

}  // namespace alloy::otelcol::receiver_kubeletstats
