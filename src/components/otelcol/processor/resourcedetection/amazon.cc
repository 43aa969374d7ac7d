// The detectors of AWS: a machine (EC2), a task of containers (ECS), a cluster (EKS).
#include <fmt/format.h>

#include "base/text.h"
#include "components/otelcol/processor/resourcedetection/findings.h"
#include "components/shared/aws/credential_chain.h"
#include "components/shared/aws/endpoints.h"
#include "components/shared/aws/signed_client.h"
#include "components/shared/kubernetes/api/api_client.h"
#include "net/url.h"
#include "text/json_document.h"
#include "text/xml.h"

namespace alloy::otelcol::resourcedetection {
namespace {

using Labels = std::vector<std::pair<std::string, std::string>>;

// The description of a machine in its metadata.
struct Identity {
  std::string account, zone, region, instance, image, type;
};

Task<Result<Identity>> identity_of(aws::MachineMetadata* machine, StopToken stop) {
  CO_TRY(const std::string body,
         co_await machine->get("/latest/dynamic/instance-identity/document", std::move(stop)));
  CO_TRY(const auto document, JsonDocument::parse(body));
  const JsonNode root = document.root();
  Identity identity{.account = std::string(root["accountId"].text()),
                    .zone = std::string(root["availabilityZone"].text()),
                    .region = std::string(root["region"].text()),
                    .instance = std::string(root["instanceId"].text()),
                    .image = std::string(root["imageId"].text()),
                    .type = std::string(root["instanceType"].text())};
  CO_TRY(document.check());
  co_return identity;
}

// Asks the API of EC2, with the credentials that this program finds around itself.
Task<Result<std::string>> ask_ec2(Search search, std::string region,
                                  std::multimap<std::string, std::string> parameters,
                                  std::map<std::string, Secret> headers = {}) {
  const auto around = search.cloud_context;
  aws::CredentialChain chain({.region = region}, around);
  CO_TRY(const auto found, co_await chain.find(search.stop));
  parameters.emplace("Version", "2016-11-15");
  clouds::CloudRequest request{
      .method = "POST",
      .url = aws::service_url("ec2", region,
                              [&](const char* name) { return around->variable(name); }) +
             "/",
      .headers = {{"Content-Type", "application/x-www-form-urlencoded"}},
      .body = net::encode_query(parameters)};
  CO_TRY(const auto url, net::parse_url(request.url));
  const net::Headers proof = aws::sign({.method = request.method,
                                        .url = url,
                                        .headers = request.headers,
                                        .body = request.body,
                                        .region = region,
                                        .service = "ec2"},
                                       found.credentials, around->clock().wall());
  for (const net::Header& header : proof) request.headers.set(header.name, header.value);
  // They aren't signed, since a proxy may remove them.
  for (const auto& [name, secret] : headers) request.headers.set(name, secret.value);
  CO_TRY(auto answer, co_await around->ask(std::move(request), search.stop));
  CO_TRY(aws::check_answer(answer));
  co_return std::move(answer.body);
}

// As in the Collector, this is the only request that has the configured proxy and headers.
Task<Result<Labels>> tags_from_api(Search search, const Identity* identity) {
  if (const std::string& proxy = search.arguments->proxy_url; !proxy.empty()) {
    CO_TRY(search.cloud_context,
           clouds::make_context(search.options->executor, search.options->clock,
                                {.proxy = {.url = proxy}}));
  }
  CO_TRY(const std::string body, co_await ask_ec2(search, identity->region,
                                                  {{"Action", "DescribeTags"},
                                                   {"Filter.1.Name", "resource-id"},
                                                   {"Filter.1.Value.1", identity->instance}},
                                                  search.arguments->headers));
  CO_TRY(const XmlElement root, parse_xml(body));
  Labels tags;
  for (const XmlElement& tag : root["tagSet"].children)
    tags.emplace_back(tag["key"].text, tag["value"].text);
  co_return tags;
}

// Reads the tags from the instance metadata, which has them only if the owner allows it.
Task<Result<Labels>> tags_from_machine(aws::MachineMetadata* machine, StopToken stop) {
  const std::string folder = "/latest/meta-data/tags/instance";
  CO_TRY(const std::string names, co_await machine->get(folder, stop));
  Labels tags;
  for (const std::string_view line : split(names, '\n')) {
    const std::string name(trim(line));
    if (name.empty()) continue;
    CO_TRY(std::string value,
           co_await machine->get(folder + "/" + net::escape_path_segment(name), stop));
    tags.emplace_back(name, std::move(value));
  }
  co_return tags;
}

// Returns "arn:aws:logs:<region>:<account>:log-group:<group>".
std::string log_group_arn(const JsonNode& log, std::string_view account) {
  return fmt::format("arn:aws:logs:{}:{}:log-group:{}", log["awslogs-region"].text(), account,
                     log["awslogs-group"].text());
}

// Adds the log groups and streams of the task's other containers, as this program is usually their
// sidecar.
void add_logs(const JsonNode& task, std::string_view own_id, std::string_view account,
              Findings& findings) {
  std::vector<std::string> groups, group_arns, streams, stream_arns;
  for (const JsonNode& container : task["Containers"].elements()) {
    const JsonNode log = container["LogOptions"];
    if (container["Type"].text() != "NORMAL" || container["KnownStatus"].text() != "RUNNING" ||
        container["LogDriver"].text() != "awslogs" || container["DockerId"].text() == own_id ||
        log["awslogs-group"].text().empty()) {
      continue;
    }
    groups.emplace_back(log["awslogs-group"].text());
    streams.emplace_back(log["awslogs-stream"].text());
    group_arns.push_back(log_group_arn(log, account));
    stream_arns.push_back(fmt::format("{}:log-stream:{}", group_arns.back(), streams.back()));
  }
  findings.add_list("aws.log.group.names", std::move(groups));
  findings.add_list("aws.log.group.arns", std::move(group_arns));
  findings.add_list("aws.log.stream.names", std::move(streams));
  findings.add_list("aws.log.stream.arns", std::move(stream_arns));
}

Task<Result<std::string>> ask_task(Search search, std::string url) {
  CO_TRY(auto answer, co_await search.cloud_context->ask(
                          {.url = std::move(url), .whom = clouds::Whom::machine}, search.stop));
  if (!answer.is_success()) co_return fail("asking for the task's metadata: " + answer.status_line);
  co_return std::move(answer.body);
}

// The machine of this pod, as the API server knows it: "aws:///eu-west-1a/i-123".
Task<Result<Identity>> identity_of_node(Search search, kubernetes::ApiClient* cluster) {
  const std::string& variable = search.arguments->eks.node_from_env_var;
  const std::string name = search.cloud_context->variable(variable);
  if (name.empty()) co_return fail(variable + " doesn't name the node");
  CO_TRY(const std::string body,
         co_await cluster->get("/api/v1/nodes/" + name, search.arguments->timeout, search.stop));
  CO_TRY(const auto document, JsonDocument::parse(body));
  const std::string id(document.root()["spec"]["providerID"].text());
  CO_TRY(document.check());
  std::vector<std::string> parts;
  for (const std::string_view part : split(id, '/')) parts.emplace_back(part);
  constexpr size_t parts_usual = 5;
  if (parts.size() < parts_usual || parts[0] != "aws:" || parts[3].empty())
    co_return fail(fmt::format("the node {} is no machine of AWS: {}", name, id));
  co_return Identity{
      .zone = parts[3], .region = parts[3].substr(0, parts[3].size() - 1), .instance = parts[4]};
}

// Cluster tools write the cluster's name into the machine's tags. The most reliable tag comes
// first.
std::string cluster_in(const XmlElement& instance) {
  constexpr std::string_view prefix = "kubernetes.io/cluster/";
  std::string best;
  int best_rank = 3;
  for (const XmlElement& tag : instance["tagSet"].children) {
    const std::string& key = tag["key"].text;
    const int rank = key == "aws:eks:cluster-name" ? 0
                     : key == "eks:cluster-name"   ? 1
                     : key.starts_with(prefix)     ? 2
                                                   : 3;
    if (rank >= best_rank) continue;
    best_rank = rank;
    best = rank == 2 ? key.substr(prefix.size()) : tag["value"].text;
  }
  return best;
}

}  // namespace

Task<Result<Facts>> detect_ec2(Search search) {
  const Ec2Arguments& arguments = search.arguments->ec2;
  aws::MachineMetadata machine(search.cloud_context, {},
                               {.attempts_max = static_cast<int>(arguments.max_attempts),
                                .pause_max = arguments.max_backoff});
  if (!co_await machine.is_there())
    co_return fail("this is no machine of AWS", ErrorKind::not_found);
  auto identity = co_await identity_of(&machine, search.stop);
  if (!identity) co_return fail(identity.error().message(), ErrorKind::not_found);
  Findings findings(arguments.resource_attributes);
  findings.add("cloud.provider", "aws");
  findings.add("cloud.platform", "aws_ec2");
  findings.add("cloud.region", identity->region);
  findings.add("cloud.account.id", identity->account);
  findings.add("cloud.availability_zone", identity->zone);
  findings.add("host.id", identity->instance);
  findings.add("host.image.id", identity->image);
  findings.add("host.type", identity->type);
  if (findings.wants("host.name")) {
    CO_TRY(const std::string name, co_await machine.get("/latest/meta-data/hostname", search.stop));
    findings.add("host.name", name);
  }
  if (!arguments.tags.empty()) {
    auto tags = arguments.tags_from_imds ? co_await tags_from_machine(&machine, search.stop)
                                         : co_await tags_from_api(search, &*identity);
    if (!tags) {
      // Missing tags only cause a warning, since the machine's other attributes are still valid.
      search.options->logger.warn("the tags of this machine are out of reach",
                                  {{"detector", "ec2"}, {"err", tags.error()}});
      co_return findings.facts();
    }
    CO_TRY(add_labels(findings, "ec2.tag.", arguments.tags, *tags));
  }
  co_return findings.facts();
}

// https://docs.aws.amazon.com/AmazonECS/latest/developerguide/task-metadata-endpoint-v4.html
Task<Result<Facts>> detect_ecs(Search search) {
  const clouds::CloudContext& around = *search.cloud_context;
  std::string url(trim(around.variable("ECS_CONTAINER_METADATA_URI_V4")));
  if (url.empty()) url = trim(around.variable("ECS_CONTAINER_METADATA_URI"));
  if (url.empty()) co_return fail("this is no task of Amazon ECS", ErrorKind::not_found);
  CO_TRY(const std::string body, co_await ask_task(search, url + "/task"));
  CO_TRY(const auto document, JsonDocument::parse(body));
  const JsonNode task = document.root();
  const std::string_view arn = task["TaskARN"].text();
  // A task's ARN has the form "arn:aws:ecs:<region>:<account>:task/<cluster>/<id>".
  std::vector<std::string_view> parts;
  for (const std::string_view part : split(arn, ':')) parts.push_back(part);
  parts.resize(std::max<size_t>(parts.size(), 6));
  const std::string_view region = parts[3], account = parts[4];
  Findings findings(search.arguments->ecs.resource_attributes);
  findings.add("cloud.provider", "aws");
  findings.add("cloud.platform", "aws_ecs");
  findings.add("cloud.region", region);
  findings.add("cloud.account.id", account);
  findings.add("cloud.availability_zone", task["AvailabilityZone"].text());
  findings.add("aws.ecs.task.arn", arn);
  findings.add("aws.ecs.task.id", parts[5].substr(parts[5].rfind('/') + 1));
  findings.add("aws.ecs.task.family", task["Family"].text());
  findings.add("aws.ecs.task.revision", task["Revision"].scalar_text());
  const std::string cluster(task["Cluster"].text());
  findings.add("aws.ecs.cluster.arn",
               cluster.contains(':')
                   ? cluster
                   : fmt::format("arn:aws:ecs:{}:{}:cluster/{}", region, account, cluster));
  const std::string_view launched = task["LaunchType"].text();
  if (launched == "EC2") findings.add("aws.ecs.launchtype", "ec2");
  if (launched == "FARGATE") findings.add("aws.ecs.launchtype", "fargate");
  CO_TRY(const std::string own_body, co_await ask_task(search, url));
  CO_TRY(const auto own, JsonDocument::parse(own_body));
  add_logs(task, own.root()["DockerId"].text(), account, findings);
  CO_TRY(own.check());
  CO_TRY(document.check());
  co_return findings.facts();
}

Task<Result<Facts>> detect_eks(Search search) {
  if (search.cloud_context->variable("KUBERNETES_SERVICE_HOST").empty())
    co_return fail("this is no pod of Kubernetes", ErrorKind::not_found);
  CO_TRY(auto cluster, kubernetes::ApiClient::create_from_environment(*search.options));
  CO_TRY(const std::string body,
         co_await cluster->get("/version", search.arguments->timeout, search.stop));
  CO_TRY(const auto version, JsonDocument::parse(body));
  if (!version.root()["gitVersion"].text().contains("-eks-"))
    co_return fail("this is no cluster of Amazon EKS", ErrorKind::not_found);
  Findings findings(search.arguments->eks.resource_attributes);
  findings.add("cloud.provider", "aws");
  findings.add("cloud.platform", "aws_eks");
  const bool wants_name = findings.wants("k8s.cluster.name");
  if (!wants_name && !findings.wants("cloud.account.id")) co_return findings.facts();
  // Pods mostly can't ask the machine; the API server knows which one it is.
  aws::MachineMetadata machine(search.cloud_context, {}, {.attempts_max = 1});
  Result<Identity> identity = fail("");
  if (co_await machine.is_there()) identity = co_await identity_of(&machine, search.stop);
  if (!identity) {
    CO_TRY(identity, co_await identity_of_node(search, cluster.get()));
  }
  if (wants_name || identity->account.empty()) {
    CO_TRY(const std::string machines, co_await ask_ec2(search, identity->region,
                                                        {{"Action", "DescribeInstances"},
                                                         {"InstanceId.1", identity->instance}}));
    CO_TRY(const XmlElement root, parse_xml(machines));
    const XmlElement& reservation = root["reservationSet"]["item"];
    if (identity->account.empty()) identity->account = reservation["ownerId"].text;
    findings.add("k8s.cluster.name", cluster_in(reservation["instancesSet"]["item"]));
  }
  findings.add("cloud.account.id", identity->account);
  co_return findings.facts();
}

}  // namespace alloy::otelcol::resourcedetection
