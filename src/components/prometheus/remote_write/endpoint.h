// Turns the arguments of an endpoint into its identity, its encoding and its destination.
#pragma once

#include <memory>
#include <string>

#include "base/executor.h"
#include "base/stability.h"
#include "components/prometheus/remote_write/arguments.h"
#include "components/prometheus/remote_write/encoding/encoding_settings.h"
#include "components/shared/outgoing/endpoint_identity.h"
#include "components/shared/outgoing/http_destination.h"
#include "services/identity.h"

namespace alloy::prometheus::remote_write {

// The validated settings of an endpoint.
struct EndpointPlan {
  outgoing::EndpointIdentity identity;
  std::string remote_name;  // The endpoint's name in metrics and logs.
  EncodingSettings settings;
  std::shared_ptr<outgoing::Destination> destination;  // Its observer isn't set yet.
  QueueArguments queue;
  std::string tenant_header = std::string(tenant_header_default);
};

// Says in the headers of a request which protocol it speaks.
void set_protocol(net::Headers& headers, Protocol protocol);

// Validates an endpoint's arguments. Fails for settings that can't be honoured.
Result<EndpointPlan> plan_endpoint(const EndpointArguments& arguments,
                                   const std::map<std::string, std::string>& external_labels,
                                   const Identity& identity, Stability stability_min,
                                   Executor& executor, Clock& clock);

// Refuses the settings that the stability level doesn't allow.
Result<> check_endpoints(const Arguments& arguments, Stability stability_min);

}  // namespace alloy::prometheus::remote_write
