// Turns the fields of a Redis server's INFO and CLUSTER INFO into metrics.
#pragma once

#include "components/otelcol/shared/receiving/switched_metrics_builder.h"
#include "components/shared/redis/reply.h"

namespace alloy::otelcol::receiver_redis {

// What the server's version doesn't report is left out.
void add_info_metrics(const redis::Info& info, SwitchedMetricsBuilder& builder);

}  // namespace alloy::otelcol::receiver_redis
