// The servers here answer as the documentation of AWS shows it.
#include <cstdlib>

#include "components/discovery/shared/testing/fake_server.h"

namespace alloy {

extern const ComponentType discovery_aws;

namespace discovery {
namespace {

class RoleTest {
 public:
  explicit RoleTest(std::string_view role, std::string_view more = "") {
    // Only this test's servers are asked.
    ::setenv("AWS_ENDPOINT_URL_EC2", machines.url().c_str(), 1);
    arguments_ = fmt::format(
        "role = \"{}\"\nendpoint = \"{}\"\nregion = \"eu-west-1\"\naccess_key = \"AK\"\n"
        "secret_key = \"SK\"\nport = 9404\n{}",
        role, server.url(), more);
  }
  ~RoleTest() { ::unsetenv("AWS_ENDPOINT_URL_EC2"); }

  // The targets, once they have a label with this value.
  std::string wait_for(std::string_view label) {
    REQUIRE(harness.update(arguments_));
    harness.start();
    std::string targets;
    CHECK(harness.wait_until([&] {
      harness.clock().advance(1s);
      targets = targets_of(harness);
      return targets.contains(label);
    }));
    return targets;
  }

  FakeServer server;
  FakeServer machines;
  ComponentHarness harness{discovery_aws};

 private:
  std::string arguments_;
};

}  // namespace

TEST_CASE("discovery.aws finds the tasks of container clusters") {
  RoleTest test("ecs");
  test.server.set("/", R"({"clusterArns":["arn:c"]})");
  test.server.then("/", R"({"clusters":[{"clusterArn":"arn:c","clusterName":"shop",
      "tags":[{"key":"team name","value":"a"}]}]})");
  test.server.then("/", R"({"serviceArns":["arn:s"]})");
  test.server.then("/", R"({"services":[{"serviceName":"web","serviceArn":"arn:s",
      "status":"ACTIVE","tags":[{"key":"k","value":"v"}]}]})");
  test.server.then("/", R"({"taskArns":["arn:t1","arn:t2"],"nextToken":"more"})");
  test.server.then("/", R"({"taskArns":["arn:t3"]})");
  test.server.then("/", R"({"tasks":[
      {"taskArn":"arn:t1","group":"service:web","launchType":"FARGATE","healthStatus":"HEALTHY",
       "attachments":[{"type":"ElasticNetworkInterface","details":[
         {"name":"subnetId","value":"subnet-1"},{"name":"networkInterfaceId","value":"eni-1"},
         {"name":"privateIPv4Address","value":"10.0.0.1"}]}]},
      {"taskArn":"arn:t2","launchType":"EC2","containerInstanceArn":"arn:i"},
      {"taskArn":"arn:t3","launchType":"FARGATE"}]})");
  test.server.then("/", R"({"containerInstances":[
      {"containerInstanceArn":"arn:i","ec2InstanceId":"i-1"},
      {"containerInstanceArn":"arn:outside","ec2InstanceId":"mi-1"}]})");
  test.machines.set("/", R"(<r><reservationSet><item><instancesSet><item>
      <instanceId>i-1</instanceId><privateIpAddress>10.0.0.9</privateIpAddress>
      <instanceType>m5.large</instanceType>
      <tagSet><item><key>x</key><value>y</value></item></tagSet>
      </item></instancesSet></item></reservationSet></r>)");
  test.machines.then("/", R"(<r><networkInterfaceSet><item>
      <networkInterfaceId>eni-1</networkInterfaceId><association><publicIp>1.2.3.4</publicIp>
      </association></item></networkInterfaceSet></r>)");
  const std::string targets = test.wait_for(R"(__address__="10.0.0.9:9404")");
  for (const std::string_view label :
       {R"(__address__="10.0.0.1:9404")", R"(__meta_ecs_cluster="shop")",
        R"(__meta_ecs_tag_cluster_team_name="a")", R"(__meta_ecs_service="web")",
        R"(__meta_ecs_tag_service_k="v")", R"(__meta_ecs_public_ip="1.2.3.4")",
        R"(__meta_ecs_network_mode="bridge")", R"(__meta_ecs_ec2_instance_type="m5.large")",
        R"(__meta_ecs_tag_ec2_x="y")", R"(__meta_ecs_subnet_id="subnet-1")"})
    CHECK_MESSAGE(targets.contains(label), label);
  CHECK(!targets.contains("arn:t3"));  // It has no address yet.
  CHECK(test.server.requests("X-Amz-Target").at(5) ==
        "POST / AmazonEC2ContainerServiceV20141113.ListTasks");
  // Machines outside of AWS, and what has just ended, are only left out by a filter.
  CHECK(test.machines.bodies().at(0).contains("Filter.1.Name=instance-id&Filter.1.Value.1=i-1"));
  CHECK(test.machines.bodies().at(1).contains("Filter.1.Name=network-interface-id"));
}

