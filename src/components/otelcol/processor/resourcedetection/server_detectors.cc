// Detectors that ask a server which the user runs: a Consul agent, a Docker engine, the API server
// of a cluster.
#include <algorithm>

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/file.h"
#include "base/text.h"
#include "components/otelcol/processor/resourcedetection/findings.h"
#include "components/shared/docker_engine.h"
#include "components/shared/kubernetes/api/api_client.h"
#include "net/http/client/http_client.h"
#include "net/url.h"
#include "text/json_document.h"

namespace alloy::otelcol::resourcedetection {
namespace {

Task<Result<std::string>> fetch(Search search, net::TlsClientOptions tls, net::Request request) {
  net::HttpClientOptions settings;
  settings.tls = std::move(tls);
  CO_TRY(auto client, net::HttpClient::create(search.options->executor.any(), std::move(settings)));
  CO_TRY(net::Response response, co_await client->fetch(std::move(request), search.stop));
  if (!response.is_success()) co_return fail("the answer is " + response.status_line);
  co_return std::move(response.body);
}

// With the auth type "none", this program finds the Kubernetes credentials by itself.
Result<std::shared_ptr<kubernetes::ApiClient>> connect(const Search& search,
                                                       std::string_view auth_type,
                                                       std::string_view context) {
  if (auth_type == "serviceAccount")
    return kubernetes::ApiClient::create(kubernetes::ClientArguments(), *search.options);
  return kubernetes::ApiClient::create_from_environment(*search.options, context);
}

}  // namespace

Task<Result<Facts>> detect_consul(Search search) {
  const Arguments& arguments = *search.arguments;
  const ConsulArguments& consul = arguments.consul;
  std::string address =
      consul.address.empty() ? search.cloud_context->variable("CONSUL_HTTP_ADDR") : consul.address;
  if (address.empty()) address = "127.0.0.1:8500";
  if (!address.contains("://")) address = "http://" + address;
  net::Request request{.url = address + "/v1/agent/self", .timeout = arguments.timeout};
  char separator = '?';
  for (const auto& [key, value] :
       {std::pair("dc", &consul.datacenter), std::pair("ns", &consul.name_space)}) {
    if (value->empty()) continue;
    request.url += fmt::format("{}{}={}", separator, key, net::escape_query(*value));
    separator = '&';
  }
  if (!consul.token.value.empty()) request.headers.set("X-Consul-Token", consul.token.value);
  CO_TRY(const std::string body, co_await fetch(search, {}, std::move(request)));
  CO_TRY(const auto document, JsonDocument::parse(body));
  const JsonNode config = document.root()["Config"];
  Findings findings(consul.resource_attributes);
  findings.add("host.name", config["NodeName"].text());
  findings.add("host.id", config["NodeID"].text());
  findings.add("cloud.region", config["Datacenter"].text());
  Facts facts = findings.facts();
  for (const auto& [name, value] : document.root()["Meta"].members()) {
    if (std::ranges::find(consul.meta, name) != consul.meta.end())
      facts[std::string(name)] = {.values = {value.scalar_text()}};
  }
  CO_TRY(document.check());
  co_return facts;
}

Task<Result<Facts>> detect_openshift(Search search) {
  const Arguments& arguments = *search.arguments;
  const OpenshiftArguments& openshift = arguments.openshift;
  std::string address = openshift.address;
  std::string token = openshift.token;
  if (address.empty()) {
    address =
        fmt::format("https://{}:{}", search.cloud_context->variable("KUBERNETES_SERVICE_HOST"),
                    search.cloud_context->variable("KUBERNETES_SERVICE_PORT"));
  }
  if (token.empty()) {
    CO_TRY(token, read_file("/var/run/secrets/kubernetes.io/serviceaccount/token"));
  }
  net::TlsClientOptions tls;
  if (openshift.tls) {
    CO_TRY(tls, openshift.tls->options());
  }
  net::Request request{
      .url = address + "/apis/config.openshift.io/v1/infrastructures/cluster/status",
      .timeout = arguments.timeout};
  request.headers.set("Authorization", fmt::format("Bearer {}", trim(token)));
  CO_TRY(const std::string body, co_await fetch(search, std::move(tls), std::move(request)));
  CO_TRY(const auto document, JsonDocument::parse(body));
  const JsonNode status = document.root()["status"];
  const JsonNode platform = status["platformStatus"];
  struct Platform {
    std::string_view type, provider, key, region;
  };
  constexpr Platform platforms[] = {{"AWS", "aws", "aws", "region"},
                                    {"Azure", "azure", "azure", "cloudName"},
                                    {"GCP", "gcp", "gcp", "region"},
                                    {"IBMCloud", "ibm_cloud", "ibmcloud", "location"},
                                    {"OpenStack", "openstack", "openstack", "cloudName"}};
  Findings findings(openshift.resource_attributes);
  findings.add("k8s.cluster.name", status["infrastructureName"].text());
  const auto* found = std::ranges::find(platforms, platform["type"].text(), &Platform::type);
  if (found != std::end(platforms)) {
    const std::string region = ascii::lower(platform[found->key][found->region].text());
    findings.add("cloud.provider", found->provider);
    findings.add("cloud.platform", fmt::format("{}_openshift", found->provider));
    findings.add("cloud.region", region);
  }
  CO_TRY(document.check());
  co_return findings.facts();
}

Task<Result<Facts>> detect_node(Search search) {
  const Arguments& arguments = *search.arguments;
  const KubernetesNodeArguments& node = arguments.kubernetes_node;
  const std::string name = search.cloud_context->variable(node.node_from_env_var);
  if (name.empty()) co_return fail(node.node_from_env_var + " doesn't name the node");
  CO_TRY(auto cluster, connect(search, node.auth_type, node.context));
  CO_TRY(const std::string body,
         co_await cluster->get("/api/v1/nodes/" + name, arguments.timeout, search.stop));
  CO_TRY(const auto document, JsonDocument::parse(body));
  Findings findings(node.resource_attributes);
  findings.add("k8s.node.name", document.root()["metadata"]["name"].text());
  findings.add("k8s.node.uid", document.root()["metadata"]["uid"].text());
  CO_TRY(document.check());
  co_return findings.facts();
}

Task<Result<Facts>> detect_kubeadm(Search search) {
  const Arguments& arguments = *search.arguments;
  const Toggles<kubeadm_attributes>& toggles = arguments.kubeadm.resource_attributes;
  Findings findings(toggles);
  CO_TRY(auto cluster, connect(search, arguments.kubeadm.auth_type, arguments.kubeadm.context));
  if (toggles.adds("k8s.cluster.name")) {
    CO_TRY(const std::string body,
           co_await cluster->get("/api/v1/namespaces/kube-system/configmaps/kubeadm-config",
                                 arguments.timeout, search.stop));
    CO_TRY(const auto document, JsonDocument::parse(body));
    findings.add(
        "k8s.cluster.name",
        value_in(document.root()["data"]["ClusterConfiguration"].text(), "clusterName", ':'));
    CO_TRY(document.check());
  }
  if (toggles.adds("k8s.cluster.uid")) {
    CO_TRY(const std::string body,
           co_await cluster->get("/api/v1/namespaces/kube-system", arguments.timeout, search.stop));
    CO_TRY(const auto document, JsonDocument::parse(body));
    findings.add("k8s.cluster.uid", document.root()["metadata"]["uid"].text());
    CO_TRY(document.check());
  }
  co_return findings.facts();
}

Task<Result<Facts>> detect_docker(Search search) {
  std::string host = search.cloud_context->variable("DOCKER_HOST");
  if (host.empty()) host = "unix:///var/run/docker.sock";
  CO_TRY(auto engine, DockerEngine::create(host, {}, search.arguments->timeout, "alloy",
                                           search.options->executor.any()));
  CO_TRY(const JsonDocument document, co_await engine.get("/info", search.stop));
  Findings findings(search.arguments->docker.resource_attributes);
  findings.add("host.name", document.root()["Name"].text());
  findings.add("os.type", document.root()["OSType"].text());
  CO_TRY(document.check());
  co_return findings.facts();
}

}  // namespace alloy::otelcol::resourcedetection
