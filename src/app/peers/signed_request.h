// Signs requests to the clouds of Alibaba and Tencent. Both have schemes of their own, which
// resemble the one of AWS.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "components/shared/clouds/cloud_context.h"

namespace alloy::app {

struct CloudKey {
  std::string id;
  std::string secret;
};

// https://www.alibabacloud.com/help/en/sdk/product-overview/v3-request-structure-and-signature
// Adds the header Authorization. The others must be complete, and the query encoded and sorted.
void sign_for_alibaba(clouds::CloudRequest& request, const CloudKey& key);

// https://www.tencentcloud.com/document/api/213/31575
// Adds the headers X-TC-Timestamp and Authorization. `service` is "cvm" and the like.
void sign_for_tencent(clouds::CloudRequest& request, const CloudKey& key, std::string_view service,
                      WallTime now);

}  // namespace alloy::app
