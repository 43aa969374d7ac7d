#include "components/prometheus/exporter/cloudwatch/places.h"

#include <fmt/format.h>

namespace alloy::prometheus::exporter_cloudwatch {
namespace {

// IAM has a single endpoint for all regions of an AWS partition.
ServicePlace place_of_iam(std::string_view region, bool uses_fips) {
  if (region.starts_with("cn-"))
    return {.url = "https://iam.cn-north-1.amazonaws.com.cn", .region = "cn-north-1"};
  if (region.starts_with("us-gov-"))
    return {.url = "https://iam.us-gov.amazonaws.com", .region = "us-gov-west-1"};
  return {.url = uses_fips ? "https://iam-fips.amazonaws.com" : "https://iam.amazonaws.com",
          .region = "us-east-1"};
}

}  // namespace

ServicePlace find_place(std::string_view service, std::string_view region, bool uses_fips,
                        const aws::Variables& variable) {
  const std::string usual = "https://" + aws::service_host(service, region);
  std::string url = aws::service_url(service, region, variable);
  if (url != usual) return {.url = std::move(url), .region = std::string(region)};
  if (service == "iam") return place_of_iam(region, uses_fips);
  // AWS has no FIPS endpoints for its tagging and autoscaling services.
  const bool has_fips = service != "tagging" && service != "autoscaling";
  if (uses_fips && has_fips) url = "https://" + aws::fips_host(service, region);
  return {.url = std::move(url), .region = std::string(region)};
}

}  // namespace alloy::prometheus::exporter_cloudwatch
