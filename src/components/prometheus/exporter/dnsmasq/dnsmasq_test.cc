#include <doctest/doctest.h>

#include "components/shared/testing/exporter_harness.h"

namespace alloy {

extern const ComponentType prometheus_exporter_dnsmasq;

namespace {

TEST_CASE("prometheus.exporter.dnsmasq exports a target that names what it watches") {
  ExporterHarness exporter(prometheus_exporter_dnsmasq);
  CHECK(exporter.target_of(R"(address = "dns.example.com:53")") ==
        "integrations/dnsmasq dns.example.com:53");
}

}  // namespace
}  // namespace alloy
