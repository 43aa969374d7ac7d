#include "components/otelcol/exporter/datadog/tags.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

namespace alloy::otelcol::exporter_datadog {
namespace {

using NamePair = std::pair<std::string_view, std::string_view>;

constexpr NamePair service_names[] = {{"deployment.environment", "env"},
                                      {"deployment.environment.name", "env"},
                                      {"service.name", "service"},
                                      {"service.version", "version"},
                                      {"tags.datadoghq.com/env", "env"},
                                      {"tags.datadoghq.com/service", "service"},
                                      {"tags.datadoghq.com/version", "version"},
                                      {"app.kubernetes.io/name", "kube_app_name"},
                                      {"app.kubernetes.io/instance", "kube_app_instance"},
                                      {"app.kubernetes.io/version", "kube_app_version"},
                                      {"app.kubernetes.io/component", "kube_app_component"},
                                      {"app.kubernetes.io/part-of", "kube_app_part_of"},
                                      {"app.kubernetes.io/managed-by", "kube_app_managed_by"}};

constexpr NamePair container_names[] = {{"container.id", "container_id"},
                                        {"container.name", "container_name"},
                                        {"container.image.name", "image_name"},
                                        {"container.image.tag", "image_tag"},
                                        {"container.runtime", "runtime"},
                                        {"cloud.provider", "cloud_provider"},
                                        {"cloud.region", "region"},
                                        {"cloud.availability_zone", "zone"},
                                        {"aws.ecs.task.family", "task_family"},
                                        {"aws.ecs.task.arn", "task_arn"},
                                        {"aws.ecs.cluster.arn", "ecs_cluster_name"},
                                        {"aws.ecs.task.revision", "task_version"},
                                        {"aws.ecs.container.arn", "ecs_container_name"},
                                        {"k8s.container.name", "kube_container_name"},
                                        {"k8s.cluster.name", "kube_cluster_name"},
                                        {"k8s.deployment.name", "kube_deployment"},
                                        {"k8s.replicaset.name", "kube_replica_set"},
                                        {"k8s.statefulset.name", "kube_stateful_set"},
                                        {"k8s.daemonset.name", "kube_daemon_set"},
                                        {"k8s.job.name", "kube_job"},
                                        {"k8s.cronjob.name", "kube_cronjob"},
                                        {"k8s.namespace.name", "kube_namespace"},
                                        {"k8s.pod.name", "pod_name"}};

// Tags of Datadog's own that senders may use as they are.
constexpr std::string_view own_names[] = {"availability-zone",
                                          "cluster_name",
                                          "container_id",
                                          "container_name",
                                          "docker_image",
                                          "ecs_cluster_name",
                                          "env",
                                          "git.commit.sha",
                                          "git.repository_url",
                                          "image_id",
                                          "image_name",
                                          "image_tag",
                                          "kube_cluster_name",
                                          "kube_container_name",
                                          "kube_cronjob",
                                          "kube_daemon_set",
                                          "kube_deployment",
                                          "kube_job",
                                          "kube_namespace",
                                          "kube_replica_set",
                                          "kube_service",
                                          "kube_stateful_set",
                                          "language",
                                          "os_name",
                                          "os_version",
                                          "pod_name",
                                          "pod_phase",
                                          "region",
                                          "service",
                                          "short_image",
                                          "task_family",
                                          "task_name",
                                          "task_version",
                                          "version"};

constexpr std::string_view custom_prefix = "datadog.container.tag.";

std::string_view translated(std::span<const NamePair> names, std::string_view attribute) {
  const auto found = std::ranges::find(names, attribute, &NamePair::first);
  return found == names.end() ? std::string_view() : found->second;
}

std::string host_by_cloud(const otlp::Attributes& resource) {
  const std::string cloud = attribute_text(resource, "cloud.provider");
  const std::string id = attribute_text(resource, "host.id");
  const std::string name = attribute_text(resource, "host.name");
  if (cloud == "aws") {
    // AWS's default host names are not unique.
    const bool is_usual = name.starts_with("ip-") || name.starts_with("domu");
    return !name.empty() && !is_usual ? name : id;
  }
  if (cloud == "gcp") {
    const std::string project = attribute_text(resource, "cloud.account.id");
    const std::string short_name = name.substr(0, name.find('.'));
    return short_name.empty() || project.empty() ? short_name
                                                 : fmt::format("{}.{}", short_name, project);
  }
  if (cloud == "azure") return id.empty() ? name : id;
  return {};
}

std::string find_host(const otlp::Attributes& resource) {
  for (const char* name : {"host", "datadog.host.name"}) {
    if (std::string host = attribute_text(resource, name); !host.empty()) return host;
  }
  if (attribute_text(resource, "aws.ecs.launchtype") == "fargate") return {};
  if (std::string host = host_by_cloud(resource); !host.empty()) return host;
  if (const std::string node = attribute_text(resource, "k8s.node.name"); !node.empty()) {
    const std::string cluster = attribute_text(resource, "k8s.cluster.name");
    return cluster.empty() ? node : fmt::format("{}-{}", node, cluster);
  }
  const std::string id = attribute_text(resource, "host.id");
  return id.empty() ? attribute_text(resource, "host.name") : id;
}

}  // namespace

std::string attribute_text(const otlp::Attributes& attributes, std::string_view name) {
  const otlp::AnyValue* value = attributes.find(name);
  return value == nullptr ? std::string() : value->to_text();
}

std::string host_of(const otlp::Attributes& resource) {
  constexpr std::array<std::string_view, 6> nobody = {
      "0.0.0.0",      "127.0.0.1", "localhost", "localhost.localdomain", "localhost6.localdomain6",
      "ip6-localhost"};
  std::string host = find_host(resource);
  return std::ranges::find(nobody, host) == nobody.end() ? host : std::string();
}

std::vector<std::pair<std::string, std::string>> container_tags_of(
    const otlp::Attributes& resource) {
  std::vector<std::pair<std::string, std::string>> tags;
  for (const otlp::KeyValue& pair : resource) {
    std::string value = pair.value.to_text();
    if (value.empty()) continue;
    if (const std::string_view name = translated(container_names, pair.key); !name.empty()) {
      tags.emplace_back(name, std::move(value));
    } else if (pair.key.starts_with(custom_prefix)) {
      tags.emplace_back(pair.key.substr(custom_prefix.size()), std::move(value));
    }
  }
  return tags;
}

std::vector<std::string> tags_of(const otlp::Attributes& resource) {
  std::vector<std::string> tags;
  for (const otlp::KeyValue& pair : resource) {
    const std::string value = pair.value.to_text();
    if (value.empty()) continue;
    if (const std::string_view name = translated(service_names, pair.key); !name.empty()) {
      tags.push_back(fmt::format("{}:{}", name, value));
    }
    if (std::ranges::find(own_names, pair.key) != std::end(own_names)) {
      tags.push_back(fmt::format("{}:{}", pair.key, value));
    }
    if (pair.key == "os.type") tags.push_back("os.type:" + value);
    if (pair.key == "process.executable.name") tags.push_back("process.executable.name:" + value);
  }
  for (const auto& [name, value] : container_tags_of(resource)) {
    tags.push_back(fmt::format("{}:{}", name, value));
  }
  return tags;
}

}  // namespace alloy::otelcol::exporter_datadog
