// The endpoints of AWS's services. Their host names differ between the partitions of AWS.
#pragma once

#include <string>
#include <string_view>

#include "components/shared/aws/profiles.h"

namespace alloy::aws {

// Returns a host name such as "ec2.eu-west-1.amazonaws.com" or "ec2.cn-north-1.amazonaws.com.cn".
std::string service_host(std::string_view service, std::string_view region);

// Returns the service's host with FIPS 140 cryptography, such as
// "sts-fips.us-east-1.amazonaws.com". In GovCloud, the regular hosts already comply.
std::string fips_host(std::string_view service, std::string_view region);

// Returns the service's URL without a trailing slash. Variables such as AWS_ENDPOINT_URL_EC2 and
// AWS_ENDPOINT_URL override the regional endpoint.
std::string service_url(std::string_view service, std::string_view region,
                        const Variables& variable);

}  // namespace alloy::aws
