#include "components/otelcol/processor/resourcedetection/platforms.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/text.h"

namespace alloy::otelcol::resourcedetection {
namespace {

using enum From;

constexpr std::string_view usual_address = "http://169.254.169.254";

template <auto detector>
Findings findings_of(const Arguments& arguments) {
  return Findings((arguments.*detector).resource_attributes);
}

// "fr-par-1" is a zone of "fr-par".
std::string region_of_zone(std::string_view zone) {
  const size_t dash = zone.rfind('-');
  return std::string(dash == std::string_view::npos ? "" : zone.substr(0, dash));
}

// AKS puts a cluster's machines into a resource group "MC_<group>_<cluster>_<region>". If the user
// has chosen another name, this name represents the cluster.
std::string cluster_of_group(std::string_view group) {
  std::vector<std::string_view> parts;
  for (const std::string_view part : split(group, '_')) parts.push_back(part);
  constexpr size_t parts_usual = 4;
  return std::string(parts.size() == parts_usual && ascii::lower(parts[0]) == "mc" ? parts[2]
                                                                                   : group);
}

Result<> add_azure_tags(const Arguments& arguments, const JsonNode& document, Findings& findings) {
  std::vector<std::pair<std::string, std::string>> tags;
  for (const JsonNode& tag : document["tagsList"].elements())
    tags.emplace_back(tag["name"].text(), tag["value"].scalar_text());
  return add_labels(findings, "azure.tag.", arguments.azure.tags, tags);
}

Result<> add_nova_labels(const Arguments& arguments, const JsonNode& document, Findings& findings) {
  std::vector<std::pair<std::string, std::string>> labels;
  for (const auto& [name, value] : document["meta"].members())
    labels.emplace_back(name, value.scalar_text());
  return add_labels(findings, "openstack.nova.meta.", arguments.nova.labels, labels);
}

// https://techdocs.akamai.com/cloud-computing/docs/metadata-service-api
constexpr Source akamai_sources[] = {{"cloud.provider", constant, "akamai_cloud"},
                                     {"cloud.region", member, "region"},
                                     {"host.id", member, "id"},
                                     {"host.name", member, "label"}};
// https://www.alibabacloud.com/help/en/ecs/user-guide/view-instance-metadata
constexpr Source alibaba_sources[] = {
    {"cloud.provider", constant, "alibaba_cloud"},
    {"cloud.platform", constant, "alibaba_cloud_ecs"},
    {"host.id", answer, "/latest/meta-data/instance-id"},
    {"host.name", answer, "/latest/meta-data/hostname"},
    {"host.image.id", answer, "/latest/meta-data/image-id"},
    {"host.type", answer, "/latest/meta-data/instance/instance-type"},
    {"cloud.account.id", answer, "/latest/meta-data/owner-account-id"},
    {"cloud.region", answer, "/latest/meta-data/region-id"},
    {"cloud.availability_zone", answer, "/latest/meta-data/zone-id"}};
// https://learn.microsoft.com/en-us/azure/virtual-machines/instance-metadata-service
constexpr std::string_view azure_document =
    "/metadata/instance/compute?api-version=2020-09-01&format=json";
constexpr Source azure_sources[] = {{"cloud.provider", constant, "azure"},
                                    {"cloud.platform", constant, "azure_vm"},
                                    {"cloud.region", member, "location"},
                                    {"cloud.account.id", member, "subscriptionId"},
                                    {"cloud.availability_zone", member, "zone"},
                                    {"host.id", member, "vmId"},
                                    {"host.name", member, "osProfile.computerName"},
                                    {"azure.vm.name", member, "name"},
                                    {"azure.vm.size", member, "vmSize"},
                                    {"azure.vm.scaleset.name", member, "vmScaleSetName"},
                                    {"azure.resourcegroup.name", member, "resourceGroupName"}};
constexpr Source aks_sources[] = {
    {"cloud.provider", constant, "azure"},
    {"cloud.platform", constant, "azure_aks"},
    {"k8s.cluster.name", member, "resourceGroupName", cluster_of_group}};
// https://docs.digitalocean.com/reference/api/metadata
constexpr Source digitalocean_sources[] = {{"cloud.provider", constant, "digitalocean"},
                                           {"cloud.region", member, "region"},
                                           {"host.id", member, "droplet_id"},
                                           {"host.name", member, "hostname"}};
// https://docs.hetzner.cloud/reference/cloud#server-metadata
constexpr Source hetzner_sources[] = {
    {"cloud.provider", constant, "hetzner"},
    {"host.name", answer, "/hetzner/v1/metadata/hostname"},
    {"host.id", answer, "/hetzner/v1/metadata/instance-id"},
    {"cloud.region", answer, "/hetzner/v1/metadata/region"},
    {"cloud.availability_zone", answer, "/hetzner/v1/metadata/availability-zone"}};
// https://docs.openstack.org/nova/latest/user/metadata.html; the type is known to EC2's paths only.
constexpr Source nova_sources[] = {{"cloud.provider", constant, "openstack"},
                                   {"cloud.platform", constant, "openstack_nova"},
                                   {"cloud.availability_zone", member, "availability_zone"},
                                   {"host.id", member, "uuid"},
                                   {"host.name", member, "hostname"},
                                   {"host.type", answer, "/latest/meta-data/instance-type"}};
// https://docs.oracle.com/en-us/iaas/Content/Compute/Tasks/gettingmetadata.htm
constexpr Source oracle_sources[] = {
    {"cloud.provider", constant, "oracle_cloud"},
    {"cloud.platform", constant, "oracle_cloud_oke"},
    {"cloud.region", member, "canonicalRegionName"},
    {"cloud.availability_zone", member, "availabilityDomain"},
    {"host.id", member, "id"},
    {"host.name", member, "displayName"},
    {"host.type", member, "shape"},
    {"k8s.cluster.name", member, "metadata.oke-cluster-display-name"},
    {"oracle_cloud.realm", member, "metadata.realm"},
    {"oracle_cloud.realm", member, "regionInfo.realmKey"}};
// https://www.scaleway.com/en/docs/instances/how-to/use-cloud-init
constexpr Source scaleway_sources[] = {{"cloud.provider", constant, "scaleway_cloud"},
                                       {"cloud.platform", constant, "scaleway_cloud_compute"},
                                       {"cloud.account.id", member, "organization"},
                                       {"cloud.availability_zone", member, "location.zone_id"},
                                       {"cloud.region", member, "location.zone_id", region_of_zone},
                                       {"host.id", member, "id"},
                                       {"host.image.id", member, "image.id"},
                                       {"host.image.name", member, "image.name"},
                                       {"host.name", member, "name"},
                                       {"host.type", member, "commercial_type"}};
// https://www.tencentcloud.com/document/product/213/4934
constexpr Source tencent_sources[] = {
    {"cloud.provider", constant, "tencent_cloud"},
    {"cloud.platform", constant, "tencent_cloud_cvm"},
    {"host.id", answer, "/latest/meta-data/instance-id"},
    {"host.name", answer, "/latest/meta-data/instance-name"},
    {"host.image.id", answer, "/latest/meta-data/instance/image-id"},
    {"host.type", answer, "/latest/meta-data/instance/instance-type"},
    {"cloud.account.id", answer, "/latest/meta-data/app-id"},
    {"cloud.region", answer, "/latest/meta-data/placement/region"},
    {"cloud.availability_zone", answer, "/latest/meta-data/placement/zone"}};
// https://upcloud.com/docs/guides/upcloud-metadata-service
constexpr Source upcloud_sources[] = {{"cloud.provider", member, "cloud_name"},
                                      {"cloud.region", member, "region"},
                                      {"host.id", member, "instance_id"},
                                      {"host.name", member, "hostname"}};
// https://www.vultr.com/metadata
constexpr Source vultr_sources[] = {{"cloud.provider", constant, "vultr"},
                                    {"cloud.region", member, "region.regioncode", ascii::lower},
                                    {"host.id", member, "instance-v2-id"},
                                    {"host.name", member, "hostname"}};

constexpr Platform platforms[] = {
    {.detector = "akamai",
     .address = usual_address,
     .findings = findings_of<&Arguments::akamai>,
     .sources = akamai_sources,
     .document = "/v1/instance",
     .header = {"Accept", "application/json"},
     .token = {.path = "/v1/token",
               .lifetime = {"Metadata-Token-Expiry-Seconds", "3600"},
               .header = "Metadata-Token"}},
    {.detector = "alibaba_ecs",
     .address = "http://100.100.100.200",
     .findings = findings_of<&Arguments::alibaba_ecs>,
     .sources = alibaba_sources,
     .token = {.path = "/latest/api/token",
               .lifetime = {"X-aliyun-ecs-metadata-token-ttl-seconds", "21600"},
               .header = "X-aliyun-ecs-metadata-token"}},
    {.detector = "azure",
     .address = usual_address,
     .findings = findings_of<&Arguments::azure>,
     .sources = azure_sources,
     .document = azure_document,
     .header = {"Metadata", "True"},
     .add_more = add_azure_tags},
    {.detector = "aks",
     .address = usual_address,
     .findings = findings_of<&Arguments::aks>,
     .sources = aks_sources,
     .document = azure_document,
     .header = {"Metadata", "True"},
     .is_cluster = true},
    {.detector = "digitalocean",
     .address = usual_address,
     .findings = findings_of<&Arguments::digitalocean>,
     .sources = digitalocean_sources,
     .document = "/metadata/v1.json"},
    {.detector = "hetzner",
     .address = usual_address,
     .findings = findings_of<&Arguments::hetzner>,
     .sources = hetzner_sources},
    {.detector = "nova",
     .address = usual_address,
     .findings = findings_of<&Arguments::nova>,
     .sources = nova_sources,
     .document = "/openstack/latest/meta_data.json",
     .add_more = add_nova_labels},
    {.detector = "oraclecloud",
     .address = usual_address,
     .findings = findings_of<&Arguments::oraclecloud>,
     .sources = oracle_sources,
     .document = "/opc/v2/instance/",
     .header = {"Authorization", "Bearer Oracle"}},
    {.detector = "scaleway",
     .address = "http://169.254.42.42",
     .findings = findings_of<&Arguments::scaleway>,
     .sources = scaleway_sources,
     .document = "/conf?format=json"},
    {.detector = "tencent_cvm",
     .address = "http://metadata.tencentyun.com",
     .findings = findings_of<&Arguments::tencent_cvm>,
     .sources = tencent_sources},
    {.detector = "upcloud",
     .address = usual_address,
     .findings = findings_of<&Arguments::upcloud>,
     .sources = upcloud_sources,
     .document = "/metadata/v1.json"},
    {.detector = "vultr",
     .address = usual_address,
     .findings = findings_of<&Arguments::vultr>,
     .sources = vultr_sources,
     .document = "/v1.json"},
};

std::string member_of(JsonNode node, std::string_view path) {
  for (const std::string_view name : split(path, '.')) node = node[name];
  return node.scalar_text();
}

// The requests to one platform. The first one shows whether the platform exists, so it is only sent
// once. After a response, later requests may be retried.
class Asker {
 public:
  Asker(const Platform& platform, const Search& search) : platform_(platform), search_(search) {}

