// Nodes on Azure, found by their network interfaces.
#include <fmt/format.h>

#include "app/peers/cloud_answers.h"
#include "app/peers/providers.h"
#include "components/shared/cloud_tokens/azure.h"
#include "net/url.h"

namespace alloy::app {
namespace {

constexpr std::string_view management = "https://management.azure.com";

// Selects Azure network interfaces: those that the URL lists, filtered by a tag if one is named.
struct Wanted {
  std::string url;
  std::string tag_name;  // If empty, interfaces aren't filtered by tag.
  std::string tag_value;
};

Result<Wanted> wanted_interfaces(const PeerDiscoveryArguments& arguments,
                                 std::string_view subscription) {
  const std::string_view tag_name = find(arguments, "tag_name");
  const std::string_view tag_value = find(arguments, "tag_value");
  const std::string_view group = find(arguments, "resource_group");
  const std::string_view scale_set = find(arguments, "vm_scale_set");
  const std::string place =
      fmt::format("{}/subscriptions/{}", management, net::escape_path_segment(subscription));
  const bool is_by_tag = !tag_name.empty() && !tag_value.empty();
  const bool is_by_set = !group.empty() && !scale_set.empty();
  if (is_by_tag && group.empty() && scale_set.empty()) {
    return Wanted{
        .url = place + "/providers/Microsoft.Network/networkInterfaces?api-version=2022-11-01",
        .tag_name = std::string(tag_name),
        .tag_value = std::string(tag_value)};
  }
  if (is_by_set && tag_name.empty() && tag_value.empty()) {
    return Wanted{.url = fmt::format("{}/resourceGroups/{}/providers/microsoft.Compute/"
                                     "virtualMachineScaleSets/{}/networkInterfaces"
                                     "?api-version=2018-10-01",
                                     place, net::escape_path_segment(group),
                                     net::escape_path_segment(scale_set))};
  }
  return fail(
      "unclear configuration. use (tag name and value) or (resource_group and vm_scale_set)");
}

void add_addresses(JsonNode interfaces, const Wanted& wanted, PeerAddresses& found) {
  for (const JsonNode interface : interfaces.elements()) {
    if (!wanted.tag_name.empty() && interface["tags"][wanted.tag_name].text() != wanted.tag_value)
      continue;
    for (const JsonNode configuration : interface["properties"]["ipConfigurations"].elements()) {
      const std::string_view address = configuration["properties"]["privateIPAddress"].text();
      if (!address.empty()) found.emplace_back(address);
    }
  }
}

Task<Result<PeerAddresses>> find_interfaces(std::shared_ptr<clouds::CloudContext> cloud_context,
                                            PeerDiscoveryArguments arguments, StopToken stop) {
  const auto setting = [&](std::string_view name, const char* variable) {
    const std::string_view given = find(arguments, name);
    return given.empty() ? cloud_context->variable(variable) : std::string(given);
  };
  const std::string tenant = setting("tenant_id", "ARM_TENANT_ID");
  const std::string client = setting("client_id", "ARM_CLIENT_ID");
  const std::string secret = setting("secret_access_key", "ARM_CLIENT_SECRET");
  const std::string subscription = setting("subscription_id", "ARM_SUBSCRIPTION_ID");
  if (subscription.empty())
    co_return fail("subscription_id not provided as argument or environment variable");
  CO_TRY(const Wanted wanted, wanted_interfaces(arguments, subscription));

  cloud_tokens::AzureLogin login = cloud_tokens::AzureDefault{};
  if (!tenant.empty() && !client.empty() && !secret.empty())
    login = cloud_tokens::AzureSecret{tenant, client, secret};
  auto tokens =
      cloud_tokens::azure_tokens(cloud_context,
                                 {.authority = cloud_tokens::azure_authority(*cloud_context),
                                  .scope = fmt::format("{}/.default", management)},
                                 std::move(login));
  const CloudClient cloud{cloud_context, std::move(tokens)};
  PeerAddresses found;
  for (std::string url = wanted.url; !url.empty();) {
    CO_TRY(const auto page, co_await ask_cloud(cloud, url, stop));
    add_addresses(page.root()["value"], wanted, found);
    url = page.root()["nextLink"].text();
    CO_TRY(page.check());
  }
  co_return found;
}

}  // namespace

Task<Result<PeerAddresses>> find_azure_peers(std::shared_ptr<clouds::CloudContext> cloud_context,
                                             PeerDiscoveryArguments arguments, StopToken stop) {
  auto found =
      co_await find_interfaces(std::move(cloud_context), std::move(arguments), std::move(stop));
  if (!found) co_return fail("discover-azure: " + found.error().message());
  co_return found;
}

}  // namespace alloy::app
