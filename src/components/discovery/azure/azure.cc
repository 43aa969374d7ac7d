// discovery.azure makes targets of Azure's virtual machines, also of those in scale sets.
#include "components/shared/cloud_tokens/azure.h"

#include "components/discovery/azure/cloud.h"
#include "components/discovery/azure/machines.h"
#include "components/discovery/shared/http_refresh.h"
#include "components/shared/clouds/page_tokens.h"
#include "net/url.h"

namespace alloy::discovery::azure {
namespace {

struct OAuthArguments {
  std::string client_id;
  std::string tenant_id;
  Secret client_secret;

  static constexpr auto schema() {
    using T = OAuthArguments;
    return fields(required<&T::client_id>("client_id", "Id of the client."),
                  required<&T::tenant_id>("tenant_id", "Id of the tenant."),
                  required<&T::client_secret>("client_secret", "Secret of the client."));
  }
};

struct ManagedIdentityArguments {
  std::string client_id;

  static constexpr auto schema() {
    using T = ManagedIdentityArguments;
    return fields(required<&T::client_id>("client_id", "Id of the managed identity."));
  }
};

struct SdkArguments {
  std::string tenant_id;

  static constexpr auto schema() {
    using T = SdkArguments;
    return fields(optional<&T::tenant_id>("tenant_id", "Id of the tenant."));
  }
};

struct WorkloadIdentityArguments {
  static constexpr Fields<0> schema() { return {}; }
};

struct Arguments {
  std::string environment = "AzurePublicCloud";
  int port = 80;
  std::string subscription_id;
  std::optional<OAuthArguments> oauth;
  std::optional<ManagedIdentityArguments> managed_identity;
  std::optional<SdkArguments> sdk_auth;
  std::optional<WorkloadIdentityArguments> workload_identity;
  Duration refresh_interval = 5min;
  std::string resource_group;
  ProxyArguments proxy;
  bool follow_redirects = true;
  bool enable_http2 = true;
  TlsClientArguments tls;
  HeaderArguments http_headers;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::environment>("environment", "Name of the Azure cloud."),
        optional<&T::port>("port", "Port of the targets."),
        optional<&T::subscription_id>("subscription_id", "Id of the subscription."),
        block<&T::oauth>("oauth", "Authenticates as an application with a secret."),
        block<&T::managed_identity>("managed_identity", "Authenticates with a managed identity."),
        block<&T::sdk_auth>("sdk_auth", "Authenticates as Azure's own clients do."),
        block<&T::workload_identity>("workload_identity",
                                     "Authenticates with a workload identity."),
        optional<&T::refresh_interval>("refresh_interval", "How often to refresh the targets."),
        optional<&T::resource_group>("resource_group", "Resource group to search; all by default."),
        inlined<&T::proxy>(),
        optional<&T::follow_redirects>("follow_redirects", "Whether to follow redirects."),
        optional<&T::enable_http2>("enable_http2", "Whether to allow HTTP/2 over TLS."),
        block<&T::tls>("tls_config", "TLS settings for requests to Azure."),
        optional<&T::http_headers>("http_headers", "Headers to send with every request."));
  }
  Result<> validate() const {
    const int methods = (oauth ? 1 : 0) + (managed_identity ? 1 : 0) + (sdk_auth ? 1 : 0) +
                        (workload_identity ? 1 : 0);
    if (methods != 1)
      return fail(
          "exactly one of oauth, managed_identity, sdk_auth, or workload_identity must be "
          "specified");
    TRY(tls.validate());
    TRY(validate_refresh_interval(refresh_interval));
    return proxy.validate();
  }
  HttpClientArguments client() const {
    return {.proxy = proxy,
            .tls = tls,
            .follow_redirects = follow_redirects,
            .enable_http2 = enable_http2,
            .http_headers = http_headers};
  }
  cloud_tokens::AzureLogin login(const clouds::CloudContext& cloud_context) const {
    using namespace cloud_tokens;
    if (oauth) return AzureSecret{oauth->tenant_id, oauth->client_id, oauth->client_secret.value};
    if (managed_identity) return AzureManagedIdentity{managed_identity->client_id};
    if (sdk_auth) return AzureDefault{sdk_auth->tenant_id};
    return AzureWorkload{.tenant = cloud_context.variable("AZURE_TENANT_ID"),
                         .client = cloud_context.variable("AZURE_CLIENT_ID"),
                         .token_file = cloud_context.variable("AZURE_FEDERATED_TOKEN_FILE")};
  }
};

