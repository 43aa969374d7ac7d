// The arguments of otelcol.processor.resourcedetection.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "components/otelcol/processor/resourcedetection/toggles.h"
#include "components/otelcol/shared/arguments/tls_arguments.h"
#include "components/otelcol/shared/consumer.h"
#include "values/secret.h"

namespace alloy::otelcol::resourcedetection {

inline constexpr std::string_view insists =
    "As the argument of that name outside, for this detector.";

template <const auto& attributes>
struct PlainDetector {
  Toggles<attributes> resource_attributes;

  static constexpr auto schema() {
    return fields(
        block<&PlainDetector::resource_attributes>("resource_attributes", "Attributes to add."));
  }
  bool operator==(const PlainDetector&) const = default;
};

template <const auto& attributes>
struct StrictDetector {
  bool fail_on_missing_metadata = false;
  Toggles<attributes> resource_attributes;

  static constexpr auto schema() {
    using T = StrictDetector;
    return fields(optional<&T::fail_on_missing_metadata>("fail_on_missing_metadata", insists),
                  block<&T::resource_attributes>("resource_attributes", "Attributes to add."));
  }
  bool operator==(const StrictDetector&) const = default;
};

struct Ec2Arguments {
  std::vector<std::string> tags;
  Toggles<ec2_attributes> resource_attributes;
  int64_t max_attempts = 3;
  Duration max_backoff = 20s;
  bool fail_on_missing_metadata = false;
  bool tags_from_imds = false;

  static constexpr auto schema() {
    using T = Ec2Arguments;
    return fields(optional<&T::tags>("tags", "Regular expressions for the instance's tags to add."),
                  block<&T::resource_attributes>("resource_attributes", "Attributes to add."),
                  optional<&T::max_attempts>("max_attempts", "Maximum number of attempts."),
                  optional<&T::max_backoff>("max_backoff", "Maximum delay between attempts."),
                  optional<&T::fail_on_missing_metadata>("fail_on_missing_metadata", insists),
                  optional<&T::tags_from_imds>(
                      "tags_from_imds",
                      "Whether to read tags from the metadata service instead of EC2's API."));
  }
  bool operator==(const Ec2Arguments&) const = default;
};

struct EksArguments {
  Toggles<eks_attributes> resource_attributes;
  std::string node_from_env_var = "K8S_NODE_NAME";

  static constexpr auto schema() {
    using T = EksArguments;
    return fields(
        block<&T::resource_attributes>("resource_attributes", "Attributes to add."),
        optional<&T::node_from_env_var>(
            "node_from_env_var", "Environment variable that contains the name of the node."));
  }
  bool operator==(const EksArguments&) const = default;
};

struct AzureArguments {
  Toggles<azure_attributes> resource_attributes;
  std::vector<std::string> tags;

  static constexpr auto schema() {
    using T = AzureArguments;
    return fields(block<&T::resource_attributes>("resource_attributes", "Attributes to add."),
                  optional<&T::tags>("tags", "Regular expressions for the machine's tags to add."));
  }
  bool operator==(const AzureArguments&) const = default;
};

struct ConsulArguments {
  std::string address;
  std::string datacenter;
  Secret token;
  std::string name_space;
  std::vector<std::string> meta;
  Toggles<consul_attributes> resource_attributes;

  static constexpr auto schema() {
    using T = ConsulArguments;
    return fields(optional<&T::address>(
                      "address", "Address of the agent as host:port; 127.0.0.1:8500 by default."),
                  optional<&T::datacenter>("datacenter", "Datacenter to query."),
                  optional<&T::token>("token", "Token for the requests."),
                  optional<&T::name_space>("namespace", "Namespace to query."),
                  optional<&T::meta>("meta", "Metadata of the agent to add."),
                  block<&T::resource_attributes>("resource_attributes", "Attributes to add."));
  }
  bool operator==(const ConsulArguments&) const = default;
};

struct SystemArguments {
  std::vector<std::string> hostname_sources = {"dns", "os"};
  Toggles<system_attributes> resource_attributes;

