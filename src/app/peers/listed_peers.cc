// Finds nodes through the discovery component that lists a provider's machines.
#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>

#include "app/peers/discover_once.h"
#include "app/peers/providers.h"
#include "base/text.h"
#include "components/shared/target_groups.h"

namespace alloy::app {
namespace {

using discovery::sanitize_label_name;
using Found = std::vector<std::string_view>;

// Splits a label that joins several texts: ",a,b,".
Found texts_of(const Target& target, std::string_view label) {
  Found texts = split(target.get(label), ',');
  std::erase(texts, "");
  return texts;
}

bool has_text(const Target& target, std::string_view label, std::string_view text) {
  return std::ranges::count(texts_of(target, label), text) > 0;
}

bool has_tag(const Target& target, std::string_view prefix,
             const PeerDiscoveryArguments& arguments) {
  const std::string label = std::string(prefix) + sanitize_label_name(find(arguments, "tag_key"));
  return target.has(label) && target.get(label) == find(arguments, "tag_value");
}

Found machine_addresses(const Target& machine, const PeerDiscoveryArguments& arguments) {
  const std::string_view type = find(arguments, "addr_type");
  if (type == "public_v6") return texts_of(machine, "__meta_ec2_ipv6_addresses");
  return {machine.get(type == "public_v4" ? "__meta_ec2_public_ip" : "__meta_ec2_private_ip")};
}

// Returns the family "web" of "arn:aws:ecs:eu-west-1:1234:task-definition/web:7".
std::string_view family_of(std::string_view definition) {
  definition.remove_prefix(std::min(definition.find('/') + 1, definition.size()));
  return definition.substr(0, definition.rfind(':'));
}

Found task_addresses(const Target& task, const PeerDiscoveryArguments& arguments) {
  const std::string_view family = find(arguments, "ecs_family");
  const bool is_in_family =
      family.empty() || family_of(task.get("__meta_ecs_task_definition")) == family;
  if (!is_in_family || task.get("__meta_ecs_desired_status") != "RUNNING" ||
      !has_tag(task, "__meta_ecs_tag_task_", arguments))
    return {};
  return {task.get("__meta_ecs_ip_address")};
}

Found droplet_addresses(const Target& droplet, const PeerDiscoveryArguments& arguments) {
  const std::string_view region = find(arguments, "region");
  if (!region.empty() && droplet.get("__meta_digitalocean_region") != region) return {};
  if (!has_text(droplet, "__meta_digitalocean_tags", find(arguments, "tag_name"))) return {};
  return {droplet.get("__meta_digitalocean_private_ipv4")};
}

Found linode_addresses(const Target& machine, const PeerDiscoveryArguments& arguments) {
  const std::string_view tag = find(arguments, "tag_name");
  if (!tag.empty() && !has_text(machine, "__meta_linode_tags", tag)) return {};
  const std::string_view type = find(arguments, "address_type");
  return {machine.get(type == "public_v4"   ? "__meta_linode_public_ipv4"
                      : type == "public_v6" ? "__meta_linode_public_ipv6"
                                            : "__meta_linode_private_ipv4")};
}

Found server_addresses(const Target& server, const PeerDiscoveryArguments& arguments) {
  if (server.get("__meta_openstack_instance_status") != "ACTIVE" ||
      !has_tag(server, "__meta_openstack_tag_", arguments))
    return {};
  return {server.get("__meta_openstack_private_ip")};
}

struct ListedProvider {
  std::string_view name;
  std::string_view component;
  // The component's arguments as text. They read the flag's arguments from the variable `wanted`.
  std::string_view body;
  Found (*addresses)(const Target& target, const PeerDiscoveryArguments& arguments);
};

constexpr ListedProvider providers[] = {
    {.name = "aws",
     .component = "discovery.ec2",
     .body = R"(
       endpoint   = wanted.endpoint
       region     = wanted.region
       access_key = wanted.access_key_id
       secret_key = wanted.secret_access_key
       filter {
         name   = "tag:" + wanted.tag_key
         values = [wanted.tag_value]
       }
       filter {
         name   = "instance-state-name"
         values = ["running"]
       })",
     .addresses = machine_addresses},
    {.name = "aws/ecs",
     .component = "discovery.aws",
     .body = R"(
       role       = "ecs"
       clusters   = wanted.ecs_clusters
       endpoint   = wanted.endpoint
       region     = wanted.region
       access_key = wanted.access_key_id
       secret_key = wanted.secret_access_key)",
     .addresses = task_addresses},
    {.name = "digitalocean",
     .component = "discovery.digitalocean",
     .body = "bearer_token = wanted.api_token",
     .addresses = droplet_addresses},
    {.name = "linode",
     .component = "discovery.linode",
     .body = R"(
       bearer_token = wanted.linode_token
       region       = wanted.region)",
     .addresses = linode_addresses},
    {.name = "os",
     .component = "discovery.openstack",
     .body = R"(
       role              = "instance"
       identity_endpoint = wanted.auth_url
       username          = wanted.user_name
       password          = wanted.password
       project_id        = wanted.project_id
       project_name      = wanted.project_name
       domain_id         = wanted.domain_id
       domain_name       = wanted.domain_name
       region            = wanted.os_region
       tls_config {
         insecure_skip_verify = wanted.insecure != ""
       })",
     .addresses = server_addresses},
};

