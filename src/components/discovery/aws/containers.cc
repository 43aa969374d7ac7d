// The role ecs finds the tasks of container clusters, and the addresses that they are reached at.
#include <map>

#include "base/text.h"
#include "components/discovery/aws/query_api.h"
#include "components/discovery/aws/roles.h"
#include "components/discovery/aws/side_by_side.h"
#include "components/shared/clouds/page_tokens.h"
#include "net/url.h"

namespace alloy::discovery::aws_roles {
namespace {

// AWS's limit for the objects in a response.
constexpr size_t services_max = 10;
constexpr size_t descriptions_max = 100;

void put_task(TargetBuilder& builder, std::string_view label, std::string_view value) {
  builder.put_copy(fmt::format("__meta_ecs_{}", label), value);
}

void put_task_if_given(TargetBuilder& builder, std::string_view label, std::string_view value) {
  if (!value.empty()) put_task(builder, label, value);
}

void put_members(TargetBuilder& builder, JsonNode from,
                 std::initializer_list<std::pair<std::string_view, std::string_view>> members) {
  for (const auto& [label, member] : members)
    if (const JsonNode value = from[member]) put_task(builder, label, value.text());
}

void put_json_tags(TargetBuilder& builder, std::string_view kind, JsonNode tags) {
  for (const JsonNode tag : tags.elements())
    if (tag["key"] && tag["value"])
      put_task(builder, fmt::format("tag_{}_{}", kind, sanitize_label_name(tag["key"].text())),
               tag["value"].text());
}

// Some tasks have a network interface for themselves; this reads its attachment.
struct OwnInterface {
  explicit OwnInterface(JsonNode task) {
    for (const JsonNode attachment : task["attachments"].elements()) {
      if (attachment["type"].text() != "ElasticNetworkInterface") continue;
      is_there = true;
      for (const JsonNode detail : attachment["details"].elements()) {
        const std::string_view name = detail["name"].text();
        if (name == "privateIPv4Address") address = detail["value"].text();
        if (name == "subnetId") subnet = detail["value"].text();
        if (name == "networkInterfaceId") id = detail["value"].text();
      }
      return;
    }
  }

  bool is_there = false;
  std::string_view id;
  std::string_view address;
  std::string_view subnet;
};

// Holds what the labels of a cluster's tasks need besides the tasks themselves.
struct ClusterDetails {
  std::string cluster;                                       // The cluster as JSON.
  std::map<std::string, std::string, std::less<>> services;  // The services as JSON, by name.
  std::map<std::string, std::string, std::less<>> machines;  // EC2 ids by container instance.
  std::map<std::string, XmlElement, std::less<>> instances;  // The instances by id.
  // The key is the network interface.
  std::map<std::string, std::string, std::less<>> public_addresses;
};

class Containers final : public RefreshDiscoverer {
 public:
  Containers(AwsApi api, AwsApi machines, RoleOptions options, const DiscoveryContext& context)
      : RefreshDiscoverer("ecs", options.refresh_interval, context),
        api_(std::move(api)),
        machines_(std::move(machines)),
        options_(std::move(options)) {}

 private:
  using Names = std::vector<std::string>;
  // A callback that gets each response.
  using Use = std::function<void(JsonNode)>;

  Task<Result<std::vector<TargetGroup>>> refresh(StopToken stop) override;
  // Sends a request. `request` is a JSON object without its closing brace.
  Task<Result<>> ask(std::string action, std::string request, Use use, StopToken stop);
  Task<Result<Names>> list(std::string action, std::string cluster, std::string list,
                           StopToken stop);
  // Describes the named objects in batches; `request` has the other parameters.
  Task<Result<>> describe(std::string action, std::string request, std::string member, Names names,
                          size_t at_once, Use use, StopToken stop);
  // Returns the named EC2 objects that exist. A filter is used, since asking by id would fail the
  // whole request if one object has just ended or is a machine outside of AWS.
  Task<Result<std::vector<XmlElement>>> ask_machines(std::string action, std::string filter,
                                                     Names names, std::string set, StopToken stop);
  Task<Result<>> find_machines(Names containers, Names interfaces, std::string cluster,
                               ClusterDetails* details, StopToken stop);
  Task<Result<std::vector<Target>>> find_tasks(std::string cluster, StopToken stop);

