// Finding nodes among the machines of clouds that are made up.
#include "app/peer_discovery.h"
#include "app/peers/signed_request.h"
#include "components/discovery/shared/testing/fake_server.h"
#include "components/shared/testing/test_cloud_context.h"
#include "text/digest.h"

namespace alloy::app {
namespace {

using clouds::run_now;
using clouds::TestCloudContext;

// Returns the addresses that the flag finds, joined with blanks, or the error.
std::string peers(std::string text) {
  Executor executor(2);
  const auto found =
      clouds::run_on(executor, peer_discovery(executor, std::move(text))(StopToken()));
  return found ? fmt::format("{}", fmt::join(*found, " ")) : found.error().message();
}

std::string joined(const Result<PeerAddresses>& found) {
  return found ? fmt::format("{}", fmt::join(*found, " ")) : found.error().message();
}

constexpr std::string_view instances = R"(<DescribeInstancesResponse><reservationSet><item>
  <instancesSet><item><instanceId>i-1</instanceId>
  <privateIpAddress>10.0.0.1</privateIpAddress><ipAddress>1.2.3.4</ipAddress></item>
  <item><instanceId>i-2</instanceId><privateIpAddress>10.0.0.2</privateIpAddress></item>
  </instancesSet></item></reservationSet></DescribeInstancesResponse>)";

}  // namespace

TEST_CASE("provider=aws finds machines by their tag") {
  discovery::FakeServer server;
  server.set("/", "<DescribeAvailabilityZonesResponse></DescribeAvailabilityZonesResponse>");
  server.then("/", std::string(instances));
  const std::string flag = fmt::format(
      "provider=aws endpoint={} region=r access_key_id=a secret_access_key=s tag_key=role "
      "tag_value=alloy",
      server.url());
  CHECK(peers(flag) == "10.0.0.1 10.0.0.2");
  CHECK(peers(flag + " addr_type=public_v4") == "1.2.3.4");
}

TEST_CASE("provider=aws may find nobody, which is no error") {
  discovery::FakeServer server;
  server.set("/", "<DescribeInstancesResponse></DescribeInstancesResponse>");
  CHECK(peers(fmt::format("provider=aws endpoint={} region=r access_key_id=a secret_access_key=s "
                          "tag_key=role tag_value=alloy",
                          server.url())) == "");
}

TEST_CASE("provider=aws says what AWS refuses, and what has to come from the environment") {
  discovery::FakeServer server;
  server.set("/",
             "<Response><Errors><Error><Code>AuthFailure</Code><Message>no</Message></Error>"
             "</Errors></Response>",
             401);
  CHECK(peers(fmt::format("provider=aws endpoint={} region=r access_key_id=a secret_access_key=s",
                          server.url())) ==
        "discovering peers: discover-aws: the last look for targets failed: could not describe "
        "instances: AuthFailure: no");
  CHECK(peers("provider=aws session_token=t") ==
        "discovering peers: discover-aws: session_token is only taken from the environment, as "
        "AWS_SESSION_TOKEN");
}

TEST_CASE("provider=gce finds instances of all zones by tag or label") {
  const auto around = std::make_shared<TestCloudContext>();
  const std::string project = "https://compute.googleapis.com/compute/v1/projects/p/zones";
  around->answers = {
      {"GET http://169.254.169.254/computeMetadata/v1/project/project-id", {{.body = "p"}}},
      {"GET http://169.254.169.254/computeMetadata/v1/instance/service-accounts/default/"
       "token",
       {{.body = R"({"access_token":"t","token_type":"Bearer","expires_in":3599})"}}},
      {"GET " + project,
       {{.body = R"({"items":[{"name":"a"}],"nextPageToken":"n"})"},
        {.body = R"({"items":[{"name":"b"}]})"}}},
      {"GET " + project + "/a/instances",
       {{.body = R"({"items":[{"networkInterfaces":[{"networkIP":"10.0.0.1"}]},{}]})"}}},
      {"GET " + project + "/b/instances",
       {{.body = R"({"items":[{"networkInterfaces":[{"networkIP":"10.0.0.2"}]}]})"}}}};
  const PeerDiscoveryArguments wanted = {
      {"tag_value", "x"}, {"label_key", "k"}, {"label_value", "v"}};
  CHECK(joined(run_now(find_google_peers(around, wanted, {}))) == "10.0.0.1 10.0.0.2");
  CHECK(around->asked.back().url.contains(
      "filter=%28tags.items%3A%22x%22%29+AND+%28labels.k%3D%22v%22%29"));
  CHECK(joined(run_now(find_google_peers(around, {{"project_name", "p"}}, {}))) ==
        "discover-gce: tag_value or label_key must be provided");
}

