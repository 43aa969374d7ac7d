// The `resource_attributes` blocks of otelcol.processor.resourcedetection: which attributes of a
// detector are added.
#pragma once

#include <array>
#include <optional>
#include <string_view>

#include "components/otelcol/shared/arguments/table_blocks.h"

namespace alloy::otelcol::resourcedetection {

struct KnownAttribute {
  static constexpr std::string_view description = "Whether this attribute is added.";

  std::string_view name;
  bool is_usual = true;  // The attribute is enabled by default.
};

struct Toggle {
  bool enabled = false;

  static constexpr auto schema() {
    return fields(required<&Toggle::enabled>("enabled", "Whether to add the attribute."));
  }
  bool operator==(const Toggle&) const = default;
};

// The blocks that enable or disable each resource attribute of a detector.
template <const auto& attributes>
struct Toggles {
  std::array<std::optional<Toggle>, attributes.size()> chosen;

  static constexpr auto schema() { return blocks_of_table<Toggles, attributes>(); }
  bool adds(std::string_view name) const {
    for (size_t i = 0; i < attributes.size(); ++i) {
      if (attributes[i].name != name) continue;
      return chosen[i] ? chosen[i]->enabled : attributes[i].is_usual;
    }
    return false;
  }
  bool operator==(const Toggles&) const = default;
};

inline constexpr auto ec2_attributes = std::to_array<KnownAttribute>({{"cloud.account.id"},
                                                                      {"cloud.availability_zone"},
                                                                      {"cloud.platform"},
                                                                      {"cloud.provider"},
                                                                      {"cloud.region"},
                                                                      {"host.id"},
                                                                      {"host.image.id"},
                                                                      {"host.name"},
                                                                      {"host.type"}});
inline constexpr auto ecs_attributes = std::to_array<KnownAttribute>({{"aws.ecs.cluster.arn"},
                                                                      {"aws.ecs.launchtype"},
                                                                      {"aws.ecs.task.arn"},
                                                                      {"aws.ecs.task.family"},
                                                                      {"aws.ecs.task.id"},
                                                                      {"aws.ecs.task.revision"},
                                                                      {"aws.log.group.arns"},
                                                                      {"aws.log.group.names"},
                                                                      {"aws.log.stream.arns"},
                                                                      {"aws.log.stream.names"},
                                                                      {"cloud.account.id"},
                                                                      {"cloud.availability_zone"},
                                                                      {"cloud.platform"},
                                                                      {"cloud.provider"},
                                                                      {"cloud.region"}});
inline constexpr auto eks_attributes = std::to_array<KnownAttribute>({{"cloud.account.id", false},
                                                                      {"cloud.platform"},
                                                                      {"cloud.provider"},
                                                                      {"k8s.cluster.name", false}});
inline constexpr auto elasticbeanstalk_attributes =
    std::to_array<KnownAttribute>({{"cloud.platform"},
                                   {"cloud.provider"},
                                   {"deployment.environment"},
                                   {"service.instance.id"},
                                   {"service.version"}});
inline constexpr auto lambda_attributes = std::to_array<KnownAttribute>({{"aws.log.group.names"},
                                                                         {"aws.log.stream.names"},
                                                                         {"cloud.platform"},
                                                                         {"cloud.provider"},
                                                                         {"cloud.region"},
                                                                         {"faas.instance"},
                                                                         {"faas.max_memory"},
                                                                         {"faas.name"},
                                                                         {"faas.version"}});
inline constexpr auto akamai_attributes = std::to_array<KnownAttribute>(
    {{"cloud.provider"}, {"cloud.region"}, {"host.id"}, {"host.name"}});
inline constexpr auto azure_attributes =
    std::to_array<KnownAttribute>({{"azure.resourcegroup.name"},
                                   {"azure.vm.name"},
                                   {"azure.vm.scaleset.name"},
                                   {"azure.vm.size"},
                                   {"cloud.account.id"},
                                   {"cloud.platform"},
                                   {"cloud.provider"},
                                   {"cloud.region"},
                                   {"cloud.availability_zone", false},
                                   {"host.id"},
                                   {"host.name"}});
inline constexpr auto aks_attributes = std::to_array<KnownAttribute>(
    {{"cloud.platform"}, {"cloud.provider"}, {"k8s.cluster.name", false}});
inline constexpr auto consul_attributes =
    std::to_array<KnownAttribute>({{"cloud.region"}, {"host.id"}, {"host.name"}});
inline constexpr auto docker_attributes =
    std::to_array<KnownAttribute>({{"host.name"}, {"os.type"}});
inline constexpr auto digitalocean_attributes = std::to_array<KnownAttribute>(
    {{"cloud.provider"}, {"cloud.region"}, {"host.id"}, {"host.name"}});
inline constexpr auto gcp_attributes =
    std::to_array<KnownAttribute>({{"cloud.account.id"},
                                   {"cloud.availability_zone"},
                                   {"cloud.platform"},
                                   {"cloud.provider"},
                                   {"cloud.region"},
                                   {"faas.id"},
                                   {"faas.instance"},
                                   {"faas.name"},
                                   {"faas.version"},
                                   {"gcp.cloud_run.job.execution"},
                                   {"gcp.cloud_run.job.task_index"},
                                   {"gcp.gce.instance.hostname", false},
                                   {"gcp.gce.instance.name", false},
                                   {"gcp.gce.instance.group_manager.name"},
                                   {"gcp.gce.instance.group_manager.region"},
                                   {"gcp.gce.instance.group_manager.zone"},
                                   {"host.id"},
                                   {"host.name"},
                                   {"host.type"},
                                   {"k8s.cluster.name"}});
inline constexpr auto heroku_attributes =
    std::to_array<KnownAttribute>({{"cloud.provider"},
                                   {"heroku.app.id"},
                                   {"heroku.dyno.id"},
                                   {"heroku.release.commit"},
                                   {"heroku.release.creation_timestamp"},
                                   {"service.instance.id"},
                                   {"service.name"},
                                   {"service.version"}});
inline constexpr auto hetzner_attributes =
    std::to_array<KnownAttribute>({{"cloud.availability_zone"},
                                   {"cloud.provider"},
                                   {"cloud.region"},
                                   {"host.id"},
                                   {"host.name"}});
inline constexpr auto system_attributes =
    std::to_array<KnownAttribute>({{"host.arch", false},
                                   {"host.cpu.cache.l2.size", false},
                                   {"host.cpu.family", false},
                                   {"host.cpu.model.id", false},
                                   {"host.cpu.model.name", false},
                                   {"host.cpu.stepping", false},
                                   {"host.cpu.vendor.id", false},
                                   {"host.id", false},
                                   {"host.interface", false},
                                   {"host.ip", false},
                                   {"host.mac", false},
                                   {"host.name"},
                                   {"os.build.id", false},
                                   {"os.description", false},
                                   {"os.name", false},
                                   {"os.type"},
                                   {"os.version", false}});
inline constexpr auto openshift_attributes = std::to_array<KnownAttribute>(
    {{"cloud.platform"}, {"cloud.provider"}, {"cloud.region"}, {"k8s.cluster.name"}});
inline constexpr auto kubernetes_node_attributes =
    std::to_array<KnownAttribute>({{"k8s.node.name"}, {"k8s.node.uid"}});
inline constexpr auto kubeadm_attributes =
    std::to_array<KnownAttribute>({{"k8s.cluster.name"}, {"k8s.cluster.uid"}});
inline constexpr auto nova_attributes = std::to_array<KnownAttribute>({{"cloud.platform"},
                                                                       {"cloud.provider"},
                                                                       {"cloud.region"},
                                                                       {"cloud.availability_zone"},
                                                                       {"host.id"},
                                                                       {"host.name"},
                                                                       {"host.type"}});
inline constexpr auto oraclecloud_attributes =
    std::to_array<KnownAttribute>({{"cloud.platform"},
                                   {"cloud.provider"},
                                   {"cloud.region"},
                                   {"cloud.availability_zone"},
                                   {"host.id"},
                                   {"host.name"},
                                   {"host.type"},
                                   {"k8s.cluster.name"},
                                   {"oracle_cloud.realm"}});
inline constexpr auto scaleway_attributes =
    std::to_array<KnownAttribute>({{"cloud.account.id"},
                                   {"cloud.availability_zone"},
                                   {"cloud.platform"},
                                   {"cloud.provider"},
                                   {"cloud.region"},
                                   {"host.id"},
                                   {"host.image.id"},
                                   {"host.image.name"},
                                   {"host.name"},
                                   {"host.type"}});
inline constexpr auto upcloud_attributes = std::to_array<KnownAttribute>(
    {{"cloud.provider"}, {"cloud.region"}, {"host.id"}, {"host.name"}});
inline constexpr auto vultr_attributes = std::to_array<KnownAttribute>(
    {{"cloud.provider"}, {"cloud.region"}, {"host.id"}, {"host.name"}});
inline constexpr auto tencent_cvm_attributes =
    std::to_array<KnownAttribute>({{"cloud.account.id"},
                                   {"cloud.availability_zone"},
                                   {"cloud.platform"},
                                   {"cloud.provider"},
                                   {"cloud.region"},
                                   {"host.id"},
                                   {"host.image.id"},
                                   {"host.name"},
                                   {"host.type"}});
inline constexpr auto alibaba_ecs_attributes =
    std::to_array<KnownAttribute>({{"cloud.account.id"},
                                   {"cloud.availability_zone"},
                                   {"cloud.platform"},
                                   {"cloud.provider"},
                                   {"cloud.region"},
                                   {"host.id"},
                                   {"host.image.id"},
                                   {"host.name"},
                                   {"host.type"}});

}  // namespace alloy::otelcol::resourcedetection
