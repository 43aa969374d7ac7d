// The roles of discovery.aws that find what AWS itself runs: containers, databases, caches and
// brokers. Each refresh is whole or fails, and the targets that were found last stay.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "components/discovery/shared/aws_api.h"

namespace alloy::discovery::aws_roles {

struct RoleOptions {
  Duration refresh_interval = 1min;
  int port = 80;
  std::vector<std::string> clusters;  // Only these clusters are listed; empty means all.
  std::vector<Ec2Filter> filters;     // These filters apply to the role rds.
  size_t requests_at_once = 10;
};

using MadeDiscoverer = Result<std::unique_ptr<Discoverer>>;
MadeDiscoverer make_containers(AwsPlace place, RoleOptions options,
                               const DiscoveryContext& context);
MadeDiscoverer make_databases(AwsPlace place, RoleOptions options, const DiscoveryContext& context);
MadeDiscoverer make_caches(AwsPlace place, RoleOptions options, const DiscoveryContext& context);
MadeDiscoverer make_brokers(AwsPlace place, RoleOptions options, const DiscoveryContext& context);

}  // namespace alloy::discovery::aws_roles