  static constexpr auto schema() {
    using T = SystemArguments;
    return fields(
        optional<&T::hostname_sources>(
            "hostname_sources", "Sources of the host name, in order: dns, os, cname or lookup."),
        block<&T::resource_attributes>("resource_attributes", "Attributes to add."));
  }
  Result<> validate() const {
    for (const std::string& source : hostname_sources) {
      if (source != "dns" && source != "os" && source != "cname" && source != "lookup") {
        return fail("invalid hostname source: " + source);
      }
    }
    return {};
  }
  bool operator==(const SystemArguments&) const = default;
};

struct OpenshiftArguments {
  std::string address;
  std::string token;
  std::optional<TlsClientArguments> tls;
  Toggles<openshift_attributes> resource_attributes;

  static constexpr auto schema() {
    using T = OpenshiftArguments;
    return fields(
        optional<&T::address>("address", "URL of the API; by default, that of this cluster."),
        optional<&T::token>("token", "Token for the requests; by default, that of this pod.")
            .hidden(),
        block<&T::tls>("tls", "TLS settings for the requests."),
        block<&T::resource_attributes>("resource_attributes", "Attributes to add."));
  }
  bool operator==(const OpenshiftArguments&) const = default;
};

struct KubernetesNodeArguments {
  std::string auth_type = "none";
  std::string context;
  std::string node_from_env_var = "K8S_NODE_NAME";
  Toggles<kubernetes_node_attributes> resource_attributes;

  static constexpr auto schema() {
    using T = KubernetesNodeArguments;
    return fields(
        optional<&T::auth_type>(
            "auth_type", "serviceAccount or kubeConfig; by default, whichever is available."),
        optional<&T::context>("context",
                              "Context in the kubeconfig file; by default, the current one."),
        optional<&T::node_from_env_var>("node_from_env_var",
                                        "Environment variable that contains the name of the node."),
        block<&T::resource_attributes>("resource_attributes", "Attributes to add."));
  }
  bool operator==(const KubernetesNodeArguments&) const = default;
};

struct KubeadmArguments {
  std::string auth_type = "none";
  std::string context;
  Toggles<kubeadm_attributes> resource_attributes;

  static constexpr auto schema() {
    using T = KubeadmArguments;
    return fields(
        optional<&T::auth_type>(
            "auth_type", "serviceAccount or kubeConfig; by default, whichever is available."),
        optional<&T::context>("context",
                              "Context in the kubeconfig file; by default, the current one."),
        block<&T::resource_attributes>("resource_attributes", "Attributes to add."));
  }
  bool operator==(const KubeadmArguments&) const = default;
};

struct DynatraceArguments {
  static constexpr auto schema() { return fields(); }
  bool operator==(const DynatraceArguments&) const = default;
};

struct NovaArguments {
  bool fail_on_missing_metadata = false;
  std::vector<std::string> labels;
  Toggles<nova_attributes> resource_attributes;