  Task<Result<std::string>> ask(std::string_view path, std::string_view method = "GET") {
    clouds::CloudRequest request{.method = std::string(method),
                                 .url = fmt::format("{}{}", platform_.address, path),
                                 .whom = clouds::Whom::machine,
                                 .timeout = metadata_timeout_max};
    const auto add = [&](std::string_view name, std::string_view value) {
      if (!name.empty()) request.headers.add(std::string(name), std::string(value));
    };
    add(platform_.header.first, platform_.header.second);
    if (method == "PUT") add(platform_.token.lifetime.first, platform_.token.lifetime.second);
    if (!token_.empty()) add(platform_.token.header, token_);
    clouds::CloudContext& cloud_context = *search_.cloud_context;
    const std::string url = request.url;
    auto reply = has_answered_ ? co_await cloud_context.ask(std::move(request), search_.stop)
                               : co_await cloud_context.ask_once(std::move(request), search_.stop);
    if (reply && reply->is_success()) {
      has_answered_ = true;
      co_return std::move(reply->body);
    }
    co_return fail(reply ? fmt::format("{}: {}", url, reply->status_line) : reply.error().message(),
                   ErrorKind::not_found);
  }
  Task<Result<>> get_token() {
    if (platform_.token.path.empty()) co_return Result<>();
    CO_TRY(token_, co_await ask(platform_.token.path, "PUT"));
    token_ = std::string(trim(token_));
    co_return Result<>();
  }

