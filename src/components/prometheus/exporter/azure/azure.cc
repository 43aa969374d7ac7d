// prometheus.exporter.azure exposes metrics of Azure Monitor.
#include "components/shared/cloud_tokens/azure.h"

#include <algorithm>
#include <cstdlib>
#include <span>

#include <fmt/format.h>

#include "base/text.h"
#include "components/prometheus/exporter/azure/answers.h"
#include "components/prometheus/exporter/azure/instance.h"
#include "components/prometheus/exporter/azure/queries.h"
#include "components/shared/clouds/page_tokens.h"
#include "components/shared/clouds/retries.h"
#include "components/shared/exporter/exporter.h"
#include "components/shared/exporter/problems.h"
#include "components/shared/exporter/side_by_side.h"
#include "net/http/client/http_client.h"
#include "net/url.h"
#include "text/digest.h"
#include "text/go_strings.h"
#include "text/json/json_builder.h"

namespace alloy::prometheus::exporter_azure {
namespace {

constexpr size_t requests_at_once_max = 10;
constexpr size_t metrics_at_once_max = 20;  // Azure allows this many metrics per request.

// The API of a cloud, and the audience of its tokens.
struct Cloud {
  std::string endpoint;
  std::string audience;
};

Result<Cloud> find_cloud(std::string_view name) {
  const std::string cloud = to_lower(name);
  const auto plain = [](std::string endpoint) { return Cloud{endpoint, endpoint}; };
  if (cloud == "azurecloud" || cloud == "azurepubliccloud" || cloud.empty())
    return plain("https://management.azure.com");
  if (cloud == "azurechinacloud") return plain("https://management.chinacloudapi.cn");
  if (cloud == "azuregovernmentcloud" || cloud == "azureusgovernmentcloud")
    return plain("https://management.usgovcloudapi.net");
  // The misspelling "azurepprivatecloud" is accepted too.
  if (cloud != "azureprivatecloud" && cloud != "azurepprivatecloud")
    return fail("unknown azure_cloud_environment " + quote(name));
  const char* text = std::getenv("AZURE_CLOUD_CONFIG");
  if (text == nullptr) return fail("a private cloud is described in $AZURE_CLOUD_CONFIG");
  TRY(const JsonDocument document, JsonDocument::parse(text));
  const JsonNode manager = document.root()["Services"]["resourceManager"];
  const Cloud found{.endpoint = std::string(trim(manager["Endpoint"].text(), "/")),
                    .audience = std::string(manager["Audience"].text())};
  if (found.endpoint.empty())
    return fail("$AZURE_CLOUD_CONFIG has no Services.resourceManager.Endpoint");
  return found;
}

class Azure final : public MetricsSource {
 public:
  Azure(Arguments arguments, Cloud cloud, cloud_tokens::GetToken get_token,
        std::unique_ptr<net::HttpClient> client, Logger logger)
      : arguments_(std::move(arguments)),
        cloud_(std::move(cloud)),
        get_token_(std::move(get_token)),
        client_(std::move(client)),
        problems_(std::move(logger)) {}

  Task<Result<>> collect(Scrape scrape, Metrics* out) override;

 private:
  struct Resource {
    std::string id;
    std::string subscription;
  };
  struct Found {
    std::map<std::string, std::string> subscriptions;  // Subscription names by id.
    std::vector<Resource> resources;
    std::map<std::string, Tags> tags;
  };

  Task<Result<JsonDocument>> ask(Scrape scrape, std::string path, std::string body);
  Task<Result<>> find_subscriptions(Scrape scrape, Found* out);
  Task<Result<>> find_resources(Scrape scrape, Found* out);
  Task<Result<>> find_tags(Scrape scrape, Found* out);
  Task<Result<>> read(Scrape scrape, const Found* found, Resource resource, std::string region,
                      Output* out);

