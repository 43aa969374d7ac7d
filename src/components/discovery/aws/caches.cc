// The role elasticache finds the nodes of caches, and caches without servers.
#include "components/discovery/aws/query_api.h"
#include "components/discovery/aws/roles.h"
#include "components/discovery/aws/side_by_side.h"

namespace alloy::discovery::aws_roles {
namespace {

constexpr LabelledElement cache_elements[] = {
    {"arn", "ARN"},
    {"at_rest_encryption_enabled", "AtRestEncryptionEnabled"},
    {"auth_token_enabled", "AuthTokenEnabled"},
    {"auth_token_last_modified", "AuthTokenLastModifiedDate"},
    {"auto_minor_version_upgrade", "AutoMinorVersionUpgrade"},
    {"cache_cluster_create_time", "CacheClusterCreateTime"},
    {"cache_cluster_id", "CacheClusterId"},
    {"cache_cluster_status", "CacheClusterStatus"},
    {"cache_node_type", "CacheNodeType"},
    {"cache_parameter_group", "CacheParameterGroup/CacheParameterGroupName"},
    {"cache_subnet_group_name", "CacheSubnetGroupName"},
    {"client_download_landing_page", "ClientDownloadLandingPage"},
    {"configuration_endpoint_address", "ConfigurationEndpoint/Address"},
    {"configuration_endpoint_port", "ConfigurationEndpoint/Port"},
    {"engine", "Engine"},
    {"engine_version", "EngineVersion"},
    {"ip_discovery", "IpDiscovery"},
    {"network_type", "NetworkType"},
    {"notification_topic_arn", "NotificationConfiguration/TopicArn"},
    {"notification_topic_status", "NotificationConfiguration/TopicStatus"},
    {"num_cache_nodes", "NumCacheNodes"},
    {"pending_modified_values_auth_token_status", "PendingModifiedValues/AuthTokenStatus"},
    {"pending_modified_values_cache_node_type", "PendingModifiedValues/CacheNodeType"},
    {"pending_modified_values_engine_version", "PendingModifiedValues/EngineVersion"},
    {"pending_modified_values_num_cache_nodes", "PendingModifiedValues/NumCacheNodes"},
    {"pending_modified_values_transit_encryption_enabled",
     "PendingModifiedValues/TransitEncryptionEnabled"},
    {"pending_modified_values_transit_encryption_mode",
     "PendingModifiedValues/TransitEncryptionMode"},
    {"preferred_availability_zone", "PreferredAvailabilityZone"},
    {"preferred_maintenance_window", "PreferredMaintenanceWindow"},
    {"preferred_outpost_arn", "PreferredOutpostArn"},
    {"replication_group_id", "ReplicationGroupId"},
    {"replication_group_log_delivery_enabled", "ReplicationGroupLogDeliveryEnabled"},
    {"snapshot_retention_limit", "SnapshotRetentionLimit"},
    {"snapshot_window", "SnapshotWindow"},
    {"transit_encryption_enabled", "TransitEncryptionEnabled"},
    {"transit_encryption_mode", "TransitEncryptionMode"},
};

constexpr LabelledElement node_elements[] = {
    {"availability_zone", "CustomerAvailabilityZone"},
    {"create_time", "CacheNodeCreateTime"},
    {"customer_outpost_arn", "CustomerOutpostArn"},
    {"endpoint_address", "Endpoint/Address"},
    {"endpoint_port", "Endpoint/Port"},
    {"id", "CacheNodeId"},
    {"parameter_group_status", "ParameterGroupStatus"},
    {"source_cache_node_id", "SourceCacheNodeId"},
    {"status", "CacheNodeStatus"},
};

constexpr LabelledElement serverless_elements[] = {
    {"arn", "ARN"},
    {"cache_usage_limit_data_storagemaximum", "CacheUsageLimits/DataStorage/Maximum"},
    {"cache_usage_limit_data_storageminimum", "CacheUsageLimits/DataStorage/Minimum"},
    {"cache_usage_limit_data_storageunit", "CacheUsageLimits/DataStorage/Unit"},
    {"cache_usage_limit_ecpu_per_secondmaximum", "CacheUsageLimits/ECPUPerSecond/Maximum"},
    {"cache_usage_limit_ecpu_per_secondminimum", "CacheUsageLimits/ECPUPerSecond/Minimum"},
    {"create_time", "CreateTime"},
    {"daily_snapshot_time", "DailySnapshotTime"},
    {"description", "Description"},
    {"endpoint_address", "Endpoint/Address"},
    {"endpoint_port", "Endpoint/Port"},
    {"endpoint_reader_address", "ReaderEndpoint/Address"},
    {"endpoint_reader_port", "ReaderEndpoint/Port"},
    {"engine", "Engine"},
    {"full_engine_version", "FullEngineVersion"},
    {"kms_key_id", "KmsKeyId"},
    {"major_engine_version", "MajorEngineVersion"},
    {"name", "ServerlessCacheName"},
    {"snapshot_retention_limit", "SnapshotRetentionLimit"},
    {"status", "Status"},
    {"user_group_id", "UserGroupId"},
};

// A cache may write logs to several places: each label ends with the number of its place.
constexpr LabelledElement log_elements[] = {
    {"delivery_stream", "DestinationDetails/KinesisFirehoseDetails/DeliveryStream"},
    {"destination_type", "DestinationType"},
    {"log_format", "LogFormat"},
    {"log_group", "DestinationDetails/CloudWatchLogsDetails/LogGroup"},
    {"log_type", "LogType"},
    {"message", "Message"},
    {"status", "Status"},
};
constexpr LabelledElement security_group_elements[] = {{"id", "SecurityGroupId"},
                                                       {"status", "Status"}};

constexpr std::string_view cache_prefix = "__meta_elasticache_cache_cluster_";
constexpr std::string_view serverless_prefix = "__meta_elasticache_serverless_cache_";

// Labels the elements of a list as "<prefix>id_0", "<prefix>id_1" and so on.
void put_numbered(TargetBuilder& builder, const std::string& prefix,
                  std::span<const XmlElement> list, std::span<const LabelledElement> elements) {
  for (size_t i = 0; i < list.size(); ++i)
    for (const LabelledElement& element : elements) {
      const std::string label = fmt::format("{}_{}", element.label, i);
      put_elements(builder, prefix, list[i], std::array{LabelledElement{label, element.path}});
    }
}

void put_numbered(TargetBuilder& builder, std::string_view name,
                  std::span<const XmlElement> texts) {
  for (size_t i = 0; i < texts.size(); ++i)
    builder.put_copy(fmt::format("{}{}_{}", serverless_prefix, name, i), texts[i].text);
}

void put_address(TargetBuilder& builder, const XmlElement& endpoint) {
  const std::string& host = endpoint["Address"].text;
  if (!host.empty())
    builder.put_copy("__address__", join_host_port(host, std::string_view(endpoint["Port"].text)));
}

Target serverless_target(const XmlElement& cache, std::span<const XmlElement> tags) {
  TargetBuilder builder;
  builder.put("__meta_elasticache_deployment_option", "serverless");
  put_elements(builder, serverless_prefix, cache, serverless_elements);
  put_numbered(builder, "security_group_id", cache["SecurityGroupIds"].children);
  put_numbered(builder, "subnet_id", cache["SubnetIds"].children);
  put_tags(builder, fmt::format("{}tag_", serverless_prefix), tags);
  put_address(builder, cache["Endpoint"]);
  return builder.build();
}

std::vector<Target> node_targets(const XmlElement& cache, std::span<const XmlElement> tags) {
  std::vector<Target> targets;
  for (const XmlElement& node : cache["CacheNodes"].children) {
    TargetBuilder builder;
    builder.put("__meta_elasticache_deployment_option", "node");
    put_elements(builder, cache_prefix, cache, cache_elements);
    put_numbered(builder, fmt::format("{}log_delivery_configuration_", cache_prefix),
                 cache["LogDeliveryConfigurations"].children, log_elements);
    put_numbered(builder, fmt::format("{}security_group_membership_", cache_prefix),
                 cache["SecurityGroups"].children, security_group_elements);
    std::vector<std::string_view> leaving;
    for (const XmlElement& id : cache["PendingModifiedValues"]["CacheNodeIdsToRemove"].children)
      leaving.push_back(id.text);
    if (!leaving.empty())
      builder.put_copy(
          fmt::format("{}pending_modified_values_cache_node_ids_to_remove", cache_prefix),
          fmt::format("{}", fmt::join(leaving, ",")));
    put_tags(builder, fmt::format("{}tag_", cache_prefix), tags);
    put_elements(builder, fmt::format("{}node_", cache_prefix), node, node_elements);
    put_address(builder, node["Endpoint"]);
    targets.push_back(builder.build());
  }
  return targets;
}

// Holds the names of the wanted caches. The ARN of a cache says which kind it is of:
// "arn:aws:elasticache:eu-west-1:123456789012:serverlesscache:name".
struct WantedCaches {
  std::vector<std::string> clusters;
  std::vector<std::string> serverless;
};

Result<WantedCaches> read_wanted(std::span<const std::string> resources) {
  WantedCaches wanted;
  for (const std::string& resource : resources) {
    const std::vector<std::string_view> parts = split(resource, ':');
    const std::string_view kind = parts.size() < 7 ? std::string_view() : parts[5];
    if (kind == "serverlesscache") {
      wanted.serverless.emplace_back(parts[6]);
    } else if (kind == "replicationgroup" || kind == "cluster") {
      wanted.clusters.emplace_back(parts[6]);
    } else {
      return fail(fmt::format("{} in clusters is not the ARN of a cache", quote(resource)));
    }
  }
  return wanted;
}

class Caches final : public RefreshDiscoverer {
 public:
  Caches(AwsApi api, RoleOptions options, WantedCaches wanted, const DiscoveryContext& context)
      : RefreshDiscoverer("elasticache", options.refresh_interval, context),
        api_(std::move(api), "2015-02-02"),
        wanted_(std::move(wanted)),
        requests_at_once_(options.requests_at_once) {}

