// Exports metrics of single keys, groups of keys and streams on a Redis server.
#pragma once

#include <string>
#include <vector>

#include "components/prometheus/exporter/redis/info.h"
#include "components/prometheus/exporter/redis/places.h"
#include "components/shared/redis/client.h"

namespace alloy::prometheus::exporter_redis {

struct KeyOptions {
  std::vector<Place> patterns;  // Patterns of the keys to inspect.
  std::vector<Place> keys;      // Exact names of keys to inspect.
  std::vector<Place> stream_patterns;
  std::vector<Place> streams;
  std::vector<Place> counted;       // Patterns of keys that are only counted.
  std::vector<std::string> groups;  // Lua patterns whose captures name a group.
  int group_batch = 10'000;
  int groups_max = 100;
  bool with_values = true;
  bool is_cluster = false;
};

// Adds all the key metrics that it can, and returns the first error.
Task<Result<>> add_keys(redis::Client* client, std::shared_ptr<const KeyOptions> options,
                        int databases, Namer out);

// Runs a Lua script that returns names and numbers. `path` is a label of the metrics.
Task<Result<>> run_script(redis::Client* client, std::string path, std::string text, Namer out);

}  // namespace alloy::prometheus::exporter_redis
