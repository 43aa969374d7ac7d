// Nodes on Google Compute Engine.
#include <fmt/format.h>

#include "app/peers/cloud_answers.h"
#include "app/peers/providers.h"
#include "components/shared/cloud_tokens/google.h"
#include "text/url_escape.h"

namespace alloy::app {
namespace {

constexpr std::string_view scope = "https://www.googleapis.com/auth/compute.readonly";

// Makes the filter for the list of instances.
Result<std::string> instance_filter(const PeerDiscoveryArguments& arguments) {
  const std::string_view tag = find(arguments, "tag_value");
  const std::string_view key = find(arguments, "label_key");
  const std::string_view value = find(arguments, "label_value");
  if (tag.empty() && key.empty()) return fail("tag_value or label_key must be provided");
  if (key.empty() != value.empty())
    return fail("label_key and label_value must both be set or both be empty");
  const std::string tagged = fmt::format("tags.items:\"{}\"", tag);
  const std::string labelled = fmt::format("labels.{}=\"{}\"", key, value);
  if (key.empty()) return tagged;
  return tag.empty() ? labelled : fmt::format("({}) AND ({})", tagged, labelled);
}

Task<Result<std::string>> find_project(std::shared_ptr<clouds::CloudContext> cloud_context,
                                       StopToken stop) {
  auto request = cloud_tokens::ask_google_machine(*cloud_context, "/project/project-id");
  CO_TRY(const auto answer, co_await cloud_context->ask(std::move(request), std::move(stop)));
  if (!answer.is_success())
    co_return fail(fmt::format("invalid status code {} when fetching project id", answer.status));
  co_return answer.body;
}

// Returns all pages of a list that belongs to the project.
Task<Result<std::vector<JsonDocument>>> list(CloudClient client, std::string path,
                                             std::string filter, StopToken stop) {
  std::vector<JsonDocument> pages;
  std::string next;
  do {
    const std::string url = fmt::format(
        "https://compute.googleapis.com/compute/v1/projects/{}?filter={}&pageToken={}", path,
        escape_url_part(filter, UrlPart::query), escape_url_part(next, UrlPart::query));
    CO_TRY(auto page, co_await ask_cloud(client, url, stop));
    next = page.root()["nextPageToken"].text();
    CO_TRY(page.check());
    pages.push_back(std::move(page));
  } while (!next.empty());
  co_return pages;
}

Task<Result<PeerAddresses>> find_instances(CloudClient client, std::string project,
                                           PeerDiscoveryArguments arguments, StopToken stop) {
  CO_TRY(const std::string filter, instance_filter(arguments));
  const std::string_view pattern = find(arguments, "zone_pattern");
  CO_TRY(const auto zones,
         co_await list(client, project + "/zones",
                       pattern.empty() ? std::string() : fmt::format("name eq {}", pattern), stop));
  PeerAddresses found;
  for (const JsonDocument& zone_page : zones) {
    for (const JsonNode zone : zone_page.root()["items"].elements()) {
      CO_TRY(
          const auto instances,
          co_await list(client, fmt::format("{}/zones/{}/instances", project, zone["name"].text()),
                        filter, stop));
      for (const JsonDocument& page : instances) {
        for (const JsonNode instance : page.root()["items"].elements()) {
          const auto interfaces = instance["networkInterfaces"].elements();
          const std::string_view address =
              interfaces.empty() ? std::string_view() : interfaces[0]["networkIP"].text();
          if (!address.empty()) found.emplace_back(address);
        }
        CO_TRY(page.check());
      }
    }
    CO_TRY(zone_page.check());
  }
  co_return found;
}

}  // namespace

Task<Result<PeerAddresses>> find_google_peers(std::shared_ptr<clouds::CloudContext> cloud_context,
                                              PeerDiscoveryArguments arguments, StopToken stop) {
  Result<std::string> project = std::string(find(arguments, "project_name"));
  if (project->empty()) project = co_await find_project(cloud_context, stop);
  if (!project) co_return fail("discover-gce: " + project.error().message());
  auto tokens = cloud_tokens::google_tokens(
      cloud_context, std::string(find(arguments, "credentials_file")), std::string(scope));
  auto found = co_await find_instances({std::move(cloud_context), std::move(tokens)},
                                       *std::move(project), std::move(arguments), std::move(stop));
  if (!found) co_return fail("discover-gce: " + found.error().message());
  co_return found;
}

}  // namespace alloy::app
