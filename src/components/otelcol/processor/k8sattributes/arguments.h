// The arguments of otelcol.processor.k8sattributes.
#pragma once

#include <algorithm>
#include <initializer_list>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include <fmt/format.h>

#include "components/otelcol/shared/consumer.h"

namespace alloy::otelcol::k8sattributes {

struct ExtractArguments {
  std::string tag_name;
  std::string key;
  std::string key_regex;
  std::string from = "pod";

  static constexpr auto schema() {
    using T = ExtractArguments;
    return fields(optional<&T::tag_name>(
                      "tag_name", "Name of the attribute; $1 is the text of the first group."),
                  optional<&T::key>("key", "Name of the label or annotation."),
                  optional<&T::key_regex>(
                      "key_regex", "Regular expression for the whole name, instead of `key`."),
                  optional<&T::from>("from",
                                     "Object that has it: pod, namespace, node, deployment, "
                                     "statefulset, daemonset or job."));
  }
  Result<> check() const {
    if (!key.empty() && !key_regex.empty()) {
      return fail(
          fmt::format("Out of Key or KeyRegex only one option is expected to be configured at a "
                      "time, currently Key:{} and KeyRegex:{}",
                      key, key_regex));
    }
    constexpr std::string_view objects[] = {
        "", "pod", "namespace", "deployment", "statefulset", "daemonset", "job", "node"};
    if (std::ranges::find(objects, from) == std::end(objects)) {
      return fail(
          fmt::format("{} is not a valid choice for From. Must be one of: pod, namespace, "
                      "deployment, statefulset, daemonset, job, node",
                      from));
    }
    return {};
  }
  bool operator==(const ExtractArguments&) const = default;
};

inline constexpr std::string_view metadata_names[] = {
    "container.id",        "container.image.name", "container.image.tag",
    "k8s.cluster.uid",     "k8s.container.name",   "k8s.cronjob.name",
    "k8s.cronjob.uid",     "k8s.daemonset.name",   "k8s.daemonset.uid",
    "k8s.deployment.name", "k8s.deployment.uid",   "k8s.job.name",
    "k8s.job.uid",         "k8s.namespace.name",   "k8s.node.name",
    "k8s.node.uid",        "k8s.pod.hostname",     "k8s.pod.ip",
    "k8s.pod.name",        "k8s.pod.start_time",   "k8s.pod.uid",
    "k8s.replicaset.name", "k8s.replicaset.uid",   "k8s.statefulset.name",
    "k8s.statefulset.uid", "service.instance.id",  "service.name",
    "service.namespace",   "service.version",      "container.image.repo_digests",
    "container.image.tags"};
inline constexpr std::string_view usual_metadata[] = {
    "k8s.namespace.name",  "k8s.pod.name",  "k8s.pod.uid",          "k8s.pod.start_time",
    "k8s.deployment.name", "k8s.node.name", "container.image.name", "container.image.tag"};

struct ExtractBlock {
  std::optional<std::vector<std::string>> metadata;
  std::vector<ExtractArguments> annotations;
  std::vector<ExtractArguments> labels;
  bool otel_annotations = false;
  bool deployment_name_from_replicaset = true;

  static constexpr auto schema() {
    using T = ExtractBlock;
    return fields(
        optional<&T::metadata>(
            "metadata", "Attributes to add; by default, the most common ones. `[]` adds none."),
        blocks<&T::annotations>("annotation", "Annotations that become attributes."),
        blocks<&T::labels>("label", "Labels that become attributes."),
        optional<&T::otel_annotations>(
            "otel_annotations",
            "Whether annotations resource.opentelemetry.io/x become attributes x."),
        optional<&T::deployment_name_from_replicaset>(
            "deployment_name_from_replicaset",
            "Whether to derive the name of a deployment from its replica set, which needs no "
            "permission to read replica sets."));
  }
  Result<> validate() const {
    for (const auto* rules : {&labels, &annotations}) {
      for (const ExtractArguments& rule : *rules) TRY(rule.check());
    }
    for (const std::string& name : metadata.value_or(std::vector<std::string>())) {
      if (std::ranges::find(metadata_names, name) == std::end(metadata_names)) {
        return fail(fmt::format("\"{}\" is not a supported metadata field", name));
      }
    }
    return {};
  }
  bool wants(std::string_view name) const {
    const auto has_it = [name](const auto& all) {
      return std::ranges::find(all, name) != std::end(all);
    };
    return metadata ? has_it(*metadata) : has_it(usual_metadata);
  }
  bool operator==(const ExtractBlock&) const = default;
};

struct FilterArguments {
  std::string key;
  std::string value;
  std::string op = "equals";

  static constexpr auto schema() {
    using T = FilterArguments;
    return fields(
        required<&T::key>("key", "Name of the field or label."),
        required<&T::value>("value", "Value to compare with."),
        optional<&T::op>("op", "How to compare: equals, not-equals, exists or does-not-exist."));
  }
  Result<> check(std::initializer_list<std::string_view> operations) const {
    if (op.empty() || std::ranges::find(operations, op) != operations.end()) return {};
    return fail(fmt::format("'{}' is not a valid label filter operation for key={}, value={}", op,
                            key, value));
  }
  std::string selector() const {
    if (op == "not-equals") return fmt::format("{}!={}", key, value);
    if (op == "exists") return key;
    if (op == "does-not-exist") return "!" + key;
    return fmt::format("{}={}", key, value);
  }
  bool operator==(const FilterArguments&) const = default;
};

struct FilterBlock {
  std::string node;
  std::string name_space;
  std::vector<FilterArguments> fields_;
  std::vector<FilterArguments> labels;