  AwsApi api_;
  AwsApi machines_;
  RoleOptions options_;
};

std::string member(std::string_view name, std::string_view value) {
  std::string out = fmt::format("\"{}\":", name);
  append_json_string(out, value);
  return out;
}

Task<Result<>> Containers::ask(std::string action, std::string request, Use use, StopToken stop) {
  net::Headers headers = {{"Content-Type", "application/x-amz-json-1.1"},
                          {"X-Amz-Target", "AmazonEC2ContainerServiceV20141113." + action}};
  auto body =
      co_await api_.send({.headers = std::move(headers), .body = request + "}"}, std::move(stop));
  if (!body) co_return std::unexpected(std::move(body).error().with_context(action));
  CO_TRY(const auto document, JsonDocument::parse(*body));
  use(document.root());
  co_return document.check();
}

Task<Result<Containers::Names>> Containers::list(std::string action, std::string cluster,
                                                 std::string list, StopToken stop) {
  Names names;
  std::string next;
  PageTokens tokens;
  do {
    std::string request = "{\"maxResults\":100";
    if (!cluster.empty()) request += "," + member("cluster", cluster);
    if (!next.empty()) request += "," + member("nextToken", next);
    const auto add = [&](JsonNode page) {
      for (const std::string_view name : page[list].texts()) names.emplace_back(name);
      next = page["nextToken"].text();
    };
    CO_TRY(co_await ask(action, std::move(request), add, stop));
    CO_TRY(tokens.add(next));
  } while (!next.empty());
  co_return names;
}

Task<Result<>> Containers::describe(std::string action, std::string request, std::string member,
                                    Names names, size_t at_once, Use use, StopToken stop) {
  for (size_t begin = 0; begin < names.size(); begin += at_once) {
    std::string portion = fmt::format("{}\"{}\":[", request, member);
    for (size_t i = begin; i < std::min(names.size(), begin + at_once); ++i) {
      if (i > begin) portion += ',';
      append_json_string(portion, names[i]);
    }
    CO_TRY(co_await ask(action, portion + "]", use, stop));
  }
  co_return Result<>();
}

Task<Result<std::vector<XmlElement>>> Containers::ask_machines(std::string action,
                                                               std::string filter, Names names,
                                                               std::string set, StopToken stop) {
  std::vector<XmlElement> found;
  for (size_t begin = 0; begin < names.size(); begin += descriptions_max) {
    std::multimap<std::string, std::string> request = {
        {"Action", action}, {"Version", "2016-11-15"}, {"Filter.1.Name", filter}};
    for (size_t i = begin; i < std::min(names.size(), begin + descriptions_max); ++i)
      request.emplace(fmt::format("Filter.1.Value.{}", i - begin + 1), names[i]);
    net::Headers headers = {{"Content-Type", "application/x-www-form-urlencoded"}};
    auto body = co_await machines_.send(
        {.headers = std::move(headers), .body = net::encode_query(request)}, stop);
    if (!body) co_return std::unexpected(std::move(body).error().with_context(action));
    CO_TRY(const auto root, parse_xml(*body));
    std::ranges::copy(root[set].children, std::back_inserter(found));
  }
  co_return found;
}

Task<Result<>> Containers::find_machines(Names containers, Names interfaces, std::string cluster,
                                         ClusterDetails* details, StopToken stop) {
  const auto add = [&](JsonNode page) {
    for (const JsonNode instance : page["containerInstances"].elements())
      details->machines.emplace(instance["containerInstanceArn"].text(),
                                instance["ec2InstanceId"].text());
  };
  CO_TRY(co_await describe("DescribeContainerInstances", "{" + member("cluster", cluster) + ",",
                           "containerInstances", std::move(containers), descriptions_max, add,
                           stop));
  Names ids;
  for (const auto& [container, id] : details->machines)
    if (!id.empty() && std::ranges::find(ids, id) == ids.end()) ids.push_back(id);
  CO_TRY(const auto reservations, co_await ask_machines("DescribeInstances", "instance-id",
                                                        std::move(ids), "reservationSet", stop));
  for (const XmlElement& reservation : reservations)
    for (const XmlElement& instance : reservation["instancesSet"].children)
      details->instances.emplace(instance["instanceId"].text, instance);
  CO_TRY(const auto found,
         co_await ask_machines("DescribeNetworkInterfaces", "network-interface-id",
                               std::move(interfaces), "networkInterfaceSet", std::move(stop)));
  for (const XmlElement& interface : found)
    if (interface["association"].has("publicIp"))
      details->public_addresses.emplace(interface["networkInterfaceId"].text,
                                        interface["association"]["publicIp"].text);
  co_return Result<>();
}

void add_unique(std::vector<std::string>& names, std::string_view name) {
  if (!name.empty() && std::ranges::find(names, name) == names.end()) names.emplace_back(name);
}

template <class Map>
const typename Map::mapped_type* find_in(const Map& map, std::string_view key) {
  const auto found = map.find(key);
  return found == map.end() ? nullptr : &found->second;
}

void put_service(TargetBuilder& builder, JsonNode task, const ClusterDetails& details) {
  constexpr std::string_view of_service = "service:";
  std::string_view group = task["group"].text();
  if (!group.starts_with(of_service)) return;
  group.remove_prefix(of_service.size());
  const std::string* known = find_in(details.services, group);
  const auto document = known ? JsonDocument::parse(*known) : JsonDocument::parse("{}");
  if (!document) return;
  const JsonNode service = document->root();
  put_members(
      builder, service,
      {{"service", "serviceName"}, {"service_arn", "serviceArn"}, {"service_status", "status"}});
  put_json_tags(builder, "service", service["tags"]);
}

// Returns nothing for a task that has no address (yet).
std::optional<Target> task_target(JsonNode task, JsonNode cluster, const ClusterDetails& details,
                                  std::string_view region, int port) {
  const OwnInterface own(task);
  const std::string_view container = task["containerInstanceArn"].text();
  const std::string* machine = find_in(details.machines, container);
  const XmlElement* instance = machine ? find_in(details.instances, *machine) : nullptr;
  static const XmlElement nothing;
  const XmlElement& host = instance ? *instance : nothing;
  // Without an interface of its own, a task is reached by the address of its machine.
  const std::string_view address = own.is_there ? own.address : host["privateIpAddress"].text;
  if (address.empty()) return std::nullopt;
  TargetBuilder builder;
  put_task(builder, "ip_address", address);
  put_task(builder, "region", region);
  put_task(builder, "launch_type", task["launchType"].text());
  put_task(builder, "health_status", task["healthStatus"].text());
  put_task(builder, "network_mode", own.is_there ? "awsvpc" : "bridge");
  put_members(builder, cluster, {{"cluster_arn", "clusterArn"}, {"cluster", "clusterName"}});
  put_members(builder, task,
              {{"task_group", "group"},
               {"task_arn", "taskArn"},
               {"task_definition", "taskDefinitionArn"},
               {"availability_zone", "availabilityZone"},
               {"desired_status", "desiredStatus"},
               {"last_status", "lastStatus"},
               {"container_instance_arn", "containerInstanceArn"}});
  put_task_if_given(builder, "subnet_id", own.is_there ? own.subnet : host["subnetId"].text);
  if (machine) put_task_if_given(builder, "ec2_instance_id", *machine);
  put_task_if_given(builder, "ec2_instance_type", host["instanceType"].text);
  put_task_if_given(builder, "ec2_instance_private_ip", host["privateIpAddress"].text);
  put_task_if_given(builder, "ec2_instance_public_ip", host["ipAddress"].text);
  const std::string* own_public = find_in(details.public_addresses, own.id);
  if (own_public) put_task_if_given(builder, "public_ip", *own_public);
  if (!own.is_there) put_task_if_given(builder, "public_ip", host["ipAddress"].text);
  put_json_tags(builder, "cluster", cluster["tags"]);
  put_service(builder, task, details);
  put_json_tags(builder, "task", task["tags"]);
  for (const XmlElement& tag : host["tagSet"].children)
    put_task(builder, "tag_ec2_" + sanitize_label_name(tag["key"].text), tag["value"].text);
  builder.put_copy("__address__", join_host_port(address, port));
  return builder.build();
}

Task<Result<std::vector<Target>>> Containers::find_tasks(std::string cluster, StopToken stop) {
  ClusterDetails details;
  const std::string tagged = "{\"include\":[\"TAGS\"],";
  const std::string within = tagged + member("cluster", cluster) + ",";
  const auto keep_cluster = [&](JsonNode page) {
    for (const JsonNode found : page["clusters"].elements()) details.cluster = found.minified();
  };
  CO_TRY(co_await describe("DescribeClusters", tagged, "clusters", {cluster}, descriptions_max,
                           keep_cluster, stop));
  if (details.cluster.empty())
    co_return fail(fmt::format("there is no container cluster {}", quote(cluster)));
  CO_TRY(auto services, co_await list("ListServices", cluster, "serviceArns", stop));
  const auto keep_service = [&](JsonNode page) {
    for (const JsonNode service : page["services"].elements())
      details.services.emplace(service["serviceName"].text(), service.minified());
  };
  CO_TRY(co_await describe("DescribeServices", within, "services", std::move(services),
                           services_max, keep_service, stop));
  CO_TRY(auto names, co_await list("ListTasks", cluster, "taskArns", stop));
  Names tasks;
  Names containers;
  Names interfaces;
  const auto keep_task = [&](JsonNode page) {
    for (const JsonNode task : page["tasks"].elements()) {
      tasks.push_back(task.minified());
      add_unique(containers, task["containerInstanceArn"].text());
      add_unique(interfaces, OwnInterface(task).id);
    }
  };
  CO_TRY(co_await describe("DescribeTasks", within, "tasks", std::move(names), descriptions_max,
                           keep_task, stop));
  CO_TRY(co_await find_machines(std::move(containers), std::move(interfaces), cluster, &details,
                                std::move(stop)));
  std::vector<Target> targets;
  CO_TRY(const auto about_cluster, JsonDocument::parse(details.cluster));
  for (const std::string& text : tasks) {
    CO_TRY(const auto task, JsonDocument::parse(text));
    auto target =
        task_target(task.root(), about_cluster.root(), details, api_.region(), options_.port);
    if (target) targets.push_back(*std::move(target));
    CO_TRY(task.check());
  }
  co_return targets;
}

Task<Result<std::vector<TargetGroup>>> Containers::refresh(StopToken stop) {
  Names clusters = options_.clusters;
  if (clusters.empty()) {
    CO_TRY(clusters, co_await list("ListClusters", "", "clusterArns", stop));
  }
  const auto look = [&](size_t index) { return find_tasks(clusters[index], stop); };
  CO_TRY(auto found, co_await side_by_side<std::vector<Target>>(clusters.size(),
                                                                options_.requests_at_once, look));
  co_return single_group(api_.region(), joined(std::move(found)));
}

}  // namespace

MadeDiscoverer make_containers(AwsPlace place, RoleOptions options,
                               const DiscoveryContext& context) {
  AwsPlace machines = place;
  machines.endpoint.clear();  // The configured endpoint is for ECS, not EC2.
  TRY(auto api, AwsApi::create(std::move(place), "ecs", context));
  TRY(auto machines_api, AwsApi::create(std::move(machines), "ec2", context));
  return std::make_unique<Containers>(std::move(api), std::move(machines_api), std::move(options),
                                      context);
}

}  // namespace alloy::discovery::aws_roles
