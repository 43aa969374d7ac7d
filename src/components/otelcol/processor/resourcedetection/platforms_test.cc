// Tests which attributes are detected on each platform. No test asks a real one: the environment is
// made up, and the servers are on loopback.
#include <cstdio>
#include <fstream>
#include <unistd.h>

#include "base/testing/test_variable.h"
#include "components/otelcol/shared/testing/test_processor.h"
#include "components/otelcol/shared/testing/test_vendor.h"
#include "components/shared/testing/test_cloud_context.h"
#include "text/json_document.h"

namespace alloy {

extern const ComponentType otelcol_processor_resourcedetection;

namespace otelcol {
namespace {

using clouds::TestCloudContext;

// "name=value" of each attribute of the resource, without the test's own.
std::string attributes_in(const std::string& json) {
  const auto document = JsonDocument::parse(json);
  REQUIRE(document);
  std::string all;
  const JsonNode logs = document->root()["resourceLogs"].elements().front();
  for (const JsonNode& attribute : logs["resource"]["attributes"].elements()) {
    if (attribute["key"].text() == "service.name") continue;
    std::string value(attribute["value"]["stringValue"].text());
    for (const JsonNode& each : attribute["value"]["arrayValue"]["values"].elements())
      value += fmt::format("[{}]", each["stringValue"].text());
    all += fmt::format("{}{}={}", all.empty() ? "" : " ", attribute["key"].text(), value);
  }
  return all;
}

struct Detection {
  std::string attributes;
  Health health;
};

Detection detect_in(TestCloudContext& around, std::string_view detector,
                    std::string_view arguments = {}) {
  TestProcessor detection(otelcol_processor_resourcedetection,
                          fmt::format("detectors = [\"{}\"]\n{}", detector, arguments));
  detection.harness().services().add<clouds::CloudContext>(around);
  detection.harness().start();
  REQUIRE(detection.send(otlp::Signal::logs, logs_json("{}")));
  std::string passed;
  REQUIRE(detection.harness().wait_until([&] {
    // The timeout sleeps all the time; time must not pass before a detector sleeps, too, or the
    // timeout ends a detector that has had no chance to ask.
    if (detection.harness().clock().sleepers() > 1) detection.harness().clock().advance(1s);
    return !(passed += detection.passed()).empty();
  }));
  const Health health = detection.harness().health();
  detection.harness().stop();
  return {attributes_in(passed), health};
}

struct Case {
  std::string_view detector;
  std::map<std::string, std::string> answers;  // By "GET http://host/path".
  std::string_view expected;
  std::string_view arguments = {};
  std::map<std::string, std::string> variables = {};
};

const std::string usual = "GET http://169.254.169.254";
const std::string google = usual + "/computeMetadata/v1/";
const std::string amazon = usual + "/latest/";

constexpr std::string_view azure_answer =
    R"({"location":"westeurope","name":"vm","osProfile":{"computerName":"host"},)"
    R"("resourceGroupName":"MC_group_my-cluster_westeurope","subscriptionId":"sub",)"
    R"("tagsList":[{"name":"team","value":"a"},{"name":"cost","value":"b"}],)"
    R"("vmId":"id","vmScaleSetName":"set","vmSize":"D2","zone":"1"})";

void check(const std::vector<Case>& cases) {
  for (const Case& of : cases) {
    CAPTURE(of.detector);
    TestCloudContext around;
    around.variables = of.variables;
    for (const auto& [request, body] : of.answers) around.answers[request] = {{.body = body}};
    CHECK(detect_in(around, of.detector, of.arguments).attributes == of.expected);
  }
}

}  // namespace

TEST_CASE("otelcol.processor.resourcedetection asks clouds from A to H in their own words") {
  check({
      {"akamai",
       {{"PUT http://169.254.169.254/v1/token", "secret"},
        {usual + "/v1/instance", R"({"id":7,"label":"web","region":"eu-west"})"}},
       "cloud.provider=akamai_cloud cloud.region=eu-west host.id=7 host.name=web"},
      {"alibaba_ecs",
       {{"PUT http://100.100.100.200/latest/api/token", "secret"},
        {"GET http://100.100.100.200/latest/meta-data/instance-id", "i-1"},
        {"GET http://100.100.100.200/latest/meta-data/region-id", "cn-x"}},
       "cloud.platform=alibaba_cloud_ecs cloud.provider=alibaba_cloud cloud.region=cn-x "
       "host.id=i-1"},
      {"azure",
       {{usual + "/metadata/instance/compute", std::string(azure_answer)}},
       "azure.resourcegroup.name=MC_group_my-cluster_westeurope azure.tag.team=a "
       "azure.vm.name=vm azure.vm.scaleset.name=set azure.vm.size=D2 cloud.account.id=sub "
       "cloud.platform=azure_vm cloud.provider=azure cloud.region=westeurope host.id=id "
       "host.name=host",
       "azure {\n tags = [\"^te\"]\n }"},
      {"aks",
       {{usual + "/metadata/instance/compute", std::string(azure_answer)}},
       "cloud.platform=azure_aks cloud.provider=azure k8s.cluster.name=my-cluster",
       "aks {\n resource_attributes {\n k8s.cluster.name {\n enabled = true\n }\n }\n }",
       {{"KUBERNETES_SERVICE_HOST", "10.0.0.1"}}},
      {"digitalocean",
       {{usual + "/metadata/v1.json", R"({"droplet_id":5,"hostname":"h","region":"fra1"})"}},
       "cloud.provider=digitalocean cloud.region=fra1 host.id=5 host.name=h"},
      // The same address, but another cloud's answer.
      {"digitalocean",
       {{usual + "/metadata/v1.json", R"({"instance_id":"5","hostname":"h","region":"fi"})"}},
       ""},
      {"hetzner",
       {{usual + "/hetzner/v1/metadata/hostname", "h\n"},
        {usual + "/hetzner/v1/metadata/instance-id", "42"},
        {usual + "/hetzner/v1/metadata/region", "eu-central"},
        {usual + "/hetzner/v1/metadata/availability-zone", "fsn1-dc8"}},
       "cloud.availability_zone=fsn1-dc8 cloud.provider=hetzner cloud.region=eu-central "
       "host.id=42 host.name=h"},
  });
}

TEST_CASE("otelcol.processor.resourcedetection asks clouds from N to V in their own words") {
  check({
      {"nova",
       {{usual + "/openstack/latest/meta_data.json",
         R"({"uuid":"u","hostname":"h","availability_zone":"z","meta":{"role":"web","x":"y"}})"}},
       "cloud.availability_zone=z cloud.platform=openstack_nova cloud.provider=openstack "
       "host.id=u host.name=h openstack.nova.meta.role=web",
       "nova {\n labels = [\"^role$\"]\n }"},
      {"oraclecloud",
       {{usual + "/opc/v2/instance/",
         R"({"id":"o","displayName":"h","shape":"VM","canonicalRegionName":"eu-frankfurt-1",)"
         R"("availabilityDomain":"AD-1","regionInfo":{"realmKey":"oc1"},)"
         R"("metadata":{"oke-cluster-display-name":"c"}})"}},
       "cloud.availability_zone=AD-1 cloud.platform=oracle_cloud_oke cloud.provider=oracle_cloud "
       "cloud.region=eu-frankfurt-1 host.id=o host.name=h host.type=VM k8s.cluster.name=c "
       "oracle_cloud.realm=oc1"},
      {"scaleway",
       {{"GET http://169.254.42.42/conf",
         R"({"id":"s","name":"h","organization":"org","commercial_type":"DEV1-S",)"
         R"("location":{"zone_id":"fr-par-1"},"image":{"id":"im","name":"Debian"}})"}},
       "cloud.account.id=org cloud.availability_zone=fr-par-1 "
       "cloud.platform=scaleway_cloud_compute cloud.provider=scaleway_cloud cloud.region=fr-par "
       "host.id=s host.image.id=im host.image.name=Debian host.name=h host.type=DEV1-S"},
      {"tencent_cvm",
       {{"GET http://metadata.tencentyun.com/latest/meta-data/instance-id", "ins-1"},
        {"GET http://metadata.tencentyun.com/latest/meta-data/placement/zone", "z"}},
       "cloud.availability_zone=z cloud.platform=tencent_cloud_cvm cloud.provider=tencent_cloud "
       "host.id=ins-1"},
      {"upcloud",
       {{usual + "/metadata/v1.json",
         R"({"cloud_name":"upcloud","instance_id":"u","hostname":"h","region":"fi-hel1"})"}},
       "cloud.provider=upcloud cloud.region=fi-hel1 host.id=u host.name=h"},
      {"vultr",
       {{usual + "/v1.json",
         R"({"hostname":"h","instance-v2-id":"v","region":{"regioncode":"EWR"}})"}},
       "cloud.provider=vultr cloud.region=ewr host.id=v host.name=h"},
  });
}

TEST_CASE("otelcol.processor.resourcedetection asks Amazon's clouds") {
  check({
      {"ec2",
       {{"PUT http://169.254.169.254/latest/api/token", "secret"},
        {amazon + "dynamic/instance-identity/document",
         R"({"accountId":"1","availabilityZone":"r-1a","region":"r-1","instanceId":"i-1",)"
         R"("imageId":"ami","instanceType":"t"})"},
        {amazon + "meta-data/hostname", "ip-1"},
        {amazon + "meta-data/tags/instance", "Name\ncost"},
        {amazon + "meta-data/tags/instance/Name", "web"},
        {amazon + "meta-data/tags/instance/cost", "x"}},
       "cloud.account.id=1 cloud.availability_zone=r-1a cloud.platform=aws_ec2 cloud.provider=aws "
       "cloud.region=r-1 ec2.tag.Name=web host.id=i-1 host.image.id=ami host.name=ip-1 host.type=t",
       "ec2 {\n tags = [\"^Name$\"]\n tags_from_imds = true\n }",
       {{"AWS_EC2_METADATA_SERVICE_ENDPOINT", "http://169.254.169.254"}}},
      {"ec2",
       {{"PUT http://169.254.169.254/latest/api/token", "secret"},
        {amazon + "dynamic/instance-identity/document", R"({"region":"r-1","instanceId":"i-1"})"},
        {amazon + "meta-data/hostname", "ip-1"},
        {"POST https://ec2.r-1.amazonaws.com/",
         "<R><tagSet><item><key>a</key><value>b</value></item></tagSet></R>"}},
       "cloud.platform=aws_ec2 cloud.provider=aws cloud.region=r-1 ec2.tag.a=b host.id=i-1 "
       "host.name=ip-1",
       "ec2 {\n tags = [\"a\"]\n }",
       {{"AWS_EC2_METADATA_SERVICE_ENDPOINT", "http://169.254.169.254"},
        {"AWS_ACCESS_KEY_ID", "AK"},
        {"AWS_SECRET_ACCESS_KEY", "SK"}}},
      // A machine that keeps its tags to itself.
      {"ec2",
       {{amazon + "dynamic/instance-identity/document", R"({"instanceId":"i-1"})"},
        {amazon + "meta-data/hostname", "ip-1"}},
       "cloud.platform=aws_ec2 cloud.provider=aws host.id=i-1 host.name=ip-1",
       "ec2 {\n tags = [\"a\"]\n tags_from_imds = true\n }",
       {{"AWS_EC2_METADATA_SERVICE_ENDPOINT", "http://169.254.169.254"}}},
      {"ecs",
       {{"GET http://169.254.170.2/v4/x", R"({"DockerId":"own"})"},
        {"GET http://169.254.170.2/v4/x/task",
         R"({"TaskARN":"arn:aws:ecs:r-1:1:task/c/t1","Family":"f","Revision":"3","Cluster":"c",)"
         R"("AvailabilityZone":"r-1a","LaunchType":"FARGATE","Containers":[)"
         R"({"DockerId":"own","Type":"NORMAL","KnownStatus":"RUNNING","LogDriver":"awslogs",)"
         R"("LogOptions":{"awslogs-group":"no"}},)"
         R"({"DockerId":"app","Type":"NORMAL","KnownStatus":"RUNNING","LogDriver":"awslogs",)"
         R"("LogOptions":{"awslogs-group":"g","awslogs-region":"r-1","awslogs-stream":"s"}}]})"}},
       "aws.ecs.cluster.arn=arn:aws:ecs:r-1:1:cluster/c aws.ecs.launchtype=fargate "
       "aws.ecs.task.arn=arn:aws:ecs:r-1:1:task/c/t1 aws.ecs.task.family=f aws.ecs.task.id=t1 "
       "aws.ecs.task.revision=3 aws.log.group.arns=[arn:aws:logs:r-1:1:log-group:g] "
       "aws.log.group.names=[g] "
       "aws.log.stream.arns=[arn:aws:logs:r-1:1:log-group:g:log-stream:s] "
       "aws.log.stream.names=[s] cloud.account.id=1 cloud.availability_zone=r-1a "
       "cloud.platform=aws_ecs cloud.provider=aws cloud.region=r-1",
       {},
       {{"ECS_CONTAINER_METADATA_URI_V4", "http://169.254.170.2/v4/x"}}},
  });
}

TEST_CASE("otelcol.processor.resourcedetection asks Google's cloud") {
  check({
      {"gcp",
       {{google + "project/project-id", "p"},
        {google + "instance/zone", "projects/1/zones/us-east4-b"},
        {google + "instance/machine-type", "projects/1/machineTypes/e2"},
        {google + "instance/id", "9"},
        {google + "instance/name", "vm"},
        {google + "instance/attributes/created-by",
         "projects/1/zones/us-east4-b/instanceGroupManagers/group"}},
       "cloud.account.id=p cloud.availability_zone=us-east4-b cloud.platform=gcp_compute_engine "
       "cloud.provider=gcp cloud.region=us-east4 gcp.gce.instance_group_manager.name=group "
       "gcp.gce.instance_group_manager.zone=us-east4-b host.id=9 host.name=vm "
       "host.type=projects/1/machineTypes/e2"},
      {"gcp",
       {{google + "project/project-id", "p"},
        {google + "instance/attributes/cluster-location", "us-east4"},
        {google + "instance/attributes/cluster-name", "c"},
        {google + "instance/id", "9"}},
       "cloud.account.id=p cloud.platform=gcp_kubernetes_engine cloud.provider=gcp "
       "cloud.region=us-east4 host.id=9 k8s.cluster.name=c",
       {},
       {{"KUBERNETES_SERVICE_HOST", "10.0.0.1"}}},
      {"gcp",
       {{google + "project/project-id", "p"},
        {google + "instance/region", "projects/1/regions/us-east4"},
        {google + "instance/id", "9"}},
       "cloud.account.id=p cloud.platform=gcp_cloud_run cloud.provider=gcp cloud.region=us-east4 "
       "faas.instance=9 faas.name=job gcp.cloud_run.job.execution=job-1 "
       "gcp.cloud_run.job.task_index=0",
       {},
       {{"CLOUD_RUN_JOB", "job"}, {"CLOUD_RUN_EXECUTION", "job-1"}, {"CLOUD_RUN_TASK_INDEX", "0"}}},
  });
}

TEST_CASE("otelcol.processor.resourcedetection shows a platform the token that it gave out") {
  TestCloudContext around;
  around.answers["PUT http://169.254.169.254/v1/token"] = {{.body = "secret\n"}};
  around.answers[usual + "/v1/instance"] = {{.status = 404}};
  detect_in(around, "akamai");
  REQUIRE(around.asked.size() == 2);
  CHECK(around.asked[0].headers.get("Metadata-Token-Expiry-Seconds") == "3600");
  CHECK(around.asked[1].headers.get("Metadata-Token") == "secret");
  CHECK(around.asked[1].whom == clouds::Whom::machine);
}

TEST_CASE("otelcol.processor.resourcedetection gives up at once elsewhere, unless told to insist") {
  TestCloudContext around;
  const Detection brief = detect_in(around, "vultr");
  CHECK(brief.attributes.empty());
  CHECK(brief.health.state == HealthState::healthy);
  CHECK(around.asked.size() == 1);

  const Detection waiting =
      detect_in(around, "vultr", "vultr {\n fail_on_missing_metadata = true\n }");
  CHECK(waiting.attributes.empty());
  CHECK(waiting.health.state == HealthState::unhealthy);
  CHECK(waiting.health.message.contains("vultr has found nothing"));
  CHECK(around.asked.size() > 2);
}

TEST_CASE("otelcol.processor.resourcedetection reads what Dynatrace left on the host") {
  TestCloudContext around;
  around.files["/var/lib/dynatrace/enrichment/dt_host_metadata.properties"] =
      "dt.entity.host=HOST-1\nhost.name=h=1\nother=x\n";
  CHECK(detect_in(around, "dynatrace").attributes == "dt.entity.host=HOST-1 host.name=h=1");
}

TEST_CASE("otelcol.processor.resourcedetection asks the Docker engine for the host") {
  Executor executor(1);
  TestVendor engine(executor);
  engine.answer("/info", R"({"Name":"big-host","OSType":"linux"})");
  TestCloudContext around;
  around.variables["DOCKER_HOST"] = "tcp" + engine.url().substr(4);
  CHECK(detect_in(around, "docker").attributes == "host.name=big-host os.type=linux");
}

TEST_CASE("otelcol.processor.resourcedetection finds the cluster of EKS by its machine's tags") {
  Executor executor(1);
  TestVendor cluster(executor);
  cluster.answer("/version", R"({"gitVersion":"v1.33.1-eks-1"})");
  cluster.answer("/nodes/n1", R"({"spec":{"providerID":"aws:///r-1a/i-1"}})");
  const std::string path = fmt::format("/tmp/resourcedetection_test.{}.kubeconfig", ::getpid());
  std::ofstream(path) << "current-context: c\nclusters:\n- name: k\n  cluster:\n    server: "
                      << cluster.url() << "\nusers:\n- name: u\n  user: {}\ncontexts:\n- name: c\n"
                      << "  context:\n    cluster: k\n    user: u\n";
  const TestVariable variable("KUBECONFIG", path);
  TestCloudContext around;
  around.variables = {{"KUBERNETES_SERVICE_HOST", "10.0.0.1"},
                      {"K8S_NODE_NAME", "n1"},
                      {"AWS_ACCESS_KEY_ID", "AK"},
                      {"AWS_SECRET_ACCESS_KEY", "SK"}};
  around.answers["POST https://ec2.r-1.amazonaws.com/"] = {
      {.body = "<R><reservationSet><item><ownerId>1</ownerId><instancesSet><item><tagSet>"
               "<item><key>kubernetes.io/cluster/old</key><value>owned</value></item>"
               "<item><key>aws:eks:cluster-name</key><value>prod</value></item>"
               "</tagSet></item></instancesSet></item></reservationSet></R>"}};
  CHECK(detect_in(around, "eks",
                  "eks {\n resource_attributes {\n k8s.cluster.name {\n enabled = true\n }\n"
                  "cloud.account.id {\n enabled = true\n }\n }\n }")
            .attributes ==
        "cloud.account.id=1 cloud.platform=aws_eks cloud.provider=aws k8s.cluster.name=prod");
  std::remove(path.c_str());
}

}  // namespace otelcol
}  // namespace alloy
