// The common part of receivers that turn objects of Kubernetes into logs: it finds their kinds,
// pulls or watches them while this process is the leader, and saves how far each watch has come.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "components/otelcol/shared/arguments/kubernetes_arguments.h"
#include "components/otelcol/shared/arguments/storage_handler.h"
#include "components/otelcol/shared/receiving/leadership.h"
#include "components/shared/cursors/saved_positions.h"
#include "components/shared/kubernetes/object_feed.h"

namespace alloy::otelcol {

struct ObjectReaderArguments {
  KubernetesArguments api;
  LeadershipPointer leadership;
  StorageHandlerPointer storage;

  static constexpr auto schema() {
    using T = ObjectReaderArguments;
    return fields(inlined<&T::api>(),
                  optional<&T::leadership>("k8s_leader_elector", leadership_doc),
                  optional<&T::storage>("storage",
                                        "Where to save positions: the handler of an "
                                        "`otelcol.storage.file`. By default, in the data folder."));
  }
  bool operator==(const ObjectReaderArguments&) const = default;
};

// Says how to react if the cluster doesn't have a requested kind of object.
enum class MissingKind : unsigned char { propagate, ignore, silent };
constexpr auto enum_names(MissingKind) {
  return std::array{EnumName{MissingKind::propagate, "propagate"},
                    EnumName{MissingKind::ignore, "ignore"},
                    EnumName{MissingKind::silent, "silent"}};
}

struct WantedObjects {
  std::string plural;
  std::string group = {};
  std::optional<kubernetes::ApiResource> resource = {};  // If set, API discovery is skipped.
  MissingKind if_missing = MissingKind::propagate;
  std::vector<std::string> namespaces = {};  // If empty, all namespaces are read.
  kubernetes::Selectors selectors = {};
  std::string version = {};
  std::optional<Duration> pull_interval = {};  // If unset, the objects are watched.
  Duration initial_delay = 0s;
  bool lists_all = false;  // A watch without a position begins with all objects.
  // Receives the objects, under the same contract as ObjectFeed::Take.
  std::function<Task<bool>(const kubernetes::ApiResource* resource,
                           std::span<const kubernetes::ObjectNews> news, StopToken stop)>
      take;
};

// Runs on the component's strand until it is asked to stop, and sets the component's health.
Task<> read_objects(const Options* options, PositionsOwner* owner, ObjectReaderArguments arguments,
                    std::vector<WantedObjects> wanted, StopToken stop);

}  // namespace alloy::otelcol