constexpr std::string_view compute_version = "2023-03-01";
constexpr std::string_view network_version = "2022-11-01";
constexpr std::string_view set_network_version = "2018-10-01";

class Azure final : public CloudDiscoverer {
 public:
  Azure(Arguments arguments, Cloud cloud, ClientPointer client,
        std::shared_ptr<cloud_tokens::TokenSource> tokens, const DiscoveryContext& context)
      : CloudDiscoverer("azure", arguments.refresh_interval, std::move(client), context),
        arguments_(std::move(arguments)),
        cloud_(cloud),
        tokens_(std::move(tokens)),
        failures_(context.metrics.counter("prometheus_sd_azure_failures_total",
                                          "Number of Azure service discovery refresh failures.")),
        cache_hits_(context.metrics.counter("prometheus_sd_azure_cache_hit_total",
                                            "Number of cache hit during refresh.")) {}

 private:
  struct CachedInterface {
    Interface interface;
    SteadyTime expires;
  };

  Task<Result<std::vector<TargetGroup>>> refresh(StopToken stop) override;
  Task<Result<std::vector<Target>>> find_targets(StopToken stop);
  Task<Result<std::vector<Machine>>> find_machines(StopToken stop);
  Task<Result<std::vector<JsonDocument>>> all_pages(std::string path, StopToken stop);
  Task<Result<net::Response>> ask(std::string url, StopToken stop);
  // Returns nothing if the interface no longer exists.
  Task<Result<std::optional<Interface>>> find_interface(std::string id, bool is_in_set,
                                                        StopToken stop);
  Task<Result<std::optional<Target>>> find_target(const Machine* machine, StopToken stop);

  Arguments arguments_;
  Cloud cloud_;
  std::shared_ptr<cloud_tokens::TokenSource> tokens_;
  Counter& failures_;
  Counter& cache_hits_;
  std::map<std::string, CachedInterface> interfaces_;
};

Task<Result<net::Response>> Azure::ask(std::string url, StopToken stop) {
  CO_TRY(auto token, co_await cloud_tokens::TokenSource::get(tokens_, stop));
  net::Request request{.url = std::move(url)};
  request.headers.add("Authorization", std::move(token.authorization));
  co_return co_await fetch(std::move(request), std::move(stop));
}

Task<Result<std::vector<JsonDocument>>> Azure::all_pages(std::string path, StopToken stop) {
  std::vector<JsonDocument> pages;
  std::string url = fmt::format("{}{}?api-version={}", cloud_.resource, path, compute_version);
  PageTokens tokens;
  while (!url.empty()) {
    CO_TRY(const auto response, co_await ask(std::move(url), stop));
    if (!response.is_success())
      co_return fail(fmt::format("{} answers {}", path, response.status_line));
    CO_TRY(auto page, JsonDocument::parse(response.body));
    url = page.root()["nextLink"].text();
    CO_TRY(tokens.add(url));
    CO_TRY(page.check());
    pages.push_back(std::move(page));
  }
  co_return pages;
}

Task<Result<std::vector<Machine>>> Azure::find_machines(StopToken stop) {
  std::string folder = "/subscriptions/" + net::escape_path_segment(arguments_.subscription_id);
  if (!arguments_.resource_group.empty())
    folder += "/resourceGroups/" + net::escape_path_segment(arguments_.resource_group);
  folder += "/providers/Microsoft.Compute/";
  std::vector<Machine> machines;
  CO_TRY(const auto alone, co_await all_pages(folder + "virtualMachines", stop));
  for (const JsonDocument& page : alone)
    for (const JsonNode& node : page.root()["value"].elements())
      machines.push_back(read_machine(node, ""));
  CO_TRY(const auto sets, co_await all_pages(folder + "virtualMachineScaleSets", stop));
  for (const JsonDocument& page : sets) {
    for (const JsonNode& set : page.root()["value"].elements()) {
      const std::string id(set["id"].text());
      const std::string name(set["name"].text());
      CO_TRY(const auto members, co_await all_pages(id + "/virtualMachines", stop));
      for (const JsonDocument& members_page : members)
        for (const JsonNode& node : members_page.root()["value"].elements())
          machines.push_back(read_machine(node, name));
    }
  }
  co_return machines;
}

