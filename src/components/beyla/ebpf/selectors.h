// Selects processes. Several blocks share these arguments.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "schema/fields.h"

namespace alloy::beyla::ebpf {

struct PodSelector {
  std::string name_space;
  std::string pod_name;
  std::string deployment_name;
  std::string replicaset_name;
  std::string statefulset_name;
  std::string daemonset_name;
  std::string owner_name;
  std::map<std::string, std::string> pod_labels;
  std::map<std::string, std::string> pod_annotations;

  static constexpr auto schema() {
    using T = PodSelector;
    return fields(optional<&T::name_space>("namespace", "Namespace of the pod."),
                  optional<&T::pod_name>("pod_name", "Name of the pod."),
                  optional<&T::deployment_name>("deployment_name", "Name of its Deployment."),
                  optional<&T::replicaset_name>("replicaset_name", "Name of its ReplicaSet."),
                  optional<&T::statefulset_name>("statefulset_name", "Name of its StatefulSet."),
                  optional<&T::daemonset_name>("daemonset_name", "Name of its DaemonSet."),
                  optional<&T::owner_name>("owner_name", "Name of the object that owns the pod."),
                  optional<&T::pod_labels>("pod_labels", "Labels of the pod."),
                  optional<&T::pod_annotations>("pod_annotations", "Annotations of the pod."));
  }
};

struct Sampler {
  std::string arg;
  std::string name;

  static constexpr auto schema() {
    using T = Sampler;
    return fields(
        optional<&T::arg>("arg", "Share of traces to keep, between 0 and 1."),
        optional<&T::name>(
            "name",
            "always_on, always_off or traceidratio, optionally with the prefix parentbased_."));
  }
};

struct ServiceSelector {
  std::string name;
  std::string name_space;
  std::string open_ports;
  std::string exe_path;
  std::string cmd_args;
  PodSelector kubernetes;
  bool containers_only = false;
  std::vector<std::string> exports;
  Sampler sampler;
  std::string languages;
  std::vector<uint32_t> target_pids;

  static constexpr auto schema() {
    using T = ServiceSelector;
    return fields(
        optional<&T::name>("name", "Name of the service; by default it is detected."),
        optional<&T::name_space>("namespace", "Namespace of the service."),
        optional<&T::open_ports>("open_ports",
                                 "Ports that the process listens on, such as 80,8000-8999."),
        optional<&T::exe_path>("exe_path", "Pattern for the path of the executable."),
        optional<&T::cmd_args>("cmd_args", "Pattern for the command line."),
        block<&T::kubernetes>("kubernetes", "Patterns for the Kubernetes metadata of the process."),
        optional<&T::containers_only>("containers_only",
                                      "Whether the process must run in a container."),
        optional<&T::exports>("exports", "What to export: metrics, traces; both by default."),
        block<&T::sampler>("sampler", "Which traces to keep."),
        optional<&T::languages>("languages", "Pattern for the programming language."),
        optional<&T::target_pids>("target_pids", "Ids of the processes.").ours());
  }
};

}  // namespace alloy::beyla::ebpf