 private:
  struct Kind {
    std::string action;
    std::string_view list;
    std::string_view marker;
    std::string name;  // The request parameter that selects one cache.
    QueryApi::Parameters parameters;
  };
  Task<Result<std::vector<TargetGroup>>> refresh(StopToken stop) override;
  Task<Result<std::vector<XmlElement>>> find(Kind kind, std::vector<std::string> wanted,
                                             StopToken stop);
  Task<Result<std::vector<Target>>> describe(const XmlElement* cache, bool is_serverless,
                                             StopToken stop);

  QueryApi api_;
  WantedCaches wanted_;
  size_t requests_at_once_;
};

Task<Result<std::vector<XmlElement>>> Caches::find(Kind kind, std::vector<std::string> wanted,
                                                   StopToken stop) {
  if (wanted.empty()) {
    // If only caches of the other kind (cluster or serverless) are named, this kind is skipped.
    const bool wants_all = wanted_.clusters.empty() && wanted_.serverless.empty();
    if (!wants_all) co_return std::vector<XmlElement>();
    co_return co_await api_.list(kind.action, kind.parameters, kind.list, stop, kind.marker);
  }
  const auto look = [&](size_t index) {
    QueryApi::Parameters parameters = kind.parameters;
    parameters.emplace(kind.name, wanted[index]);
    return api_.list(kind.action, std::move(parameters), kind.list, stop, kind.marker);
  };
  CO_TRY(auto found,
         co_await side_by_side<std::vector<XmlElement>>(wanted.size(), requests_at_once_, look));
  co_return joined(std::move(found));
}

Task<Result<std::vector<Target>>> Caches::describe(const XmlElement* cache, bool is_serverless,
                                                   StopToken stop) {
  std::vector<XmlElement> tags;
  if (cache->has("ARN")) {
    const std::string& name = (*cache)["ARN"].text;
    CO_TRY(tags, co_await api_.list("ListTagsForResource", {{"ResourceName", name}}, "TagList",
                                    std::move(stop)));
  }
  if (!is_serverless) co_return node_targets(*cache, tags);
  co_return std::vector<Target>{serverless_target(*cache, tags)};
}

Task<Result<std::vector<TargetGroup>>> Caches::refresh(StopToken stop) {
  CO_TRY(const auto clusters, co_await find({.action = "DescribeCacheClusters",
                                             .list = "CacheClusters",
                                             .marker = "Marker",
                                             .name = "CacheClusterId",
                                             .parameters = {{"ShowCacheNodeInfo", "true"}}},
                                            wanted_.clusters, stop));
  CO_TRY(const auto serverless, co_await find({.action = "DescribeServerlessCaches",
                                               .list = "ServerlessCaches",
                                               .marker = "NextToken",
                                               .name = "ServerlessCacheName",
                                               .parameters = {}},
                                              wanted_.serverless, stop));
  const auto look = [&](size_t index) {
    const bool is_serverless = index >= clusters.size();
    return describe(is_serverless ? &serverless[index - clusters.size()] : &clusters[index],
                    is_serverless, stop);
  };
  CO_TRY(auto found, co_await side_by_side<std::vector<Target>>(clusters.size() + serverless.size(),
                                                                requests_at_once_, look));
  co_return single_group(api_.region(), joined(std::move(found)));
}

}  // namespace

MadeDiscoverer make_caches(AwsPlace place, RoleOptions options, const DiscoveryContext& context) {
  TRY(auto wanted, read_wanted(options.clusters));
  TRY(auto api, AwsApi::create(std::move(place), "elasticache", context));
  return std::make_unique<Caches>(std::move(api), std::move(options), std::move(wanted), context);
}

}  // namespace alloy::discovery::aws_roles