  static constexpr auto schema() {
    using T = FilterBlock;
    return fields(optional<&T::node>("node", "Selects pods of this node."),
                  optional<&T::name_space>("namespace", "Selects pods of this namespace."),
                  blocks<&T::fields_>("field", "Selects pods by a field."),
                  blocks<&T::labels>("label", "Selects pods by a label."));
  }
  Result<> validate() const {
    for (const FilterArguments& each : labels) {
      TRY(each.check({"equals", "not-equals", "exists", "does-not-exist"}));
    }
    for (const FilterArguments& each : fields_) TRY(each.check({"equals", "not-equals"}));
    return {};
  }
  bool operator==(const FilterBlock&) const = default;
};

struct SourceArguments {
  std::string from;
  std::string name;

  static constexpr auto schema() {
    using T = SourceArguments;
    return fields(required<&T::from>("from", "resource_attribute or connection."),
                  optional<&T::name>("name", "Name of the attribute."));
  }
  Result<> validate() const {
    if (from == "connection" || (from == "resource_attribute" && !name.empty())) return {};
    return fail(fmt::format("wrong pod association source \"{}\"", from));
  }
  bool operator==(const SourceArguments&) const = default;
};

struct AssociationArguments {
  std::vector<SourceArguments> sources;

  static constexpr auto schema() {
    return fields(required_blocks<&AssociationArguments::sources>(
        "source", "Attributes that identify the pod; all of them must match."));
  }
  bool operator==(const AssociationArguments&) const = default;
};

struct ExcludedPod {
  std::string name;

  static constexpr auto schema() {
    return fields(
        required<&ExcludedPod::name>("name", "Regular expression for the names of pods."));
  }
  bool operator==(const ExcludedPod&) const = default;
};
struct ExcludeBlock {
  std::vector<ExcludedPod> pods = {{"jaeger-agent"}, {"jaeger-collector"}};

  static constexpr auto schema() {
    return fields(blocks<&ExcludeBlock::pods>("pod", "Pods to ignore."));
  }
  bool operator==(const ExcludeBlock&) const = default;
};

struct Arguments {
  std::string auth_type = "serviceAccount";
  std::string context;
  bool passthrough = false;
  ExtractBlock extract;
  FilterBlock filter;
  std::vector<AssociationArguments> associations;
  ExcludeBlock exclude;
  bool wait_for_metadata = false;
  Duration wait_for_metadata_timeout = 10s;
  Duration watch_sync_period = 5min;
  Duration pod_delete_grace_period = 2min;
  OutputArguments output;
  DebugMetricsArguments debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::auth_type>("auth_type",
                                "serviceAccount uses the credentials of this program's pod, and "
                                "kubeConfig those of the command line."),
        optional<&T::context>("context", "Context of the kubeconfig; by default the current one.")
            .ours(),
        optional<&T::passthrough>(
            "passthrough", "Whether to add only the sender's address, for a processor further on."),
        block<&T::extract>("extract", "What to add."),
        block<&T::filter>("filter", "Which pods to watch."),
        blocks<&T::associations>("pod_association", "How to find the pod of a resource."),
        block<&T::exclude>("exclude", "Pods to ignore."),
        optional<&T::wait_for_metadata>("wait_for_metadata",
                                        "Whether telemetry waits until the pods are known."),
        optional<&T::wait_for_metadata_timeout>("wait_for_metadata_timeout",
                                                "Maximum time to wait for the pods."),
        optional<&T::watch_sync_period>("watch_sync_period", "How often to describe all pods anew.")
            .ignored("Each change is applied when it arrives, also to the pods that depend on it."),
        optional<&T::pod_delete_grace_period>("pod_delete_grace_period",
                                              "How long to remember a deleted pod."),
        required_block<&T::output>("output", "Components that receive the telemetry."),
        block<&T::debug_metrics>("debug_metrics", "The component's own metrics."));
  }
  Result<> validate() const {
    constexpr std::string_view known[] = {"none", "serviceAccount", "kubeConfig", "tls"};
    if (std::ranges::find(known, auth_type) == std::end(known)) {
      return fail(fmt::format("invalid authType for kubernetes: {}", auth_type));
    }
    if (watch_sync_period < 0s) {
      return fail("watch_sync_period must be greater than or equal to 0");
    }
    if (pod_delete_grace_period < 0s) {
      return fail("pod_delete_grace_period must be greater than or equal to 0");
    }
    if (std::ranges::any_of(associations,
                            [](const auto& each) { return each.sources.size() > 4; })) {
      return fail("too many association sources. limit is 4");
    }
    return {};
  }
  // The arguments that decide what is known about the cluster.
  auto about_cluster() const {
    return std::tie(auth_type, context, passthrough, extract, filter, associations, exclude,
                    pod_delete_grace_period);
  }
};

}  // namespace alloy::otelcol::k8sattributes
