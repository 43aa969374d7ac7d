#include "components/prometheus/exporter/cloudwatch/services.h"

#include <algorithm>
#include <array>

#include "base/text.h"

namespace alloy::prometheus::exporter_cloudwatch {
namespace {

// The names are those of the resource, which is what follows the account in an ARN. A "*" stands
// for anything, {X} for the value of the dimension X up to the next slash, {X+} for all that is
// left, {~X} for the whole resource, and {=X} for the whole ARN.
constexpr auto services = std::to_array<Service>({
    {"/aws/sagemaker/Endpoints", "sagemaker-endpoints", "sagemaker:endpoint",
     "endpoint/{EndpointName}"},
    {"/aws/sagemaker/InferenceRecommendationsJobs", "sagemaker-inf-rec",
     "sagemaker:inference-recommendations-job", "inference-recommendations-job/{JobName}"},
    {"/aws/sagemaker/ProcessingJobs", "sagemaker-processing", "sagemaker:processing-job"},
    {"/aws/sagemaker/TrainingJobs", "sagemaker-training", "sagemaker:training-job"},
    {"/aws/sagemaker/TransformJobs", "sagemaker-transform", "sagemaker:transform-job"},
    {"AWS/ACMPrivateCA", "acm-pca", "acm-pca:certificate-authority", "{=PrivateCAArn}"},
    {"AWS/AOSS", "aoss", "aoss:collection", "collection/{CollectionId}"},
    {"AWS/AmazonMQ", "mq", "mq", "broker:{Broker}"},
    {"AWS/ApiGateway", "apigateway", "apigateway",
     "/restapis/{ApiName}|/restapis/{ApiName}/stages/{Stage}|/apis/{ApiId}|"
     "/apis/{ApiId}/stages/{Stage}|/apis/{ApiId}/routes/{Route}"},
    {"AWS/AppRunner", "apprunner"},
    {"AWS/AppStream", "appstream", "appstream", "fleet/{FleetName}"},
    {"AWS/AppSync", "appsync", "appsync", "apis/{GraphQLAPIId}"},
    {"AWS/ApplicationELB", "alb",
     "elasticloadbalancing:loadbalancer/app elasticloadbalancing:targetgroup",
     "targetgroup/{~TargetGroup}|loadbalancer/{LoadBalancer+}"},
    {"AWS/Athena", "athena", "athena", "workgroup/{WorkGroup}"},
    {"AWS/AutoScaling", "asg", "", "autoScalingGroup:*autoScalingGroupName/{AutoScalingGroupName}"},
    {"AWS/Backup", "backup", "backup"},
    {"AWS/Bedrock", "bedrock"},
    {"AWS/Billing", "billing"},
    {"AWS/Cassandra", "cassandra", "cassandra"},
    {"AWS/CertificateManager", "acm", "acm:certificate"},
    {"AWS/ClientVPN", "clientvpn", "ec2:client-vpn-endpoint", "client-vpn-endpoint/{Endpoint}"},
    {"AWS/CloudFront", "cloudfront", "cloudfront:distribution", "distribution/{DistributionId}"},
    {"AWS/Cognito", "cognito-idp", "cognito-idp:userpool", "userpool/{UserPool}"},
    {"AWS/DDoSProtection", "shield", "shield:protection", "{=ResourceArn}"},
    {"AWS/DMS", "dms", "dms"},
    {"AWS/DX", "dx", "directconnect",
     "dxcon/{ConnectionId}|dxlag/{LagId}|dxvif/{VirtualInterfaceId}"},
    {"AWS/DataSync", "datasync", "datasync:task datasync:agent", "task/{TaskId}|agent/{AgentId}"},
    {"AWS/DirectoryService", "ds", "ds:directory", "directory/{Directory ID}"},
    {"AWS/DocDB", "docdb", "rds:db rds:cluster",
     "cluster:{DBClusterIdentifier}|db:{DBInstanceIdentifier}"},
    {"AWS/DynamoDB", "dynamodb", "dynamodb:table", "table/{TableName}"},
    {"AWS/EBS", "ebs", "ec2:volume", "volume/{VolumeId}"},
    {"AWS/EC2", "ec2", "ec2:instance", "instance/{InstanceId}"},
    {"AWS/EC2CapacityReservations", "ec2CapacityReservations"},
    {"AWS/EC2Spot", "ec2Spot"},
    {"AWS/ECR", "ecr"},
    {"AWS/ECS", "ecs-svc", "ecs:cluster ecs:service",
     "cluster/{ClusterName}|service/{ClusterName}/{ServiceName}"},
    {"AWS/EFS", "efs", "elasticfilesystem:file-system", "file-system/{FileSystemId}"},
    {"AWS/ELB", "elb", "elasticloadbalancing:loadbalancer", "loadbalancer/{LoadBalancerName+}"},
    {"AWS/EMRServerless", "emr-serverless", "emr-serverless:applications",
     "*applications/{ApplicationId}"},
    {"AWS/ES", "es", "es:domain", "domain/{DomainName}"},
    {"AWS/ElastiCache", "ec", "elasticache:cluster elasticache:serverlesscache",
     "cluster:{CacheClusterId}|serverlesscache:{clusterId}"},
    {"AWS/ElasticBeanstalk", "beanstalk", "elasticbeanstalk:environment"},
    {"AWS/ElasticMapReduce", "emr", "elasticmapreduce:cluster", "cluster/{JobFlowId}"},
    {"AWS/Events", "event-rule", "events", "rule/{EventBusName}/{RuleName}"},
    {"AWS/FSx", "fsx", "fsx:file-system", "file-system/{FileSystemId}"},
    {"AWS/Firehose", "firehose", "firehose", "deliverystream/{DeliveryStreamName}"},
    {"AWS/GameLift", "gamelift", "gamelift", "fleet/{FleetId}"},
    {"AWS/GatewayELB", "gwlb", "elasticloadbalancing:loadbalancer",
     "targetgroup/{~TargetGroup}|loadbalancer/{LoadBalancer+}"},
    {"AWS/GlobalAccelerator", "ga", "globalaccelerator",
     "accelerator/{Accelerator}|accelerator/{Accelerator}/listener/{Listener}|"
     "accelerator/{Accelerator}/listener/{Listener}/endpoint-group/{EndpointGroup}"},
    {"AWS/IPAM", "ipam", "ec2:ipam-pool", "ipam-pool/{IpamPoolId}"},
    {"AWS/IoT", "iot", "iot:rule iot:provisioningtemplate",
     "rule/{RuleName}|provisioningtemplate/{TemplateName}"},
    {"AWS/KMS", "kms", "kms:key", "key/{KeyId}"},
    {"AWS/Kafka", "kafka", "kafka:cluster", "cluster/{Cluster Name}/*"},
    {"AWS/KafkaConnect", "kafkaconnect", "kafkaconnect:connector", "connector/{Connector Name}/*"},
    {"AWS/Kinesis", "kinesis", "kinesis:stream", "stream/{StreamName}"},
    {"AWS/KinesisAnalytics", "kinesis-analytics", "kinesisanalytics:application",
     "application/{Application}"},
    {"AWS/Lambda", "lambda", "lambda:function", "function:{FunctionName}"},
    {"AWS/Logs", "logs", "logs:log-group", "log-group:{LogGroupName+}"},
    {"AWS/MWAA", "mwaa"},
    {"AWS/MediaConnect", "mediaconnect",
     "mediaconnect:flow mediaconnect:source mediaconnect:output",
     "flow:{=FlowARN}|source:{=SourceARN}|output:{=OutputARN}"},
    {"AWS/MediaConvert", "mediaconvert", "mediaconvert", "queues/{=Queue}"},
    {"AWS/MediaLive", "medialive", "medialive:channel", "channel:{ChannelId}"},
    {"AWS/MediaPackage", "mediapackage", "mediapackage mediapackagev2 mediapackage-vod",
     "channels/{IngestEndpoint+}|packaging-configurations/{PackagingConfiguration+}"},
    {"AWS/MediaTailor", "mediatailor", "mediatailor:playbackConfiguration",
     "playbackConfiguration/{ConfigurationName}"},
    {"AWS/MemoryDB", "memorydb", "memorydb:cluster", "cluster/{ClusterName}"},
    {"AWS/NATGateway", "ngw", "ec2:natgateway", "natgateway/{NatGatewayId}"},
    {"AWS/Neptune", "neptune", "rds:db rds:cluster",
     "cluster:{DBClusterIdentifier}|db:{DBInstanceIdentifier}"},
    {"AWS/Network Manager", "networkmanager", "networkmanager:core-network",
     "core-network/{CoreNetwork}"},
    {"AWS/NetworkELB", "nlb",
     "elasticloadbalancing:loadbalancer/net elasticloadbalancing:targetgroup",
     "targetgroup/{~TargetGroup}|loadbalancer/{LoadBalancer+}"},
    {"AWS/NetworkFirewall", "nfw", "network-firewall:firewall", "firewall/{FirewallName}"},
    {"AWS/PrivateLinkEndpoints", "vpc-endpoint", "ec2:vpc-endpoint",
     "vpc-endpoint/{VPC Endpoint Id}"},
    {"AWS/PrivateLinkServices", "vpc-endpoint-service", "ec2:vpc-endpoint-service",
     "vpc-endpoint-service/{Service Id}"},
    {"AWS/Prometheus", "amp"},
    {"AWS/QLDB", "qldb", "qldb", "ledger/{LedgerName}"},
    {"AWS/QuickSight", "quicksight"},
    {"AWS/RDS", "rds", "rds:db rds:cluster rds:db-proxy",
     "cluster:{DBClusterIdentifier}|db:{DBInstanceIdentifier}|db-proxy:{ProxyIdentifier}"},
    {"AWS/RUM", "rum"},
    {"AWS/Redshift", "redshift", "redshift:cluster", "cluster:{ClusterIdentifier}"},
    {"AWS/Route53", "route53", "route53", "healthcheck/{HealthCheckId}"},
    {"AWS/Route53Resolver", "route53-resolver", "route53resolver",
     "resolver-endpoint/{EndpointId}"},
    {"AWS/S3", "s3", "s3", "{BucketName}"},
    {"AWS/SES", "ses"},
    {"AWS/SNS", "sns", "sns", "{TopicName}"},
    {"AWS/SQS", "sqs", "sqs", "{QueueName}"},
    {"AWS/SageMaker", "sagemaker", "sagemaker:endpoint", "endpoint/{EndpointName}"},
    {"AWS/Sagemaker/ModelBuildingPipeline", "sagemaker-model-building-pipeline",
     "sagemaker:pipeline", "pipeline/{PipelineName}"},
    {"AWS/Scheduler", "scheduler"},
    {"AWS/SecretsManager", "secretsmanager"},
    {"AWS/States", "sfn", "states", "{=StateMachineArn}"},
    {"AWS/StorageGateway", "storagegateway", "storagegateway",
     "gateway/{GatewayId}|share/{ShareId}"},
    {"AWS/Timestream", "timestream"},
    {"AWS/TransitGateway", "tgw", "ec2:transit-gateway", "transit-gateway/{TransitGateway}"},
    {"AWS/TrustedAdvisor", "trustedadvisor"},
    {"AWS/Usage", "usage"},
    {"AWS/VPN", "vpn", "ec2:vpn-connection", "vpn-connection/{VpnId}"},
    {"AWS/VpcLattice", "vpc-lattice", "vpc-lattice:service", "service/{Service}"},
    {"AWS/WAFV2", "wafv2", "wafv2", "*/webacl/{WebACL}/*"},
    {"AWS/WorkSpaces", "workspaces", "workspaces:workspace workspaces:directory",
     "workspace/{WorkspaceId}|directory/{DirectoryId}"},
    {"AmazonMWAA", "airflow", "airflow"},
    {"CWAgent", "cwagent"},
    {"ContainerInsights", "containerinsights", "eks:cluster", "cluster/{ClusterName}"},
    {"ECS/ContainerInsights", "ecs-containerinsights", "ecs:cluster ecs:service",
     "cluster/{ClusterName}|service/{ClusterName}/{ServiceName}"},
    {"Glue", "glue", "glue:job", "job/{JobName}"},
});

// Removes a dimension's value from the beginning of `rest`. Returns false if there is none.
bool take_dimension(std::string_view name, std::string_view arn, std::string_view resource,
                    std::string_view& rest, Dimensions& out) {
  std::string_view value;
  if (name.starts_with('=') || name.starts_with('~')) {
    value = name.starts_with('=') ? arn : resource;
    name.remove_prefix(1);
    rest = {};
  } else if (name.ends_with('+')) {
    value = rest;
    name.remove_suffix(1);
    rest = {};
  } else {
    value = rest.substr(0, rest.find('/'));
    rest.remove_prefix(value.size());
  }
  out.emplace(name, value);
  return !value.empty();
}

std::optional<Dimensions> match(std::string_view shape, std::string_view arn,
                                std::string_view resource) {
  Dimensions found;
  std::string_view rest = resource;
  while (!shape.empty()) {
    if (shape.front() == '{') {
      const size_t end = shape.find('}');
      if (!take_dimension(shape.substr(1, end - 1), arn, resource, rest, found))
        return std::nullopt;
      shape.remove_prefix(end + 1);
      continue;
    }
    const bool is_open = shape.front() == '*';
    if (is_open) shape.remove_prefix(1);
    if (is_open && shape.empty()) return found;
    const std::string_view plain = shape.substr(0, shape.find_first_of("{*"));
    const size_t place = rest.find(plain);
    if (place == rest.npos || (place != 0 && !is_open)) return std::nullopt;
    rest.remove_prefix(place + plain.size());
    shape.remove_prefix(plain.size());
  }
  if (!rest.empty()) return std::nullopt;
  return found;
}

}  // namespace

const Service* find_service(std::string_view name) {
  const auto found = std::ranges::find_if(services, [&](const Service& service) {
    return service.metrics == name || service.alias == name;
  });
  return found == services.end() ? nullptr : &*found;
}

std::vector<Dimensions> read_arn(const Service& service, std::string_view arn) {
  // An ARN has the form arn:partition:service:region:account:resource.
  std::string_view resource = arn;
  for (int i = 0; i < 5; ++i) {
    const size_t colon = resource.find(':');
    if (colon == resource.npos) return {};
    resource.remove_prefix(colon + 1);
  }
  std::vector<Dimensions> found;
  for (const std::string_view shape : split(service.names, '|'))
    if (auto dimensions = shape.empty() ? std::nullopt : match(shape, arn, resource))
      found.push_back(*std::move(dimensions));
  return found;
}

Association::Association(const Service& service, const std::vector<Resource>& resources) {
  for (const std::string_view shape : split(service.names, '|')) {
    std::vector<std::string> names;
    for (size_t at = shape.find('{'); at != shape.npos; at = shape.find('{', at + 1))
      names.emplace_back(trim(shape.substr(at + 1, shape.find('}', at) - at - 1), "=~+"));
    if (!names.empty()) shapes_.push_back(std::move(names));
  }
  for (const Resource& resource : resources)
    for (Dimensions& dimensions : read_arn(service, resource.arn))
      entries_.push_back({std::move(dimensions), &resource});
  std::ranges::sort(entries_, [](const Entry& a, const Entry& b) {
    const size_t sizes[] = {a.dimensions.size(), b.dimensions.size()};
    return sizes[0] == sizes[1] ? a.resource->arn < b.resource->arn : sizes[0] > sizes[1];
  });
}

const Resource* Association::find(const Dimensions& dimensions) const {
  for (const Entry& entry : entries_) {
    const bool fits = std::ranges::all_of(entry.dimensions, [&](const auto& wanted) {
      const auto found = dimensions.find(wanted.first);
      return found != dimensions.end() && found->second == wanted.second;
    });
    if (fits) return entry.resource;
  }
  return nullptr;
}

bool Association::is_about_resources(const Dimensions& dimensions) const {
  return std::ranges::any_of(shapes_, [&](const std::vector<std::string>& names) {
    return std::ranges::all_of(names,
                               [&](const std::string& name) { return dimensions.contains(name); });
  });
}

}  // namespace alloy::prometheus::exporter_cloudwatch