TEST_CASE("requests to Alibaba's cloud are signed as its documentation shows") {
  clouds::CloudRequest request{
      .method = "POST",
      .url =
          "https://ecs.cn-shanghai.aliyuncs.com/?ImageId=win2019_1809_x64_dtc_zh-cn_40G_alibase_"
          "20230811.vhd&RegionId=cn-shanghai"};
  request.headers = {{"x-acs-action", "RunInstances"},
                     {"x-acs-content-sha256", sha256_hex("")},
                     {"x-acs-date", "2023-10-26T10:22:32Z"},
                     {"x-acs-signature-nonce", "3156853299f313e23d1673dc12e1703d"},
                     {"x-acs-version", "2014-05-26"}};
  sign_for_alibaba(request, {"YourAccessKeyId", "YourAccessKeySecret"});
  CHECK(request.headers.get("Authorization") ==
        "ACS3-HMAC-SHA256 Credential=YourAccessKeyId,SignedHeaders=host;x-acs-action;"
        "x-acs-content-sha256;x-acs-date;x-acs-signature-nonce;x-acs-version,Signature="
        "06563a9e1b43f5dfe96b81484da74bceab24a1d853912eee15083a6f0f3283c0");
}

TEST_CASE("provider=aliyun, softlayer and tencentcloud find machines by their tag") {
  const auto around = std::make_shared<TestCloudContext>();
  around->answers = {
      {"GET https://ecs.r.aliyuncs.com/",
       {{.body = R"({"NextToken":"n","Instances":{"Instance":[{"InstanceNetworkType":"vpc",
            "VpcAttributes":{"PrivateIpAddress":{"IpAddress":["10.0.0.1"]}}}]}})"},
        {.body = R"({"NextToken":"","Instances":{"Instance":[{"InstanceNetworkType":"classic",
            "InnerIpAddress":{"IpAddress":["10.0.0.2"]}}]}})"}}},
      {"GET https://api.softlayer.com/rest/v3.1/SoftLayer_Account/getVirtualGuests.json",
       {{.body = R"([{"primaryBackendIpAddress":"10.0.0.3"},{}])"}}},
      {"POST https://cvm.tencentcloudapi.com/",
       {{.body = R"({"Response":{"TotalCount":1,"InstanceSet":[
            {"PrivateIpAddresses":["10.0.0.4"],"PublicIpAddresses":["1.2.3.4"]}]}})"},
        {.body = R"({"Response":{"Error":{"Code":"AuthFailure","Message":"no"}}})"}}}};
  PeerDiscoveryArguments wanted = {
      {"provider", "aliyun"}, {"region", "r"}, {"tag_key", "role"}, {"tag_value", "alloy x"}};
  CHECK(joined(run_now(find_machines(around, wanted, {}))) == "10.0.0.1 10.0.0.2");
  CHECK(around->asked.back().url.contains("Tag.1.Key=role&Tag.1.Value=alloy%20x"));
  wanted["provider"] = "softlayer";
  CHECK(joined(run_now(find_machines(around, wanted, {}))) == "10.0.0.3");
  wanted["provider"] = "tencentcloud";
  CHECK(joined(run_now(find_machines(around, wanted, {}))) == "10.0.0.4");
  CHECK(around->asked.back().body.contains(R"({"Name":"tag:role","Values":["alloy x"]})"));
  CHECK(joined(run_now(find_machines(around, wanted, {}))) ==
        "discover-tencentcloud: DescribeInstances failed, AuthFailure: no");
}

TEST_CASE("provider=azure finds network interfaces by tag or scale set") {
  const auto around = std::make_shared<TestCloudContext>();
  const std::string subscription = "https://management.azure.com/subscriptions/s";
  around->answers = {
      {"POST https://login.microsoftonline.com/t/oauth2/v2.0/token",
       {{.body = R"({"access_token":"t","token_type":"Bearer","expires_in":"3599"})"}}},
      {"GET " + subscription + "/providers/Microsoft.Network/networkInterfaces",
       {{.body = R"({"value":[
          {"tags":{"role":"alloy"},"properties":{"ipConfigurations":[
            {"properties":{"privateIPAddress":"10.0.0.1"}}]}},
          {"tags":{"role":"other"},"properties":{"ipConfigurations":[
            {"properties":{"privateIPAddress":"10.0.0.9"}}]}}]})"}}},
      {"GET " + subscription +
           "/resourceGroups/g/providers/microsoft.Compute/virtualMachineScaleSets/v/"
           "networkInterfaces",
       {{.body = R"({"value":[{"properties":{"ipConfigurations":[
            {"properties":{"privateIPAddress":"10.0.0.3"}}]}}]})"}}}};
  PeerDiscoveryArguments wanted = {{"tenant_id", "t"},         {"client_id", "c"},
                                   {"secret_access_key", "k"}, {"subscription_id", "s"},
                                   {"tag_name", "role"},       {"tag_value", "alloy"}};
  CHECK(joined(run_now(find_azure_peers(around, wanted, {}))) == "10.0.0.1");
  wanted["resource_group"] = "g";
  CHECK(joined(run_now(find_azure_peers(around, wanted, {}))).contains("unclear configuration"));
  wanted["vm_scale_set"] = "v";
  wanted.erase("tag_name");
  wanted.erase("tag_value");
  CHECK(joined(run_now(find_azure_peers(around, wanted, {}))) == "10.0.0.3");
}

}  // namespace alloy::app