  static constexpr auto schema() {
    using T = NovaArguments;
    return fields(optional<&T::fail_on_missing_metadata>("fail_on_missing_metadata", insists),
                  optional<&T::labels>("labels", "Regular expressions for metadata to add."),
                  block<&T::resource_attributes>("resource_attributes", "Attributes to add."));
  }
  bool operator==(const NovaArguments&) const = default;
};

struct Arguments {
  std::vector<std::string> detectors = {"env"};
  bool override_existing = true;
  bool fail_on_missing_metadata = false;
  Ec2Arguments ec2;
  PlainDetector<ecs_attributes> ecs;
  EksArguments eks;
  PlainDetector<elasticbeanstalk_attributes> elasticbeanstalk;
  PlainDetector<lambda_attributes> lambda;
  PlainDetector<akamai_attributes> akamai;
  AzureArguments azure;
  PlainDetector<aks_attributes> aks;
  ConsulArguments consul;
  PlainDetector<docker_attributes> docker;
  PlainDetector<digitalocean_attributes> digitalocean;
  PlainDetector<gcp_attributes> gcp;
  PlainDetector<heroku_attributes> heroku;
  PlainDetector<hetzner_attributes> hetzner;
  SystemArguments system;
  OpenshiftArguments openshift;
  KubernetesNodeArguments kubernetes_node;
  KubeadmArguments kubeadm;
  DynatraceArguments dynatrace;
  NovaArguments nova;
  PlainDetector<oraclecloud_attributes> oraclecloud;
  PlainDetector<scaleway_attributes> scaleway;
  StrictDetector<upcloud_attributes> upcloud;
  StrictDetector<vultr_attributes> vultr;
  StrictDetector<tencent_cvm_attributes> tencent_cvm;
  StrictDetector<alibaba_ecs_attributes> alibaba_ecs;
  Duration refresh_interval = 0s;
  std::string proxy_url;
  std::map<std::string, Secret> headers;
  Duration timeout = 5s;
  OutputArguments output;
  DebugMetricsArguments debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::detectors>(
            "detectors",
            "Detectors to run. If several provide an attribute, the first one counts."),
        optional<&T::override_existing>("override", "Whether to replace existing attributes."),
        optional<&T::fail_on_missing_metadata>(
            "fail_on_missing_metadata",
            "Whether detectors that find nothing retry until the timeout. If that fails, the "
            "component is unhealthy."),
        block<&T::ec2>("ec2", "Settings for Amazon EC2."),
        block<&T::ecs>("ecs", "Settings for Amazon ECS."),
        block<&T::eks>("eks", "Settings for Amazon EKS."),
        block<&T::elasticbeanstalk>("elasticbeanstalk", "Settings for AWS Elastic Beanstalk."),
        block<&T::lambda>("lambda", "Settings for AWS Lambda."),
        block<&T::akamai>("akamai", "Settings for Akamai Cloud."),
        block<&T::azure>("azure", "Settings for Azure."),
        block<&T::aks>("aks", "Settings for Azure AKS."),
        block<&T::consul>("consul", "Settings for Consul."),
        block<&T::docker>("docker", "Settings for Docker."),
        block<&T::digitalocean>("digitalocean", "Settings for DigitalOcean."),
        block<&T::gcp>("gcp", "Settings for Google Cloud."),
        block<&T::heroku>("heroku", "Settings for Heroku."),
        block<&T::hetzner>("hetzner", "Settings for Hetzner Cloud."),
        block<&T::system>("system", "Settings for this machine."),
        block<&T::openshift>("openshift", "Settings for OpenShift."),
        block<&T::kubernetes_node>("kubernetes_node",
                                   "Settings for the Kubernetes node of this pod."),
        block<&T::kubeadm>("kubeadm", "Settings for clusters that kubeadm has created."),
        block<&T::dynatrace>("dynatrace", "Settings for Dynatrace."),
        block<&T::nova>("nova", "Settings for OpenStack Nova."),
        block<&T::oraclecloud>("oraclecloud", "Settings for Oracle Cloud."),
        block<&T::scaleway>("scaleway", "Settings for Scaleway."),
        block<&T::upcloud>("upcloud", "Settings for UpCloud."),
        block<&T::vultr>("vultr", "Settings for Vultr."),
        block<&T::tencent_cvm>("tencent_cvm", "Settings for Tencent Cloud."),
        block<&T::alibaba_ecs>("alibaba_ecs", "Settings for Alibaba Cloud."),
        optional<&T::timeout>("timeout", "Timeout for the detectors."),
        optional<&T::refresh_interval>("refresh_interval",
                                       "How often to detect again; 0 means never.")
            .ours(),
        optional<&T::proxy_url>("proxy_url", "URL of a proxy for the request for EC2's tags.")
            .hidden(Secrecy::url)
            .ours(),
        optional<&T::headers>("headers", "Headers of the request for EC2's tags.").ours(),
        required_block<&T::output>("output", "Components that receive the telemetry."),
        block<&T::debug_metrics>("debug_metrics", "The component's own metrics."));
  }
  Result<> validate() const;
};

}  // namespace alloy::otelcol::resourcedetection
