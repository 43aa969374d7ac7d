// The role msk finds the brokers and controllers of Kafka clusters.
#include "components/discovery/aws/roles.h"
#include "components/discovery/aws/side_by_side.h"
#include "components/shared/clouds/page_tokens.h"
#include "text/url_escape.h"

namespace alloy::discovery::aws_roles {
namespace {

void put_kafka(TargetBuilder& builder, std::string_view label, std::string_view value) {
  builder.put_copy(fmt::format("__meta_msk_{}", label), value);
}

void put_monitoring(TargetBuilder& builder, std::string_view label, JsonNode exporter) {
  if (exporter) put_kafka(builder, label, exporter["enabledInBroker"].boolean() ? "true" : "false");
}

void put_kafka_cluster(TargetBuilder& builder, JsonNode cluster) {
  put_kafka(builder, "cluster_name", cluster["clusterName"].text());
  put_kafka(builder, "cluster_arn", cluster["clusterArn"].text());
  put_kafka(builder, "cluster_state", cluster["state"].text());
  put_kafka(builder, "cluster_type", cluster["clusterType"].text());
  put_kafka(builder, "cluster_version", cluster["currentVersion"].text());
  const JsonNode software = cluster["provisioned"]["currentBrokerSoftwareInfo"];
  put_kafka(builder, "cluster_kafka_version", software["kafkaVersion"].text());
  if (const JsonNode configuration = software["configurationArn"])
    put_kafka(builder, "cluster_configuration_arn", configuration.text());
  if (const JsonNode revision = software["configurationRevision"])
    put_kafka(builder, "cluster_configuration_revision", revision.scalar_text());
  put_monitoring(builder, "cluster_jmx_exporter_enabled",
                 cluster["provisioned"]["openMonitoring"]["prometheus"]["jmxExporter"]);
  for (const auto& [key, value] : cluster["tags"].members())
    put_kafka(builder, "cluster_tag_" + sanitize_label_name(key), value.text());
}

// Adds a target for each endpoint of a node.
void add_node(std::vector<Target>& targets, JsonNode cluster, JsonNode node, int port) {
  const JsonNode broker = node["brokerNodeInfo"];
  const JsonNode controller = node["controllerNodeInfo"];
  if (!broker && !controller) return;
  const std::vector<std::string_view> endpoints =
      (broker ? broker : controller)["endpoints"].texts();
  for (size_t i = 0; i < endpoints.size(); ++i) {
    TargetBuilder builder;
    put_kafka_cluster(builder, cluster);
    put_kafka(builder, "node_arn", node["nodeARN"].text());
    put_kafka(builder, "node_added_time", node["addedToClusterTime"].text());
    put_kafka(builder, "node_instance_type", node["instanceType"].text());
    if (broker) {
      put_kafka(builder, "node_type", "BROKER");
      put_kafka(builder, "node_attached_eni", broker["attachedENIId"].text());
      put_kafka(builder, "broker_id", fmt::format("{:.0f}", broker["brokerId"].number()));
      put_kafka(builder, "broker_client_subnet", broker["clientSubnet"].text());
      put_kafka(builder, "broker_client_vpc_ip", broker["clientVpcIpAddress"].text());
      put_monitoring(builder, "broker_node_exporter_enabled",
                     cluster["provisioned"]["openMonitoring"]["prometheus"]["nodeExporter"]);
      put_kafka(builder, "broker_endpoint_index", std::to_string(i));
    } else {
      put_kafka(builder, "node_type", "CONTROLLER");
      put_kafka(builder, "controller_endpoint_index", std::to_string(i));
    }
    builder.put_copy("__address__", join_host_port(endpoints[i], port));
    targets.push_back(builder.build());
  }
}

class Brokers final : public RefreshDiscoverer {
 public:
  Brokers(AwsApi api, RoleOptions options, const DiscoveryContext& context)
      : RefreshDiscoverer("msk", options.refresh_interval, context),
        api_(std::move(api)),
        options_(std::move(options)) {}