// A value that the components' arguments refer to. It comes from an argument of the flag, or else
// from an environment variable, or else from a default.
struct WantedValue {
  std::string_view name;
  std::string_view argument = name;
  const char* variable = nullptr;
  std::string_view usual = "";
};

constexpr WantedValue wanted_values[] = {
    {"endpoint"},
    {"region"},
    {"access_key_id"},
    {"secret_access_key"},
    {"tag_key"},
    {"tag_value"},
    {"api_token"},
    {"linode_token", "api_token", "LINODE_TOKEN"},
    {"auth_url", "auth_url", "OS_AUTH_URL"},
    {"user_name", "user_name", "OS_USERNAME"},
    {"password", "password", "OS_PASSWORD"},
    {"project_id", "project_id", "OS_PROJECT_ID"},
    {"project_name", "project_name", "OS_PROJECT_NAME"},
    {"domain_id", "domain_id", "OS_DOMAIN_ID"},
    {"domain_name", "domain_name", "OS_DOMAIN_NAME"},
    {"os_region", "region", "OS_REGION_NAME", "RegionOne"},
    {"insecure", "insecure", "OS_INSECURE"},
};

Value values_of(const PeerDiscoveryArguments& arguments) {
  std::vector<Object::Member> members;
  for (const WantedValue& wanted : wanted_values) {
    std::string_view value = find(arguments, wanted.argument);
    if (value.empty() && wanted.variable != nullptr) {
      const char* const own = std::getenv(wanted.variable);
      if (own != nullptr) value = own;
    }
    members.push_back({.key = std::string(wanted.name),
                       .value = Value::string(value.empty() ? wanted.usual : value)});
  }
  // Only the named ECS cluster is listed, since the credentials may not allow others.
  std::vector<Value> clusters;
  if (const std::string_view cluster = find(arguments, "ecs_cluster"); !cluster.empty())
    clusters.push_back(Value::string(cluster));
  members.push_back({.key = "ecs_clusters", .value = Value::array(std::move(clusters))});
  return Value::object(Object::sorted(std::move(members)));
}

// Refuses settings that the components don't support, because ignoring them would find other
// machines.
Result<> check_possible(std::string_view provider, const PeerDiscoveryArguments& arguments) {
  const std::string_view type = find(arguments, "address_type");
  if (provider == "aws" && arguments.contains("session_token"))
    return fail("session_token is only taken from the environment, as AWS_SESSION_TOKEN");
  if (provider == "linode" && (type == "vpc_v4" || type == "private_v6"))
    return fail(fmt::format("address_type {} is not supported", type));
  if (provider == "os" && arguments.contains("token"))
    return fail("token is not supported; use user_name and password");
  return {};
}

const ListedProvider* find_provider(std::string_view name) {
  const auto* const found = std::ranges::find(providers, name, &ListedProvider::name);
  return found != std::end(providers) ? found : nullptr;
}

}  // namespace

bool is_listed_provider(std::string_view provider) { return find_provider(provider) != nullptr; }

Task<Result<PeerAddresses>> find_listed_peers(Executor* executor, PeerDiscoveryArguments arguments,
                                              StopToken stop) {
  const std::string name(find(arguments, "provider"));
  const std::string prefix = fmt::format("discover-{}", name);
  if (const auto possible = check_possible(name, arguments); !possible)
    co_return fail(fmt::format("{}: {}", prefix, possible.error().message()));
  const bool is_about_tasks = name == "aws" && find(arguments, "service") == "ecs";
  const ListedProvider& provider = *find_provider(is_about_tasks ? "aws/ecs" : name);
  Variables variables;
  variables.set("wanted", values_of(arguments));
  const auto targets = co_await discover_once(executor, provider.component, provider.body,
                                              std::move(variables), std::move(stop));
  if (!targets) co_return std::unexpected(Error(targets.error()).with_context(prefix));
  PeerAddresses found;
  for (const Target& target : *targets)
    for (const std::string_view address : provider.addresses(target, arguments))
      if (!address.empty()) found.emplace_back(address);
  co_return found;
}

}  // namespace alloy::app
