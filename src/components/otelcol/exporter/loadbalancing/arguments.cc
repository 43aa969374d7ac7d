#include "components/otelcol/exporter/loadbalancing/arguments.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"

namespace alloy::otelcol::loadbalancing {

Result<> CloudMapArguments::validate() const {
  constexpr std::array<std::string_view, 4> known = {"HEALTHY", "UNHEALTHY", "ALL",
                                                     "HEALTHY_OR_ELSE_ALL"};
  if (std::ranges::find(known, health_status) != known.end()) return {};
  return fail(fmt::format("invalid health status {}", quote(health_status)), ErrorKind::invalid);
}

Result<> Arguments::validate() const {
  if (!routing_key_by_name(routing_key))
    return fail("invalid routing key " + quote(routing_key), ErrorKind::invalid);
  if ((routing_key == "attributes") != routing_attributes.empty()) return {};
  return fail(R"(the routing key "attributes" and routing_attributes need each other)",
              ErrorKind::invalid);
}

RoutingKey Arguments::key() const {
  if (collector_rules && collector_rules->has_key_by_signal) return RoutingKey::by_signal;
  return *routing_key_by_name(routing_key);
}

Result<> ResolverArguments::check() const {
  const int count =
      fixed.has_value() + dns.has_value() + kubernetes.has_value() + aws_cloud_map.has_value();
  if (count == 0) return fail("no resolvers specified for the exporter");
  if (count > 1) return fail("only one resolver should be specified");
  if (fixed && fixed->hostnames.empty()) {
    return fail("no endpoints specified for the static resolver");
  }
  if ((dns && dns->hostname.empty())) {
    return fail("no hostname specified to resolve the backends");
  }
  if (kubernetes && kubernetes->service.empty()) {
    return fail("no service specified to resolve the backends");
  }
  if (aws_cloud_map && aws_cloud_map->name_space.empty()) {
    return fail("no Cloud Map namespace specified to resolve the backends");
  }
  if (aws_cloud_map && aws_cloud_map->service_name.empty()) {
    return fail("no Cloud Map service_name specified to resolve the backends");
  }
  return {};
}

}  // namespace alloy::otelcol::loadbalancing
