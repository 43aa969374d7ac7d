// Keeps an external system in sync with the Kubernetes resources of one kind in the selected
// namespaces. It calls its owner after each change and at intervals, and retries after failures.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "component/component.h"
#include "components/shared/kubernetes/label_selector.h"
#include "components/shared/kubernetes/object_watch.h"

namespace alloy::kubernetes {

struct ReconcilerSettings {
  std::shared_ptr<ApiClient> cluster;
  const ObjectType* type = nullptr;
  LabelSelector resources;
  LabelSelector namespaces;
  Duration interval{};
};

// Checks that the argument sync_interval is positive.
inline Result<> check_sync_interval(Duration interval) {
  if (interval > Duration::zero()) return {};
  return fail("sync_interval must be greater than 0");
}

class Reconciler {
 public:
  enum class Reason : unsigned char { change, interval };
  // Performs one synchronisation. `cluster` outlives the call. After a failure, the retry has the
  // reason `interval`.
  using Step = std::function<Task<Result<>>(const ObjectWatch* cluster, Reason, StopToken)>;

  // `metrics_prefix` begins the names of the metrics, such as `<prefix>_events_total`.
  Reconciler(const alloy::Options& options, std::string metrics_prefix);

  // Runs on the component's strand and sets the component's health.
  Task<> run(ReconcilerSettings settings, Step step, StopToken stop);

 private:
  void count(std::string_view what, std::string_view help, std::string_view type);
  bool is_listed(ObjectWatch& cluster);
  void fail_event(const Error& error, std::string_view type, int tries);

  const alloy::Options& options_;
  const std::string metrics_prefix_;
  ApiHealth health_;
};

}  // namespace alloy::kubernetes
