#include "components/otelcol/processor/k8sattributes/pod_facts.h"

#include <charconv>

#include "base/text.h"
#include "components/shared/kubernetes/image_name.h"
#include "components/shared/kubernetes/times.h"
#include "text/go_strings.h"

namespace alloy::otelcol::k8sattributes {
namespace {

// Returns "web" for the replica set "web-6c45f8d6f6". Returns "" if no deployment made it, since
// only deployments label their pods with the hash at the end of that name.
std::string deployment_of(std::string_view replica_set, const PodObject& pod) {
  const std::string* hash = pod.meta.label("pod-template-hash");
  if (hash == nullptr || hash->empty() || !replica_set.ends_with("-" + *hash)) return "";
  return std::string(replica_set.substr(0, replica_set.size() - hash->size() - 1));
}

// Returns "nightly" for the job "nightly-29971089". A cron job appends the minutes since 1970;
// other numbers, such as dates, aren't within a day of the pod's creation.
std::string cron_job_of(std::string_view job, const PodObject& pod) {
  constexpr size_t digits = 8;
  const size_t dash = job.rfind('-');
  const auto created = kubernetes::parse_time(pod.created);
  if (dash == std::string_view::npos || job.size() - dash - 1 != digits || !created) return "";
  int64_t minutes = 0;
  const char* end = job.data() + job.size();
  if (std::from_chars(end - digits, end, minutes).ptr != end) return "";
  const auto distance =
      std::chrono::floor<std::chrono::minutes>(Duration(*created)) - std::chrono::minutes(minutes);
  return std::chrono::abs(distance) <= 24h ? std::string(job.substr(0, dash)) : "";
}

// Each owner names the service, and the owner of an owner takes precedence.
void add_owner(const OwnerWithId& owner, const PodObject& pod, const ClusterContext& around,
               PodFacts& result) {
  const auto add = [&](std::string_view kind, const OwnerWithId& one) {
    if (one.name.empty()) return;
    result.attributes[fmt::format("k8s.{}.name", kind)] = one.name;
    result.attributes["service.name"] = one.name;
    if (!one.uid.empty()) result.attributes[fmt::format("k8s.{}.uid", kind)] = one.uid;
  };
  const auto known = around.controllers.find(owner.uid);
  const bool is_known = known != around.controllers.end();
  if (owner.kind == "ReplicaSet") {
    add("replicaset", owner);
    add("deployment",
        is_known ? known->second : OwnerWithId{.name = deployment_of(owner.name, pod)});
    if (is_known) result.deployment_uid = known->second.uid;
  } else if (owner.kind == "StatefulSet") {
    add("statefulset", owner);
    result.stateful_set_uid = owner.uid;
  } else if (owner.kind == "DaemonSet") {
    add("daemonset", owner);
    result.daemon_set_uid = owner.uid;
  } else if (owner.kind == "Job") {
    add("job", owner);
    add("cronjob", is_known ? known->second : OwnerWithId{.name = cron_job_of(owner.name, pod)});
    result.job_uid = owner.uid;
  }
}

}  // namespace

Result<Extraction> Extraction::create(const Arguments& arguments) {
  Extraction made;
  made.extract_ = arguments.extract;
  if (made.extract_.otel_annotations) {
    made.extract_.annotations.push_back(
        {.tag_name = "$1", .key = "", .key_regex = R"(resource\.opentelemetry\.io/(.+))"});
  }
  const auto compile = [](const std::vector<ExtractArguments>& given, std::vector<Rule>& rules) {
    for (ExtractArguments rule : given) {
      auto keys = SearchExpression::create("^(?:" + rule.key_regex + ")$");
      if (!keys) return Result<>(std::unexpected(std::move(keys).error()));
      if (rule.from.empty()) rule.from = "pod";
      rules.push_back({std::move(rule), *std::move(keys)});
    }
    return Result<>();
  };
  TRY(compile(made.extract_.labels, made.labels_));
  TRY(compile(made.extract_.annotations, made.annotations_));
  for (const ExcludedPod& pod : arguments.exclude.pods) {
    TRY(SearchExpression expression, SearchExpression::create(pod.name));
    made.excluded_.push_back(std::move(expression));
  }
  return made;
}

bool Extraction::ignores(const PodObject& pod) const {
  const auto annotation =
      std::ranges::find(pod.meta.annotations, "opentelemetry.io/k8s-processor/ignore",
                        &kubernetes::Texts::value_type::first);
  if (annotation != pod.meta.annotations.end() && to_lower(trim(annotation->second)) == "true")
    return true;
  return std::ranges::any_of(excluded_,
                             [&](const auto& each) { return each.matches(pod.meta.name); });
}

void Extraction::apply(const std::vector<Rule>& rules, std::string_view kind, std::string_view what,
                       const kubernetes::Texts& texts, Facts& facts) {
  // Only these older kinds use "labels"; workloads follow the newer conventions, with "label".
  const bool is_plural = kind == "pod" || kind == "namespace" || kind == "node";
  for (const auto& [rule, keys] : rules) {
    if (rule.from != kind) continue;
    for (const auto& [key, value] : texts) {
      std::string name;
      if (rule.key_regex.empty()) {
        if (key != rule.key) continue;
        name = rule.tag_name;
      } else {
        if (value.empty() || !keys.matches(key)) continue;
        // The Collector ignores the name unless the expression has a group.
        if (keys.group_count() > 0) name = keys.replace_all(key, rule.tag_name);
      }
      if (name.empty()) name = fmt::format("k8s.{}.{}{}.{}", kind, what, is_plural ? "s" : "", key);
      facts.insert_or_assign(std::move(name), value);
    }
  }
}

Facts Extraction::facts_of(const kubernetes::ObjectType& type, const Workload& object) const {
  Facts facts;
  apply(labels_, type.name, "label", object.meta.labels, facts);
  apply(annotations_, type.name, "annotation", object.meta.annotations, facts);
  if (&type == &node_type) facts.emplace("k8s.node.uid", object.meta.uid);
  return facts;
}

PodFacts Extraction::facts_of(const PodObject& pod, const ClusterContext& around,
                              Facts& identifying) const {
  PodFacts result{.name_space = pod.meta.name_space, .node = pod.node};
  Facts& facts = result.attributes;
  facts = {{"k8s.pod.name", pod.meta.name},
           {"k8s.pod.uid", pod.meta.uid},
           {"k8s.pod.ip", pod.ip},
           {"k8s.pod.hostname", pod.hostname},
           {"k8s.namespace.name", pod.meta.name_space},
           {"k8s.node.name", pod.node},
           {"service.name", pod.meta.name},
           {"service.namespace", pod.meta.name_space}};
  if (!pod.created.empty()) facts.emplace("k8s.pod.start_time", pod.created);
  if (!around.cluster_uid.empty()) facts.emplace("k8s.cluster.uid", around.cluster_uid);
  for (const OwnerWithId& owner : pod.owners) add_owner(owner, pod, around, result);
  identifying = facts;
  std::erase_if(facts, [&](const auto& fact) { return !extract_.wants(fact.first); });

  // Later labels take precedence, as the semantic conventions require for service attributes.
  apply(labels_, "pod", "label", pod.meta.labels, facts);
  constexpr std::pair<const char*, const char*> usual_labels[] = {
      {"app.kubernetes.io/name", "service.name"},
      {"app.kubernetes.io/instance", "service.name"},
      {"app.kubernetes.io/version", "service.version"}};
  for (const auto& [label, name] : usual_labels) {
    const std::string* value = pod.meta.label(label);
    if (value != nullptr && !value->empty())
      (extract_.wants(name) ? facts : identifying)[name] = *value;
  }
  apply(annotations_, "pod", "annotation", pod.meta.annotations, facts);
  for (const auto& [name, value] : facts) identifying[name] = value;
  for (const PodContainer& container : pod.containers)
    result.containers.push_back(facts_of(pod, container));
  return result;
}

ContainerFacts Extraction::facts_of(const PodObject& pod, const PodContainer& container) const {
  ContainerFacts result{.name = container.name, .id = container.id, .restarts = container.restarts};
  const auto add = [&](Facts& facts, std::string_view name, const std::string& value) {
    if (!value.empty() && extract_.wants(name)) facts.emplace(name, value);
  };
  const kubernetes::ImageName image = kubernetes::parse_image(container.image);
  const std::string tag = image.tag.empty() && !image.name.empty() ? "latest" : image.tag;
  const bool has_both = !image.tag.empty() && !image.digest.empty();
  add(result.attributes, "container.image.name", image.name);
  add(result.attributes, "container.image.tag", tag);
  add(result.attributes, "container.image.tags", tag);
  add(result.attributes, "service.version", image.tag + (has_both ? "@" : "") + image.digest);
  if (!container.has_status) return result;
  add(result.attributes, "k8s.container.name", container.name);
  add(result.attributes, "service.instance.id",
      fmt::format("{}.{}.{}", pod.meta.name_space, pod.meta.name, container.name));
  add(result.of_run, "container.id", container.id);
  add(result.of_run, "container.image.repo_digests",
      kubernetes::repository_digest(container.image_id));
  return result;
}

}  // namespace alloy::otelcol::k8sattributes