 private:
  const Platform& platform_;
  const Search& search_;
  std::string token_;
  bool has_answered_ = false;
};

}  // namespace

const Platform* find_platform(std::string_view detector) {
  const auto* found = std::ranges::find(platforms, detector, &Platform::detector);
  return found == std::end(platforms) ? nullptr : found;
}

Task<Result<Facts>> ask_platform(const Platform* platform, Search search) {
  if (platform->is_cluster && search.cloud_context->variable("KUBERNETES_SERVICE_HOST").empty())
    co_return fail("this is no pod of Kubernetes", ErrorKind::not_found);
  Findings findings = platform->findings(*search.arguments);
  Asker asker(*platform, search);
  CO_TRY(co_await asker.get_token());
  const bool has_document = !platform->document.empty();
  std::string body = "{}";
  if (has_document) {
    CO_TRY(body, co_await asker.ask(platform->document));
  }
  CO_TRY(const auto document, JsonDocument::parse(body));
  bool is_known = has_document;  // The machine is known to be on this platform.
  for (const Source& source : platform->sources) {
    std::string value;
    if (source.from == constant) value = source.what;
    if (source.from == member) value = member_of(document.root(), source.what);
    // Several clouds answer at the same address, but their field for the machine's id differs.
    if (source.from == member && source.attribute == "host.id" && value.empty())
      co_return fail(fmt::format("the metadata have no {}", source.what), ErrorKind::not_found);
    if (source.from == answer && (!is_known || findings.wants(source.attribute))) {
      auto text = co_await asker.ask(source.what);
      if (!text && !is_known) co_return std::unexpected(std::move(text).error());
      is_known = true;
      if (text) value = trim(*text);
    }
    findings.add(std::string(source.attribute), source.change ? source.change(value) : value);
  }
  if (platform->add_more != nullptr) {
    CO_TRY(platform->add_more(*search.arguments, document.root(), findings));
  }
  CO_TRY(document.check());
  co_return findings.facts();
}

}  // namespace alloy::otelcol::resourcedetection
