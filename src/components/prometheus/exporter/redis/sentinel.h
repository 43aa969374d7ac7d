// Reads what a Sentinel reports about the masters that it watches.
#pragma once

#include "components/prometheus/exporter/redis/info.h"
#include "components/shared/redis/client.h"

namespace alloy::prometheus::exporter_redis {

// The section "Sentinel" of INFO.
void add_sentinel_info(const Info& info, Namer out);

// A master from SENTINEL MASTERS, with its replies to SENTINEL SENTINELS and SENTINEL SLAVES.
struct WatchedMaster {
  Reply master;
  Reply sentinels;
  Reply replicas;
};
void add_master(const WatchedMaster& watched, Namer out);

Task<Result<>> read_masters(redis::Client* client, Namer out);

}  // namespace alloy::prometheus::exporter_redis