Task<Result<std::optional<Interface>>> Azure::find_interface(std::string id, bool is_in_set,
                                                             StopToken stop) {
  const SteadyTime now = context().clock.steady();
  const auto cached = interfaces_.find(id);
  if (cached != interfaces_.end() && now < cached->second.expires) {
    cache_hits_.add();
    co_return cached->second.interface;
  }
  const std::string url =
      fmt::format("{}{}?api-version={}&$expand=ipConfigurations/publicIPAddress", cloud_.resource,
                  id, is_in_set ? set_network_version : network_version);
  CO_TRY(const auto response, co_await ask(url, std::move(stop)));
  if (response.status == 404) {
    context().logger.warn("Network interface does not exist", {{"name", id}});
    co_return std::nullopt;
  }
  if (!response.is_success())
    co_return fail(fmt::format("failed to retrieve Interface {}: {}", id, response.status_line));
  CO_TRY(const auto document, JsonDocument::parse(response.body));
  const Interface interface = read_interface(document.root());
  CO_TRY(document.check());
  constexpr int intervals_kept = 5;
  interfaces_[id] = {interface, now + interval() * intervals_kept};
  co_return interface;
}

Task<Result<std::optional<Target>>> Azure::find_target(const Machine* machine, StopToken stop) {
  const Place place{.subscription_id = arguments_.subscription_id,
                    .tenant_id = arguments_.oauth      ? arguments_.oauth->tenant_id
                                 : arguments_.sdk_auth ? arguments_.sdk_auth->tenant_id
                                                       : std::string(),
                    .port = arguments_.port};
  for (const std::string& id : machine->interfaces) {
    CO_TRY(const auto interface, co_await find_interface(id, !machine->scale_set.empty(), stop));
    if (!interface || !interface->is_primary) co_return std::nullopt;
    if (!*interface->is_primary) continue;
    if (interface->private_address.empty())
      co_return fail("unable to find a private IP for VM " + machine->name);
    co_return machine_target(*machine, *interface, place);
  }
  co_return std::nullopt;
}

Task<Result<std::vector<Target>>> Azure::find_targets(StopToken stop) {
  CO_TRY(const auto machines, co_await find_machines(stop));
  std::erase_if(interfaces_, [now = context().clock.steady()](const auto& entry) {
    return entry.second.expires < now;
  });
  std::vector<Target> targets;
  for (const Machine& machine : machines) {
    CO_TRY(auto target, co_await find_target(&machine, stop));
    if (target) targets.push_back(*std::move(target));
  }
  co_return targets;
}

Task<Result<std::vector<TargetGroup>>> Azure::refresh(StopToken stop) {
  auto targets = co_await find_targets(stop);
  if (!targets) {
    if (!stop.stop_requested()) failures_.add();
    co_return std::unexpected(
        std::move(targets).error().with_context("unable to complete Azure service discovery"));
  }
  co_return single_group("azure", *std::move(targets));
}

Result<std::unique_ptr<Discoverer>> make(Arguments arguments, const DiscoveryContext& context) {
  TRY(const Cloud cloud, find_cloud(arguments.environment));
  TRY(auto client, make_client(arguments.client(), context));
  TRY(auto cloud_context, make_cloud_context(context));
  auto login = arguments.login(*cloud_context);
  auto tokens = cloud_tokens::azure_tokens(std::move(cloud_context),
                                           {.authority = std::string(cloud.login) + '/',
                                            .scope = std::string(cloud.resource) + "/.default"},
                                           std::move(login));
  return std::make_unique<Azure>(std::move(arguments), cloud, std::move(client), std::move(tokens),
                                 context);
}

}  // namespace
}  // namespace alloy::discovery::azure

namespace alloy {

extern constexpr ComponentType discovery_azure =
    discovery::discovery_type<discovery::azure::Arguments, discovery::azure::make>(
        "discovery.azure", "Discovers Azure's virtual machines.");

}  // namespace alloy