 private:
  Task<Result<std::vector<TargetGroup>>> refresh(StopToken stop) override;
  // Calls `use` with each page of an answer.
  Task<Result<>> read_pages(std::string target, std::function<void(JsonNode)> use, StopToken stop);
  // Clusters are returned as JSON texts. The text of a cluster without nodes is empty.
  Task<Result<std::vector<std::string>>> find_clusters(StopToken stop);
  Task<Result<std::string>> find_cluster(std::string name, StopToken stop);
  Task<Result<std::vector<Target>>> find_nodes(std::string cluster, StopToken stop);

  AwsApi api_;
  RoleOptions options_;
};

Task<Result<>> Brokers::read_pages(std::string target, std::function<void(JsonNode)> use,
                                   StopToken stop) {
  std::string next;
  PageTokens tokens;
  do {
    std::string page = target;
    if (!next.empty()) page += "&nextToken=" + escape_url_part(next, UrlPart::query);
    CO_TRY(const std::string body,
           co_await api_.send({.method = "GET", .target = std::move(page)}, stop));
    CO_TRY(const auto document, JsonDocument::parse(body));
    use(document.root());
    next = document.root()["nextToken"].text();
    CO_TRY(tokens.add(next));
    CO_TRY(document.check());
  } while (!next.empty());
  co_return Result<>();
}

Task<Result<std::string>> Brokers::find_cluster(std::string name, StopToken stop) {
  const std::string target = "/api/v2/clusters/" + escape_url_part(name, UrlPart::path_segment);
  CO_TRY(const std::string body, co_await api_.send({.method = "GET", .target = target}, stop));
  CO_TRY(const auto document, JsonDocument::parse(body));
  const JsonNode cluster = document.root()["clusterInfo"];
  const bool has_nodes = cluster["clusterType"].text() == "PROVISIONED";
  CO_TRY(document.check());
  if (has_nodes) co_return cluster.minified();
  context().logger.warn("only provisioned clusters have nodes", {{"cluster", name}});
  co_return std::string();
}

Task<Result<std::vector<std::string>>> Brokers::find_clusters(StopToken stop) {
  const std::vector<std::string>& names = options_.clusters;
  if (!names.empty()) {
    co_return co_await side_by_side<std::string>(
        names.size(), options_.requests_at_once,
        [this, stop](size_t index) { return find_cluster(options_.clusters[index], stop); });
  }
  std::vector<std::string> clusters;
  const auto add = [&](JsonNode page) {
    for (const JsonNode cluster : page["clusterInfoList"].elements())
      clusters.push_back(cluster.minified());
  };
  CO_TRY(co_await read_pages("/api/v2/clusters?clusterTypeFilter=PROVISIONED&maxResults=100", add,
                             stop));
  co_return clusters;
}

Task<Result<std::vector<Target>>> Brokers::find_nodes(std::string cluster, StopToken stop) {
  std::vector<Target> targets;
  if (cluster.empty()) co_return targets;
  CO_TRY(const auto document, JsonDocument::parse(cluster));
  const std::string name =
      escape_url_part(document.root()["clusterArn"].text(), UrlPart::path_segment);
  const auto add = [&](JsonNode page) {
    for (const JsonNode node : page["nodeInfoList"].elements())
      add_node(targets, document.root(), node, options_.port);
  };
  CO_TRY(co_await read_pages(fmt::format("/v1/clusters/{}/nodes?maxResults=100", name), add, stop));
  CO_TRY(document.check());
  co_return targets;
}

Task<Result<std::vector<TargetGroup>>> Brokers::refresh(StopToken stop) {
  CO_TRY(const auto clusters, co_await find_clusters(stop));
  const auto look = [&](size_t index) { return find_nodes(clusters[index], stop); };
  CO_TRY(auto found, co_await side_by_side<std::vector<Target>>(clusters.size(),
                                                                options_.requests_at_once, look));
  co_return single_group(api_.region(), joined(std::move(found)));
}

}  // namespace

MadeDiscoverer make_brokers(AwsPlace place, RoleOptions options, const DiscoveryContext& context) {
  TRY(auto api, AwsApi::create(std::move(place), "kafka", context));
  return std::make_unique<Brokers>(std::move(api), std::move(options), context);
}

}  // namespace alloy::discovery::aws_roles
