#include "components/otelcol/receiver/redis/catalog.h"
#include "components/otelcol/receiver/redis/info_metrics.h"
#include "components/otelcol/shared/testing/test_points.h"
#include "components/otelcol/shared/testing/test_receiver.h"

namespace alloy {

extern const ComponentType otelcol_receiver_redis;

TEST_CASE("otelcol.receiver.redis turns the fields of INFO into metrics") {
  using otelcol::receiver_redis::catalog;
  otelcol::Switches all;
  for (const otelcol::MetricKind& metric : catalog.metrics) all.metrics[std::string(metric.name)];
  otelcol::SwitchedMetricsBuilder builder(catalog, all, {});
  otelcol::receiver_redis::add_info_metrics(
      redis::read_info("# Server\r\nserver_mode:cluster\r\nrole:slave\r\ncluster_state:fail\r\n"
                       "total_net_input_bytes:9007199254740993\r\nused_memory:much\r\n"
                       "mem_fragmentation_ratio:2\r\nused_cpu_sys_children:0.25\r\n"
                       "pubsubshard_channels:4\r\ndbsize:keys=1\r\n"
                       "db12:keys=5,expires=2,avg_ttl=900,subexpiry=0\r\n"
                       "cmdstat_config|get:calls=3,usec=70,usec_per_call=23.33\r\n"
                       "latency_percentiles_usec_get:p50=1.5,p99.9=2000,p100=9\r\n"),
      builder);
  const otelcol::TestPoints points(builder.build());
  CHECK(points.at("redis.mode{mode=cluster}") == "1");
  CHECK(points.at("redis.role{role=replica}") == "1");
  CHECK(points.at("redis.cluster.state{cluster_state=fail}") == "0");
  CHECK(points.at("redis.net.input") == "9007199254740993");
  CHECK(points.at("redis.memory.fragmentation_ratio") == "2.0");
  CHECK(points.at("redis.cpu.time{state=sys_children}") == "0.25");
  CHECK(points.at("redis.pubsub.channel.status{redis.pubsub.channel.state=shard}") == "4");
  CHECK(points.at("redis.db.keys{db=12}") == "5");
  CHECK(points.at("redis.db.avg_ttl{db=12}") == "900");
  CHECK(points.at("redis.cmd.usec{cmd=config|get}") == "70");
  CHECK(points.at("redis.cmd.latency{cmd=get,percentile=p99.9}") == "0.002");
  CHECK(points.size() == 14);
}

TEST_CASE("otelcol.receiver.redis refuses an endpoint that doesn't fit its transport") {
  ComponentHarness harness(otelcol_receiver_redis);
  CHECK(harness.update("endpoint = \"[::1]:6379\"\noutput { }"));
  CHECK(harness.update("endpoint = \"/run/redis.sock\"\ntransport = \"unix\"\noutput { }"));
  CHECK_FALSE(harness.update("endpoint = \"localhost\"\noutput { }"));
  CHECK_FALSE(harness.update("endpoint = \"redis://localhost:6379\"\noutput { }"));
  CHECK_FALSE(harness.update("endpoint = \"a:1\"\ntransport = \"unix\"\noutput { }"));
  CHECK_FALSE(harness.update("endpoint = \"a:1\"\ncollection_interval = \"0s\"\noutput { }"));
}

}  // namespace alloy