TEST_CASE("discovery.aws finds the instances of database clusters") {
  RoleTest test("rds", "filter {\nname = \"engine\"\nvalues = [\"aurora\"]\n}");
  test.server.set("/", R"(<r><DescribeDBClustersResult><DBClusters><DBCluster>
      <DBClusterArn>arn:c</DBClusterArn><DBClusterIdentifier>orders</DBClusterIdentifier>
      <ClusterCreateTime>2026-01-02T03:04:05.678Z</ClusterCreateTime>
      <DBClusterMembers><DBClusterMember><DBInstanceIdentifier>orders-1</DBInstanceIdentifier>
      <IsClusterWriter>true</IsClusterWriter></DBClusterMember></DBClusterMembers>
      </DBCluster></DBClusters></DescribeDBClustersResult></r>)");
  test.server.then("/", R"(<r><DescribeDBInstancesResult><DBInstances><DBInstance>
      <DBInstanceIdentifier>orders-1</DBInstanceIdentifier><MultiAZ>false</MultiAZ>
      <Endpoint><Address>orders-1.example</Address><Port>3306</Port></Endpoint>
      <TagList><Tag><Key>a/b</Key><Value>c</Value></Tag></TagList>
      </DBInstance></DBInstances></DescribeDBInstancesResult></r>)");
  const std::string targets = test.wait_for(R"(__address__="orders-1.example:9404")");
  for (const std::string_view label :
       {R"(__meta_rds_cluster_identifier="orders")", R"(__meta_rds_instance_endpoint_port="3306")",
        R"(__meta_rds_cluster_cluster_create_time="2026-01-02T03:04:05Z")",
        R"(__meta_rds_instance_is_cluster_writer="true")", R"(__meta_rds_instance_tag_a_b="c")",
        R"(__meta_rds_instance_multi_az="false")"})
    CHECK_MESSAGE(targets.contains(label), label);
}

TEST_CASE("discovery.aws finds the nodes of caches") {
  RoleTest test(
      "elasticache",
      R"(clusters = ["arn:aws:elasticache:eu-west-1:123456789012:replicationgroup:sessions"])");
  test.server.set("/", R"(<r><DescribeCacheClustersResult><CacheClusters><CacheCluster>
      <ARN>arn:x</ARN><CacheClusterId>sessions</CacheClusterId><Engine>redis</Engine>
      <SecurityGroups><member><SecurityGroupId>sg-1</SecurityGroupId></member></SecurityGroups>
      <CacheNodes><CacheNode><CacheNodeId>0001</CacheNodeId>
      <Endpoint><Address>s.example</Address><Port>6379</Port></Endpoint></CacheNode></CacheNodes>
      </CacheCluster></CacheClusters></DescribeCacheClustersResult></r>)");
  test.server.then("/", R"(<r><ListTagsForResourceResult><TagList><Tag><Key>k</Key><Value>v</Value>
      </Tag></TagList></ListTagsForResourceResult></r>)");
  const std::string targets = test.wait_for(R"(__address__="s.example:6379")");
  for (const std::string_view label :
       {R"(__meta_elasticache_deployment_option="node")",
        R"(__meta_elasticache_cache_cluster_engine="redis")",
        R"(__meta_elasticache_cache_cluster_security_group_membership_id_0="sg-1")",
        R"(__meta_elasticache_cache_cluster_node_id="0001")",
        R"(__meta_elasticache_cache_cluster_tag_k="v")"})
    CHECK_MESSAGE(targets.contains(label), label);
}

TEST_CASE("discovery.aws finds the brokers of Kafka clusters") {
  RoleTest test("msk");
  test.server.set("/api/v2/clusters", R"({"clusterInfoList":[{"clusterArn":"arn:aws:kafka:c/1",
      "clusterName":"events","clusterType":"PROVISIONED","tags":{"a b":"c"},
      "provisioned":{"currentBrokerSoftwareInfo":{"kafkaVersion":"3.6.0"},
        "openMonitoring":{"prometheus":{"nodeExporter":{"enabledInBroker":true}}}}}]})");
  test.server.set("/v1/clusters/arn:aws:kafka:c/1/nodes", R"({"nodeInfoList":[{"nodeARN":"arn:n",
      "brokerNodeInfo":{"brokerId":2,"endpoints":["b-2.example"]}},
      {"nodeARN":"arn:z","zookeeperNodeInfo":{"endpoints":["z-1.example"]}}]})");
  const std::string targets = test.wait_for(R"(__address__="b-2.example:9404")");
  for (const std::string_view label :
       {R"(__meta_msk_cluster_name="events")", R"(__meta_msk_cluster_kafka_version="3.6.0")",
        R"(__meta_msk_cluster_tag_a_b="c")", R"(__meta_msk_broker_id="2")",
        R"(__meta_msk_broker_node_exporter_enabled="true")"})
    CHECK_MESSAGE(targets.contains(label), label);
  CHECK(!targets.contains("z-1.example"));
}

TEST_CASE("discovery.aws keeps its targets while a part of them can't be asked for") {
  RoleTest test("rds");
  test.server.set("/", R"(<r><Error><Code>AccessDenied</Code><Message>no</Message></Error></r>)",
                  403);
  REQUIRE(
      test.harness.update("role = \"rds\"\nregion = \"r\"\naccess_key = \"AK\"\n"
                          "secret_key = \"SK\"\nendpoint = \"" +
                          test.server.url() + "\""));
  test.harness.start();
  CHECK(test.harness.wait_until([&] {
    test.harness.clock().advance(1s);
    return test.harness.health().message.contains("DescribeDBClusters: AccessDenied: no");
  }));
}

}  // namespace discovery
}  // namespace alloy
