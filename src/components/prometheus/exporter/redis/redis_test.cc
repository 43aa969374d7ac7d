#include <doctest/doctest.h>

#include "components/shared/testing/exporter_harness.h"

namespace alloy {

extern const ComponentType prometheus_exporter_redis;

namespace {

TEST_CASE("prometheus.exporter.redis exports a target that names what it watches") {
  ExporterHarness exporter(prometheus_exporter_redis);
  CHECK(exporter.target_of(R"(redis_addr = "redis.example.com:6379")") ==
        "integrations/redis redis.example.com:6379");
  CHECK(exporter.target_of(R"(redis_addr = "")") ==
        "cannot create redis_exporter; redis_exporter.redis_addr is not defined");
}

}  // namespace
}  // namespace alloy
