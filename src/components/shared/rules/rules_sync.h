// Synchronises a ruler with the PrometheusRule resources of a cluster. Namespaces of this component
// follow the resources, and others are left alone.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "component/component.h"
#include "components/shared/kubernetes/reconciler.h"
#include "components/shared/rules/rule_groups.h"
#include "components/shared/rules/ruler_api.h"
#include "components/shared/rules/ruler_arguments.h"

namespace alloy::rules {

// Settings that differ between rulers and follow from the arguments. They are replaced as a whole.
struct SyncSettings {
  RulerArguments ruler;
  std::string_view client;        // The kind of server in the metrics, such as "mimir".
  std::string path;               // The path of the rules, such as "/prometheus/config/v1/rules".
  bool missing_is_empty = false;  // Tells whether 404 means that there are no rules.
  Duration interval = 5min;
  std::string prefix;     // The prefix of our namespaces.
  std::string separator;  // Separates the parts of our namespaces' names.
  // Adapts the groups of one resource to the arguments. Fails for rules that the ruler would
  // reject.
  std::function<Result<>(const RuleResource&, std::vector<RuleGroup>&)> adapt;
};

class RulesSync {
 public:
  // `metrics_prefix` begins the names of the metrics, such as "mimir_rules".
  RulesSync(const Options& options, std::string metrics_prefix);

  // Finds the cluster and fails if there is none. Call it on the component's strand.
  Result<> update(SyncSettings settings);
  Task<> run(StopToken stop);
  // Decides whether this node does the work. Takes effect at once.
  void set_leading(bool is_leading);

  // These two methods may be called from any thread.
  std::vector<RuleResourceInfo> resources() const;
  std::vector<RulerNamespaceInfo> namespaces() const;

 private:
  struct Setup {
    SyncSettings settings;
    kubernetes::ReconcilerSettings watched;
    std::shared_ptr<RulerApi> ruler;
  };
  using Reason = kubernetes::Reconciler::Reason;

  Task<Result<>> reconcile(std::shared_ptr<const Setup> setup,
                           const kubernetes::ObjectWatch* cluster, bool lists, StopToken stop);
  Task<Result<>> apply(std::shared_ptr<const Setup> setup, std::string name_space,
                       std::vector<RuleGroup> wanted, StopToken stop);
  Task<Result<>> list(std::shared_ptr<const Setup> setup, StopToken stop);
  RuleGroups wanted_groups(const Setup& setup, const kubernetes::ObjectWatch& cluster);
  RuleGroups current() const;
  std::optional<std::vector<RuleGroup>> current_of(const std::string& name_space) const;

  const Options& options_;
  const std::string metrics_prefix_;
  kubernetes::Reconciler reconciler_;
  std::shared_ptr<const Setup> setup_;
  bool is_leading_ = true;
  Event changed_;

  mutable Mutex mutex_;
  std::vector<RuleResourceInfo> resources_ GUARDED_BY(mutex_);
  // This component's rule groups, as last listed by the ruler.
  RuleGroups current_ GUARDED_BY(mutex_);
};

// Tells whether a ruler's namespace has a name that this component gives: the prefix, the
// namespace, name and UID of a resource. With the separator "/", those of "alloy-2" aren't managed
// by "alloy". With "-", which names may contain too, they can't be told apart.
bool is_managed_namespace(std::string_view prefix, std::string_view separator,
                          std::string_view name);

}  // namespace alloy::rules
