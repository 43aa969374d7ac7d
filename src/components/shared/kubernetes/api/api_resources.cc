#include "components/shared/kubernetes/api/api_resources.h"

#include <algorithm>

#include "base/formats/cut_at_character.h"
#include "text/json_document.h"

namespace alloy::kubernetes {
namespace {

constexpr Duration discovery_timeout = 30s;

std::string_view group_of(std::string_view api_version) {
  return api_version.contains('/') ? api_version.substr(0, api_version.find('/')) : "";
}

// API names are repeated with each kind or object, so a name far longer than Kubernetes allows is
// truncated.
std::string read_api_name(JsonNode name) {
  constexpr size_t name_bytes_max = 512;
  return std::string(cut_at_character(name.text(), name_bytes_max));
}

}  // namespace

std::string_view ApiResource::group() const { return group_of(api_version); }

std::string api_prefix(std::string_view api_version) {
  return (api_version.contains('/') ? "/apis/" : "/api/") + std::string(api_version);
}

Result<std::vector<std::string>> parse_api_versions(std::string_view json) {
  TRY(const auto document, JsonDocument::parse(json));
  std::vector<std::string> versions;
  for (const JsonNode& group : document.root()["groups"].elements()) {
    const std::string_view preferred = group["preferredVersion"]["groupVersion"].text();
    if (!preferred.empty()) versions.emplace_back(preferred);
    for (const JsonNode& version : group["versions"].elements())
      if (const auto name = version["groupVersion"].text(); name != preferred)
        versions.emplace_back(name);
  }
  TRY(document.check());
  return versions;
}

Result<std::vector<ApiResource>> parse_api_resources(std::string_view json) {
  TRY(const auto document, JsonDocument::parse(json));
  const std::string api_version = read_api_name(document.root()["groupVersion"]);
  std::vector<ApiResource> resources;
  for (const JsonNode& resource : document.root()["resources"].elements()) {
    if (resource["name"].text().contains('/')) continue;
    resources.push_back({.api_version = api_version,
                         .plural = read_api_name(resource["name"]),
                         .kind = read_api_name(resource["kind"]),
                         .is_namespaced = resource["namespaced"].boolean()});
  }
  TRY(document.check());
  return resources;
}

Task<Result<std::vector<std::string>>> ResourceFinder::read_versions(StopToken stop) {
  CO_TRY(const auto body, co_await client_->get("/apis", discovery_timeout, std::move(stop)));
  CO_TRY(auto versions, parse_api_versions(body));
  versions.insert(versions.begin(), "v1");
  co_return versions;
}

Task<Result<std::vector<ApiResource>>> ResourceFinder::read_resources(std::string api_version,
                                                                      StopToken stop) {
  CO_TRY(const auto body,
         co_await client_->get(api_prefix(api_version), discovery_timeout, std::move(stop)));
  co_return parse_api_resources(body);
}

Task<Result<std::optional<ApiResource>>> ResourceFinder::find(std::string plural, std::string group,
                                                              StopToken stop) {
  if (!versions_) versions_ = co_await read_versions(stop);
  if (!*versions_) co_return std::unexpected(versions_->error());
  std::vector<std::string> versions;
  for (const bool is_wanted : {true, false})
    for (const std::string& version : **versions_)
      if ((group_of(version) == group) == is_wanted) versions.push_back(version);
  for (const std::string& version : versions) {
    if (!resources_.contains(version)) {
      auto resources = co_await read_resources(version, stop);
      resources_.emplace(version, std::move(resources));
    }
    const auto& resources = resources_.at(version);
    // An API group whose aggregated server is down is common, and must not hide the other groups.
    if (!resources && group_of(version) != group) continue;
    if (!resources) co_return std::unexpected(Error(resources.error()).with_context(version));
    const auto found = std::ranges::find(*resources, plural, &ApiResource::plural);
    if (found != resources->end()) co_return std::optional(*found);
  }
  co_return std::optional<ApiResource>();
}

}  // namespace alloy::kubernetes