  const Arguments arguments_;
  const Cloud cloud_;
  const cloud_tokens::GetToken get_token_;
  const std::unique_ptr<net::HttpClient> client_;
  Problems problems_;
};

// `path` may be the whole URL of a next page. Without a body it is a GET.
Task<Result<JsonDocument>> Azure::ask(Scrape scrape, std::string path, std::string body) {
  // Azure throttles too many requests at once, and says when to retry.
  clouds::Retries retries(real_clock());
  while (true) {
    CO_TRY(const auto token, co_await get_token_(scrape.stop));
    net::Request request;
    request.method = body.empty() ? "GET" : "POST";
    request.url = path.starts_with('/') ? cloud_.endpoint + path : path;
    request.timeout = scrape.time_left();
    request.body = body;
    request.headers.set("Authorization", token.authorization);
    if (!body.empty()) request.headers.set("Content-Type", "application/json");
    const auto response = co_await client_->fetch(std::move(request), scrape.stop);
    if (response && response->is_success()) co_return JsonDocument::parse(response->body);
    const auto pause = retries.next_pause(response);
    if (pause && *pause < scrape.time_left() &&
        co_await real_clock().sleep(*pause, scrape.stop) == Wake::elapsed)
      continue;
    if (!response) co_return std::unexpected(response.error());
    const auto document = JsonDocument::parse(response->body);
    const std::string_view why = document ? document->root()["error"]["message"].text() : "";
    co_return fail(fmt::format("{}: {}", response->status_line, why));
  }
}

Task<Result<>> Azure::find_subscriptions(Scrape scrape, Found* out) {
  std::string next = "/subscriptions?api-version=2021-01-01";
  for (PageTokens pages; !next.empty();) {
    CO_TRY(const JsonDocument answer, co_await ask(scrape, next, ""));
    for (const JsonNode& item : answer.root()["value"].elements())
      out->subscriptions.emplace(item["subscriptionId"].text(), item["displayName"].text());
    next = answer.root()["nextLink"].text();
    CO_TRY(pages.add(next));
  }
  co_return Result<>();
}

Task<Result<>> Azure::find_resources(Scrape scrape, Found* out) {
  std::string query = fmt::format("Resources | where type =~ {}", quote(arguments_.resource_type));
  if (const std::string_view filter = trim(arguments_.resource_graph_query_filter, " |\n");
      !filter.empty())
    query += fmt::format(" | {}", filter);
  query += " | project id, tags";
  std::string token;
  for (PageTokens pages;;) {
    JsonObject paging;
    paging.text("resultFormat", "objectArray").number("$top", 1000);
    paging.optional_text("$skipToken", token);
    std::string body = JsonObject()
                           .texts("subscriptions", arguments_.subscriptions)
                           .text("query", query)
                           .object("options", paging)
                           .json();
    CO_TRY(
        const JsonDocument answer,
        co_await ask(scrape, "/providers/Microsoft.ResourceGraph/resources?api-version=2021-03-01",
                     std::move(body)));
    for (const JsonNode& item : answer.root()["data"].elements()) {
      const std::string id(item["id"].text());
      const auto parts = split(id, '/');
      out->resources.push_back(
          {.id = id, .subscription = parts.size() > 2 ? std::string(parts[2]) : ""});
      for (const auto& [name, value] : item["tags"].members())
        out->tags[to_lower(id)].emplace(name, value.text());
    }
    token = answer.root()["$skipToken"].text();
    if (token.empty()) break;
    CO_TRY(pages.add(token));
  }
  co_return Result<>();
}

// A query for a whole region returns no tags, so they come from the list of resources.
Task<Result<>> Azure::find_tags(Scrape scrape, Found* out) {
  if (arguments_.included_resource_tags.empty()) co_return Result<>();
  for (const std::string& subscription : arguments_.subscriptions) {
    const std::string filter = fmt::format("resourceType eq '{}'", arguments_.resource_type);
    std::string next = fmt::format("/subscriptions/{}/resources?api-version=2021-04-01&$filter={}",
                                   subscription, net::escape_query(filter));
    for (PageTokens pages; !next.empty();) {
      CO_TRY(const JsonDocument answer, co_await ask(scrape, next, ""));
      for (const JsonNode& item : answer.root()["value"].elements())
        for (const auto& [name, value] : item["tags"].members())
          out->tags[to_lower(item["id"].text())].emplace(name, value.text());
      next = answer.root()["nextLink"].text();
      CO_TRY(pages.add(next));
    }
  }
  co_return Result<>();
}

Task<Result<>> Azure::read(Scrape scrape, const Found* found, Resource resource, std::string region,
                           Output* out) {
  const auto name = found->subscriptions.find(resource.subscription);
  const Asked asked{.type = arguments_.type(),
                    .subscription_id = resource.subscription,
                    .subscription_name = name == found->subscriptions.end() ? "" : name->second,
                    .timespan = arguments_.timespan,
                    .interval = arguments_.interval,
                    .tags = arguments_.included_resource_tags};
  const std::span metrics = arguments_.metrics;
  for (size_t start = 0; start < metrics.size(); start += metrics_at_once_max) {
    const auto some = metrics.subspan(start, std::min(metrics_at_once_max, metrics.size() - start));
    CO_TRY(const JsonDocument answer,
           co_await ask(scrape, metrics_path(arguments_, resource.id, some, region), ""));
    add_metrics(answer.root(), asked, region.empty() ? resource.id : "", found->tags,
                {arguments_.metric_name_template, arguments_.metric_help_template}, *out);
  }
  co_return Result<>();
}

Task<Result<>> Azure::collect(Scrape scrape, Metrics* out) {
  Found found;
  auto done = co_await find_subscriptions(scrape, &found);
  if (done && arguments_.regions.empty()) done = co_await find_resources(scrape, &found);
  if (done && !arguments_.regions.empty()) done = co_await find_tags(scrape, &found);
  if (!done)
    co_return std::unexpected(
        std::move(done).error().with_context("Failed to discover azure resources"));
  Output output{*out};
  struct Job {
    Resource resource;
    std::string region;
  };
  std::vector<Job> jobs;
  for (const Resource& resource : found.resources) jobs.push_back({resource, ""});
  for (const std::string& subscription : arguments_.subscriptions)
    for (const std::string& region : arguments_.regions)
      jobs.push_back({{"/subscriptions/" + subscription, subscription}, region});
  co_await run_side_by_side(jobs.size(), requests_at_once_max, [&](size_t i) -> Task<> {
    const Job& job = jobs[i];
    problems_.note(job.resource.id + " " + job.region,
                   co_await read(scrape, &found, job.resource, job.region, &output));
  });
  co_return Result<>();
}

Result<Exporter> make(Arguments arguments, const Options& options) {
  TRY(Cloud cloud, find_cloud(arguments.azure_cloud_environment));
  TRY(auto get_token, cloud_tokens::azure_default_tokens(options, {cloud.audience + "/.default"}));
  TRY(auto client,
      net::HttpClient::create(options.executor.any(), {.proxy = {.from_environment = true}}));
  return Exporter{
      .instance = md5_hex(settings_as_yaml(arguments)),
      .source = std::make_shared<Azure>(std::move(arguments), std::move(cloud),
                                        std::move(get_token), std::move(client), options.logger)};
}

}  // namespace
}  // namespace alloy::prometheus::exporter_azure

namespace alloy {

extern constexpr ComponentType prometheus_exporter_azure =
    exporter_type<prometheus::exporter_azure::Arguments, prometheus::exporter_azure::make>(
        "prometheus.exporter.azure", "Exports metrics from Azure Monitor.");

}  // namespace alloy
