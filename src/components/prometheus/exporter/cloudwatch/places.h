// Finds the endpoints of the AWS services that return metrics and their resources.
#pragma once

#include <string>
#include <string_view>

#include "components/shared/aws/endpoints.h"

namespace alloy::prometheus::exporter_cloudwatch {

struct ServicePlace {
  std::string url;     // The service's URL, without a trailing slash.
  std::string region;  // The region for signing requests.
};

ServicePlace find_place(std::string_view service, std::string_view region, bool uses_fips,
                        const aws::Variables& variable);

}  // namespace alloy::prometheus::exporter_cloudwatch
