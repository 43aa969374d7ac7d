#include "components/otelcol/receiver/docker_stats/catalog.h"
#include "components/otelcol/receiver/docker_stats/container_metrics.h"
#include "components/otelcol/receiver/docker_stats/image_filter.h"
#include "components/otelcol/shared/testing/test_points.h"

namespace alloy::otelcol::receiver_docker_stats {
namespace {

// All metrics and attributes are switched on, and it is a minute after the epoch.
TestPoints points_of_container(std::string_view description, std::string_view stats) {
  Switches all;
  for (const MetricKind& metric : catalog.metrics) all.metrics[std::string(metric.name)];
  all.resource_attributes = {{"container.command_line", {}}, {"container.image.id", {}}};
  const auto described = JsonDocument::parse(description);
  const auto measured = JsonDocument::parse(stats);
  REQUIRE((described && measured));
  SwitchedMetricsBuilder builder(catalog, all, {});
  add_container({described->root(), measured->root()},
                {.labels = {{"team", "owner"}}, .variables = {{"STAGE", "stage"}, {"NO", "no"}}},
                WallTime(1min), builder);
  CHECK(described->check());
  CHECK(measured->check());
  return TestPoints(builder.build());
}

TEST_CASE("otelcol.receiver.docker_stats describes a container") {
  const TestPoints points = points_of_container(R"({"Id":"1a","Name":"/web","Image":"sha256:9",
      "RestartCount":2,"State":{"StartedAt":"1970-01-01T00:00:10.5Z"},
      "HostConfig":{"CpuShares":512},
      "Config":{"Hostname":"h","Image":"nginx:1","Cmd":["run","-v"],"Env":["STAGE=a=b","NO=","X=1"],
                "Labels":{"team":"shop","other":"x"}}})",
                                                "{}");
  CHECK(points.resources()[0] ==
        "{container.command_line=run -v,container.hostname=h,container.id=1a,"
        "container.image.id=sha256:9,container.image.name=nginx:1,container.name=web,"
        "container.runtime=docker,owner=shop,stage=a=b}");
  CHECK(points.at("container.uptime") == "49.5");
  CHECK(points.at("container.restarts") == "2");
  CHECK(points.at("container.cpu.shares") == "512");
}

TEST_CASE("otelcol.receiver.docker_stats finds the limit of CPUs in each of its forms") {
  const auto limit = [](const std::string& host) {
    return points_of_container(R"({"HostConfig":{)" + host + "}}", "{}").at("container.cpu.limit");
  };
  CHECK(limit(R"("NanoCpus":1500000000,"CpusetCpus":"0-7")") == "1.5");
  CHECK(limit(R"("NanoCpus":0,"CpusetCpus":"0-2,8")") == "4.0");
  CHECK(limit(R"("CpuQuota":50000,"CpuPeriod":0)") == "0.5");
  CHECK(limit(R"("CpuQuota":50000,"CpuPeriod":25000)") == "2.0");
  CHECK(limit(R"("CpuQuota":-1)").empty());
}

TEST_CASE("otelcol.receiver.docker_stats reads the numbers of cgroup v1") {
  const TestPoints points = points_of_container("{}", R"({
      "cpu_stats":{"cpu_usage":{"total_usage":300,"percpu_usage":[100,200]},"system_cpu_usage":2000,
                   "throttling_data":{"throttled_time":9}},
      "precpu_stats":{"cpu_usage":{"total_usage":200},"system_cpu_usage":1000},
      "memory_stats":{"usage":500,"max_usage":600,"limit":1000,"stats":{"total_inactive_file":100,
          "inactive_file":50,"hierarchical_memory_limit":9223372036854771712,"total_cache":120}},
      "blkio_stats":{"io_queue_recursive":[{"major":8,"minor":16,"op":"Async","value":3}]},
      "pids_stats":{"current":4}})");
  CHECK(points.at("container.cpu.utilization") == "20.0");
  CHECK(points.at("container.cpu.usage.percpu{core=cpu1}") == "200");
  CHECK(points.at("container.cpu.throttling_data.throttled_time") == "9");
  CHECK(points.at("container.memory.usage.total") == "400");
  CHECK(points.at("container.memory.percent") == "40.0");
  CHECK(points.at("container.memory.total_cache") == "120");
  CHECK(points.at("container.memory.hierarchical_memory_limit") == "9223372036854771712");
  CHECK(points.at("container.blockio.io_queued_recursive"
                  "{device_major=8,device_minor=16,operation=async}") == "3");
  CHECK(points.at("container.pids.count") == "4");
  CHECK(points.count("container.pids.limit") == 0);
}

TEST_CASE("otelcol.receiver.docker_stats reads the numbers of cgroup v2") {
  const TestPoints points = points_of_container("{}", R"({
      "cpu_stats":{"cpu_usage":{"total_usage":300},"system_cpu_usage":9007199254740993,
                   "online_cpus":2},
      "memory_stats":{"usage":500,"limit":1000,"stats":{"inactive_file":50,"anon":7,"slab":1}},
      "blkio_stats":{"io_service_bytes_recursive":[{"major":8,"minor":0,"op":"read","value":0}],
                     "io_serviced_recursive":null},
      "networks":{"eth0":{"rx_bytes":11,"tx_dropped":1}},
      "pids_stats":{"current":1,"limit":18446744073709551615}})");
  CHECK(points.at("container.cpu.usage.system") == "9007199254740993");
  CHECK(points.at("container.memory.usage.total") == "450");
  CHECK(points.at("container.memory.anon") == "7");
  CHECK(points.at("container.memory.fails") == "0");
  CHECK(points.count("container.memory.total_cache") == 0);
  CHECK(points.count("container.blockio.io_service_bytes_recursive") == 1);
  CHECK(points.count("container.blockio.io_serviced_recursive") == 0);
  CHECK(points.at("container.network.io.usage.rx_bytes{interface=eth0}") == "11");
  CHECK(points.count("container.pids.limit") == 0);
}

TEST_CASE("otelcol.receiver.docker_stats excludes images by name, expression and glob") {
  const auto excluded = [](const std::vector<std::string>& entries) {
    const auto filter = ImageFilter::create(entries);
    REQUIRE(filter);
    std::string names;
    for (const std::string image : {"redis", "redis:7", "shop/web:1"})
      if (filter->excludes(image)) names += " " + image;
    return names;
  };
  CHECK(excluded({}).empty());
  CHECK(excluded({"redis"}) == " redis");
  CHECK(excluded({"!redis", "!redis:7"}) == " shop/web:1");
  CHECK(excluded({"/edis/"}) == " redis redis:7");
  CHECK(excluded({"!/:/"}) == " redis");
  CHECK(excluded({"s*:?"}) == " shop/web:1");
  CHECK(excluded({"!{redis,shop*}"}) == " redis:7");
  CHECK_FALSE(ImageFilter::create(std::vector<std::string>{"/(/"}));
}

}  // namespace
}  // namespace alloy::otelcol::receiver_docker_stats
