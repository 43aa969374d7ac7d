// Nodes in the clouds of Alibaba, IBM (SoftLayer) and Tencent, whose lists of machines are simple
// to ask for.
#include <random>

#include <fmt/format.h>

#include "app/peers/providers.h"
#include "app/peers/signed_request.h"
#include "base/text.h"
#include "base/time/time_text.h"
#include "text/base64.h"
#include "text/digest.h"
#include "text/hex.h"
#include "text/json_document.h"
#include "text/url_escape.h"

namespace alloy::app {
namespace {

using Around = std::shared_ptr<clouds::CloudContext>;

constexpr int64_t page_size = 100;

std::string query_part(std::string_view text) {
  std::string escaped = escape_url_part(text, UrlPart::query);
  // Request signatures need spaces encoded as %20.
  for (size_t at = 0; (at = escaped.find('+', at)) != std::string::npos;)
    escaped.replace(at, 1, "%20");
  return escaped;
}

std::string one_time_name() {
  std::random_device random;
  std::string bytes;
  for (int i = 0; i < 16; ++i) bytes += static_cast<char>(random());
  return to_hex(bytes);
}

CloudKey key_of(const PeerDiscoveryArguments& arguments) {
  return {.id = std::string(find(arguments, "access_key_id")),
          .secret = std::string(find(arguments, "access_key_secret"))};
}

void add_addresses(JsonNode addresses, PeerAddresses& found) {
  for (const std::string_view address : addresses.texts())
    if (!address.empty()) found.emplace_back(address);
}

Task<Result<JsonDocument>> ask(Around around, clouds::CloudRequest request, StopToken stop) {
  const std::string place = request.url.substr(0, request.url.find('?'));
  CO_TRY(const auto answer, co_await around->ask(std::move(request), std::move(stop)));
  auto document = JsonDocument::parse(answer.body);
  if (answer.is_success()) co_return document;
  const std::string_view reason = document ? document->root()["Message"].text() : "";
  co_return fail(fmt::format("{} answers {}{}{}", place, answer.status_line,
                             reason.empty() ? "" : ": ", reason));
}

Task<Result<PeerAddresses>> find_in_alibaba(Around around, PeerDiscoveryArguments arguments,
                                            StopToken stop) {
  const std::string_view region = find(arguments, "region");
  if (region.empty()) co_return fail("invalid region");
  PeerAddresses found;
  std::string next;
  do {
    clouds::CloudRequest request{
        .url = fmt::format("https://ecs.{}.aliyuncs.com/?MaxResults={}&NextToken={}&RegionId={}"
                           "&Status=Running&Tag.1.Key={}&Tag.1.Value={}",
                           region, page_size, query_part(next), query_part(region),
                           query_part(find(arguments, "tag_key")),
                           query_part(find(arguments, "tag_value")))};
    request.headers.add("x-acs-action", "DescribeInstances");
    request.headers.add("x-acs-content-sha256", sha256_hex(""));
    request.headers.add(
        "x-acs-date",
        format_rfc3339(WallTime(std::chrono::floor<std::chrono::seconds>(around->clock().wall()))));
    request.headers.add("x-acs-signature-nonce", one_time_name());
    request.headers.add("x-acs-version", "2014-05-26");
    sign_for_alibaba(request, key_of(arguments));
    CO_TRY(const auto page, co_await ask(around, std::move(request), stop));
    for (const JsonNode& machine : page.root()["Instances"]["Instance"].elements()) {
      const bool is_classic = machine["InstanceNetworkType"].text() == "classic";
      add_addresses(is_classic ? machine["InnerIpAddress"]["IpAddress"]
                               : machine["VpcAttributes"]["PrivateIpAddress"]["IpAddress"],
                    found);
    }
    next = page.root()["NextToken"].text();
    CO_TRY(page.check());
  } while (!next.empty());
  co_return found;
}

Task<Result<PeerAddresses>> find_in_tencent(Around around, PeerDiscoveryArguments arguments,
                                            StopToken stop) {
  const std::string_view region = find(arguments, "region");
  if (region.empty()) co_return fail("region missing");
  const std::string_view type = find(arguments, "address_type");
  if (!type.empty() && type != "private_v4" && type != "public_v4")
    co_return fail(fmt::format("invalid address_type {}", type));
  const std::string_view member = type == "public_v4" ? "PublicIpAddresses" : "PrivateIpAddresses";
  PeerAddresses found;
  int64_t total = 0;
  for (int64_t offset = 0; offset <= total; offset += page_size) {
    clouds::CloudRequest request{.method = "POST", .url = "https://cvm.tencentcloudapi.com/"};
    request.body = fmt::format(R"({{"Offset":{},"Limit":{},"Filters":[)"
                               R"({{"Name":"instance-state","Values":["RUNNING"]}},{{"Name":)",
                               offset, page_size);
    append_json_string(request.body, fmt::format("tag:{}", find(arguments, "tag_key")));
    request.body += R"(,"Values":[)";
    append_json_string(request.body, find(arguments, "tag_value"));
    request.body += "]}]}";
    request.headers.add("Content-Type", "application/json");
    request.headers.add("X-TC-Action", "DescribeInstances");
    request.headers.add("X-TC-Version", "2017-03-12");
    request.headers.add("X-TC-Region", std::string(region));
    sign_for_tencent(request, key_of(arguments), "cvm", around->clock().wall());
    CO_TRY(const auto page, co_await ask(around, std::move(request), stop));
    const JsonNode response = page.root()["Response"];
    if (const JsonNode error = response["Error"])
      co_return fail(fmt::format("DescribeInstances failed, {}: {}", error["Code"].text(),
                                 error["Message"].text()));
    for (const JsonNode& machine : response["InstanceSet"].elements()) {
      const auto addresses = machine[member].texts();
      if (!addresses.empty()) found.emplace_back(addresses.front());
    }
    total = response["TotalCount"].integer() - 1;
    CO_TRY(page.check());
  }
  co_return found;
}

Task<Result<PeerAddresses>> find_in_softlayer(Around around, PeerDiscoveryArguments arguments,
                                              StopToken stop) {
  const auto equals = [](std::string_view value) {
    std::string text = R"({"operation":)";
    append_json_string(text, value);
    return text + "}";
  };
  const std::string filter =
      fmt::format(R"({{"virtualGuests":{{"datacenter":{{"name":{}}},)"
                  R"("tagReferences":{{"tag":{{"name":{}}}}}}}}})",
                  equals(find(arguments, "datacenter")), equals(find(arguments, "tag_value")));
  clouds::CloudRequest request{
      .url = fmt::format("https://api.softlayer.com/rest/v3.1/SoftLayer_Account/"
                         "getVirtualGuests.json?objectMask={}&objectFilter={}",
                         query_part("mask[primaryBackendIpAddress]"), query_part(filter))};
  request.headers.add("Authorization",
                      "Basic " + encode_base64(fmt::format("{}:{}", find(arguments, "username"),
                                                           find(arguments, "api_key")),
                                               Base64Alphabet::standard));
  CO_TRY(const auto machines, co_await ask(std::move(around), std::move(request), std::move(stop)));
  PeerAddresses found;
  for (const JsonNode& machine : machines.root().elements()) {
    const std::string_view address = machine["primaryBackendIpAddress"].text();
    if (!address.empty()) found.emplace_back(address);
  }
  CO_TRY(machines.check());
  co_return found;
}

using Finder = Task<Result<PeerAddresses>> (*)(Around, PeerDiscoveryArguments, StopToken);

constexpr std::pair<std::string_view, Finder> finders[] = {{"aliyun", find_in_alibaba},
                                                           {"softlayer", find_in_softlayer},
                                                           {"tencentcloud", find_in_tencent}};

Finder find_finder(std::string_view provider) {
  for (const auto& [name, finder] : finders)
    if (name == provider) return finder;
  return nullptr;
}

}  // namespace

bool has_machine_list(std::string_view provider) { return find_finder(provider) != nullptr; }

Task<Result<PeerAddresses>> find_machines(Around cloud_context, PeerDiscoveryArguments arguments,
                                          StopToken stop) {
  const std::string provider(find(arguments, "provider"));
  auto found = co_await find_finder(provider)(std::move(cloud_context), std::move(arguments),
                                              std::move(stop));
  if (!found) co_return fail(fmt::format("discover-{}: {}", provider, found.error().message()));
  co_return found;
}

}  // namespace alloy::app
