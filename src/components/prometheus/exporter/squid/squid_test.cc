#include <doctest/doctest.h>

#include "components/prometheus/exporter/squid/pages.h"
#include "components/shared/testing/exporter_harness.h"

namespace alloy {

extern const ComponentType prometheus_exporter_squid;

namespace {

TEST_CASE("prometheus.exporter.squid exports a target that names what it watches") {
  ExporterHarness exporter(prometheus_exporter_squid);
  CHECK(exporter.target_of(R"(address = "squid.example.com:3128")") ==
        "integrations/squid squid.example.com:3128");
}

TEST_CASE("prometheus.exporter.squid reads the pages of the cache manager") {
  using namespace prometheus::exporter_squid;
  Metrics metrics;
  add_counters("sample_time = 1.5 (x)\nclient_http.requests = 12\nunknown = 3\n", metrics);
  add_information(
      "Squid Object Cache: Version 5.7\n\tCPU Usage, 5 minute avg:\t1.25%\n"
      "\tStorage Mem size:\t216 KB\n\t56 StoreEntries\n",
      metrics);
  add_service_times("\tCache Misses:  5%   0.125  0.5\n\t  10%   0.25  0.5\n", metrics);
  const std::string text = metrics.write();
  CAPTURE(text);
  CHECK(text.contains("\nsquid_client_http_requests_total 12\n"));
  CHECK(text.contains("\nsquid_info_CPU_Usage_5_minute_avg 1.25\n"));
  CHECK(text.contains("\nsquid_info_Storage_Mem_size 216\n"));
  CHECK(text.contains("\nsquid_info_StoreEntries 56\n"));
  CHECK(text.contains("Squid_Object_Cache_Version=\"5.7\""));
  CHECK(text.contains("\nsquid_Cache_Misses_5 0.125\n"));
  CHECK(text.contains("\nsquid_Cache_Misses_10 0.25\n"));
}

}  // namespace
}  // namespace alloy
