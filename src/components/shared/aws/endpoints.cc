#include "components/shared/aws/endpoints.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"

namespace alloy::aws {
namespace {

struct Partition {
  std::string_view region_prefix;
  std::string_view dns_suffix;
};

// Regions that match none of the partitions below use this suffix, as in AWS's own clients.
constexpr std::string_view usual_suffix = "amazonaws.com";
constexpr Partition partitions[] = {{"cn-", "amazonaws.com.cn"},    {"us-iso-", "c2s.ic.gov"},
                                    {"us-isob-", "sc2s.sgov.gov"},  {"eu-isoe-", "cloud.adc-e.uk"},
                                    {"us-isof-", "csp.hci.ic.gov"}, {"eusc-", "amazonaws.eu"}};

std::string_view dns_suffix(std::string_view region) {
  for (const Partition& partition : partitions)
    if (region.starts_with(partition.region_prefix)) return partition.dns_suffix;
  return usual_suffix;
}

// Some services have a different name in environment variables than in host names.
std::string_view name_in_variables(std::string_view service) {
  if (service == "portal.sso") return "sso";
  if (service == "data-servicediscovery") return "servicediscovery";
  if (service == "logs") return "cloudwatch_logs";
  if (service == "monitoring") return "cloudwatch";
  if (service == "tagging") return "resource_groups_tagging_api";
  if (service == "autoscaling") return "auto_scaling";
  return service == "oidc" ? "sso_oidc" : service;
}

std::string configured_url(std::string_view service, const Variables& variable) {
  if (variable("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS") == "true") return {};
  std::string name = fmt::format("AWS_ENDPOINT_URL_{}", name_in_variables(service));
  std::ranges::transform(name, name.begin(), [](unsigned char c) {
    return c == '-' ? '_' : static_cast<char>(std::toupper(c));
  });
  std::string url = variable(name.c_str());
  if (url.empty()) url = variable("AWS_ENDPOINT_URL");
  while (url.ends_with('/')) url.pop_back();
  return url;
}

}  // namespace

std::string service_host(std::string_view service, std::string_view region) {
  return fmt::format("{}.{}.{}", service, region, dns_suffix(region));
}

std::string fips_host(std::string_view service, std::string_view region) {
  if (region.starts_with("us-gov-")) return service_host(service, region);
  return service_host(fmt::format("{}-fips", service), region);
}

std::string service_url(std::string_view service, std::string_view region,
                        const Variables& variable) {
  const std::string configured = configured_url(service, variable);
  return configured.empty() ? "https://" + service_host(service, region) : configured;
}

}  // namespace alloy::aws
