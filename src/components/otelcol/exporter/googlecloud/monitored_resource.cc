#include "components/otelcol/exporter/googlecloud/monitored_resource.h"

#include <algorithm>
#include <initializer_list>

#include "base/formats/unicode.h"
#include "base/text.h"

namespace alloy::otelcol::exporter_googlecloud {
namespace {

constexpr std::string_view unknown_service = "unknown_service";
constexpr std::string_view service_name = "service.name";

// A label and the attributes for its value. The first attribute with a value is used.
struct LabelSource {
  const char* label;
  std::vector<std::string_view> attributes;
  const char* otherwise = "";
};

const std::vector<std::string_view>& place_attributes() {
  static const std::vector<std::string_view> names = {"cloud.availability_zone", "cloud.region"};
  return names;
}

std::string text_of(const otlp::Resource& resource, std::string_view name) {
  const otlp::AnyValue* value = resource.attributes.find(name);
  return value == nullptr ? std::string() : value->to_text();
}

bool has(const otlp::Resource& resource, std::string_view name) {
  return resource.attributes.find(name) != nullptr;
}

MonitoredResource make(const char* type, const otlp::Resource& resource,
                       std::initializer_list<LabelSource> sources) {
  MonitoredResource made{.type = type};
  for (const LabelSource& source : sources) {
    std::string value;
    for (const std::string_view name : source.attributes) {
      value = text_of(resource, name);
      if (!value.empty() && !value.starts_with(unknown_service)) break;
    }
    if (value.empty() &&
        std::ranges::find(source.attributes, service_name) != source.attributes.end()) {
      value = text_of(resource, service_name);
    }
    made.labels[source.label] = valid_utf8(value.empty() ? source.otherwise : value);
  }
  return made;
}

MonitoredResource make_kubernetes(const otlp::Resource& resource) {
  const LabelSource location{"location", place_attributes()};
  const LabelSource cluster{"cluster_name", {"k8s.cluster.name"}};
  const LabelSource name_space{"namespace_name", {"k8s.namespace.name"}};
  const LabelSource pod{"pod_name", {"k8s.pod.name"}};
  if (has(resource, "k8s.container.name")) {
    return make("k8s_container", resource,
                {location, cluster, name_space, pod, {"container_name", {"k8s.container.name"}}});
  }
  if (has(resource, "k8s.pod.name")) {
    return make("k8s_pod", resource, {location, cluster, name_space, pod});
  }
  if (has(resource, "k8s.node.name")) {
    return make("k8s_node", resource, {location, cluster, {"node_name", {"k8s.node.name"}}});
  }
  return make("k8s_cluster", resource, {location, cluster});
}

}  // namespace

MonitoredResource monitored_resource_of(const otlp::Resource& resource, Service service) {
  const std::string platform = text_of(resource, "cloud.platform");
  if (platform == "gcp_app_engine") {
    const LabelSource location{"location", place_attributes()};
    const LabelSource module{"module_id", {"faas.name"}};
    const LabelSource version{"version_id", {"faas.version"}};
    if (service == Service::logging) return make("gae_app", resource, {location, module, version});
    return make("gae_instance", resource,
                {location, module, version, {"instance_id", {"faas.instance"}}});
  }
  if (platform == "gcp_compute_engine") {
    return make("gce_instance", resource,
                {{"zone", {"cloud.availability_zone"}}, {"instance_id", {"host.id"}}});
  }
  if (platform == "aws_ec2") {
    return make("aws_ec2_instance", resource,
                {{"instance_id", {"host.id"}},
                 {"region", place_attributes()},
                 {"aws_account", {"cloud.account.id"}}});
  }
  if (platform == "gcp_bare_metal_solution") {
    return make("baremetalsolution.googleapis.com/Instance", resource,
                {{"location", {"cloud.region"}}, {"instance_id", {"host.id"}}});
  }
  if (has(resource, "k8s.cluster.name")) return make_kubernetes(resource);
  const LabelSource location{"location", place_attributes(), "global"};
  const LabelSource name_space{"namespace", {"service.namespace"}};
  const bool is_task = (has(resource, service_name) && has(resource, "service.instance.id")) ||
                       (has(resource, "faas.name") && has(resource, "faas.instance"));
  if (is_task) {
    return make("generic_task", resource,
                {location,
                 name_space,
                 {"job", {service_name, "faas.name"}},
                 {"task_id", {"service.instance.id", "faas.instance"}}});
  }
  return make("generic_node", resource,
              {location, name_space, {"node_id", {"host.id", "host.name"}}});
}

MonitoredResource prometheus_target_of(const otlp::Resource& resource) {
  const std::string platform = text_of(resource, "cloud.platform");
  const char* const cluster = platform == "gcp_compute_engine" ? "__gce__"
                              : platform == "gcp_cloud_run"    ? "__run__"
                                                               : "";
  MonitoredResource target =
      make("prometheus_target", resource,
           {{"location", {"location", "cloud.availability_zone", "cloud.region"}},
            {"cluster", {"cluster", "k8s.cluster.name", "k8s.cluster.uid"}, cluster},
            {"namespace", {"namespace", "k8s.namespace.name"}},
            {"job",
             {"job", service_name, "faas.name", "k8s.deployment.name", "k8s.statefulset.name",
              "k8s.daemonset.name", "k8s.job.name", "k8s.cronjob.name"}},
            {"instance",
             {"instance", "service.instance.id", "faas.instance", "k8s.pod.name", "host.id"}}});
  if (const std::string group = text_of(resource, "service.namespace"); !group.empty())
    target.labels["job"].insert(0, valid_utf8(group) + "/");
  const bool is_pod = has(resource, "k8s.pod.name") && !has(resource, "instance") &&
                      !has(resource, "service.instance.id") && !has(resource, "faas.instance");
  if (is_pod && has(resource, "k8s.container.name"))
    target.labels["instance"] += "/" + valid_utf8(text_of(resource, "k8s.container.name"));
  return target;
}

void write_labels(ProtobufWriter& out, uint32_t field, const Labels& labels) {
  for (const auto& [name, value] : labels) {
    ProtobufWriter entry;
    entry.text(1, name);
    entry.text(2, value);
    out.message(field, entry);
  }
}

ProtobufWriter resource_message(const MonitoredResource& resource) {
  ProtobufWriter message;
  message.text(1, resource.type);
  write_labels(message, 2, resource.labels);
  return message;
}

std::string label_name(std::string_view attribute) {
  std::string name;
  for (const char c : attribute) {
    const bool is_kept = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    name += is_kept ? c : '_';
  }
  if (!name.empty() && name.front() >= '0' && name.front() <= '9') name.insert(0, "key_");
  return name;
}

Result<ResourceLabels> ResourceLabels::create(const std::vector<ResourceFilter>& filters,
                                              bool has_service_labels) {
  ResourceLabels labels;
  labels.has_service_labels_ = has_service_labels;
  for (const ResourceFilter& filter : filters) {
    TRY(auto expression, SearchExpression::create(filter.regex));
    labels.filters_.push_back({filter.prefix, std::move(expression)});
  }
  return labels;
}

Labels ResourceLabels::of(const otlp::Resource& resource) const {
  Labels labels;
  for (const otlp::KeyValue& pair : resource.attributes) {
    const bool is_of_service = pair.key == service_name || pair.key == "service.namespace" ||
                               pair.key == "service.instance.id";
    const bool is_wanted =
        (is_of_service && has_service_labels_) ||
        std::ranges::any_of(filters_, [&](const Filter& filter) {
          return pair.key.starts_with(filter.prefix) && filter.expression.matches(pair.key);
        });
    std::string value = is_wanted ? valid_utf8(pair.value.to_text()) : std::string();
    if (is_wanted && (!is_of_service || !value.empty())) {
      labels[std::string(pair.key)] = std::move(value);
    }
  }
  return labels;
}

std::string project_of(const otlp::Resource& resource, const std::string& usual) {
  std::string own = text_of(resource, "gcp.project.id");
  return own.empty() ? usual : own;
}

}  // namespace alloy::otelcol::exporter_googlecloud
