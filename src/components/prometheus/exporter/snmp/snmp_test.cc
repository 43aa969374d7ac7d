#include <doctest/doctest.h>

#include "components/prometheus/exporter/snmp/built_in.h"
#include "components/prometheus/exporter/snmp/samples.h"
#include "components/prometheus/exporter/snmp/value_text.h"
#include "components/shared/testing/exporter_harness.h"

namespace alloy {

extern const ComponentType prometheus_exporter_snmp;

namespace {

TEST_CASE("prometheus.exporter.snmp exports a target that names what it watches") {
  ExporterHarness exporter(prometheus_exporter_snmp);
  CHECK(exporter.target_of(R"(target "switch" {
  address = "192.0.2.1"
})") == "integrations/snmp/switch prometheus.exporter.snmp.test");
}

TEST_CASE("prometheus.exporter.snmp shows what the index of a row says") {
  using namespace prometheus::exporter_snmp;
  using Type = prometheus::exporter_snmp::ValueType;
  const uint32_t numbers[] = {10, 0, 0, 255, 2, 'a', 'b', 7, 1, 1, 1, 4, 10, 0, 0, 1, 16, 1, 'x'};
  std::span<const uint32_t> left = numbers;
  CHECK(take_index(left, {.label = "ip", .type = Type::ipv4_address}) == "10.0.0.255");
  CHECK(take_index(left, {.label = "name", .type = Type::display_string}) == "ab");
  CHECK(take_index(left, {.label = "ifIndex", .type = Type::gauge}) == "7");
  const EnumValues names = {{1, "up"}};
  CHECK(take_index(left, {.label = "state", .type = Type::enum_info, .values = names}) == "up");
  CHECK(take_index(left, {.label = "state", .type = Type::gauge, .values = names}) == "1");
  CHECK(take_index(left, {.label = "address", .type = Type::address}) == "10.0.0.1");
  CHECK(take_index(left, {.label = "address", .type = Type::address}) == "0x100178");
  CHECK(left.empty());
  CHECK(write_object_id(read_object_id(".1.3.6.1").value()) == "1.3.6.1");
  CHECK_FALSE(read_object_id("1.3.x"));
}

TEST_CASE("prometheus.exporter.snmp completes an address that is empty, such as that of lo") {
  using namespace prometheus::exporter_snmp;
  net::SnmpVariable address;
  address.kind = net::SnmpVariable::Kind::bytes;
  CHECK(text_of(address, prometheus::exporter_snmp::ValueType::physical_address, {}) ==
        "00:00:00:00:00:00");
}

TEST_CASE("prometheus.exporter.snmp drops a label for which a lookup names no others") {
  using namespace prometheus::exporter_snmp;
  const auto config = read_config(
      "modules: {m: {metrics: [{name: load, oid: 1.2, type: gauge, help: h, "
      "indexes: [{labelname: i, type: gauge}], lookups: [{labels: [], labelname: i}]}]}}");
  REQUIRE(config);
  Values values;
  values[{1, 2, 5}].kind = net::SnmpVariable::Kind::number;
  values[{1, 2, 5}].number = 3;
  Metrics out;
  add_samples(*config->modules.at("m"), values, out);
  CHECK(out.write().contains("\nload 3\n"));
}

TEST_CASE("prometheus.exporter.snmp shows the supplies and covers of a printer") {
  using namespace prometheus::exporter_snmp;
  Values values;
  const auto add = [&values](std::string_view object, double number) {
    net::SnmpVariable& value = values[read_object_id(object).value()];
    value.kind = net::SnmpVariable::Kind::number;
    value.number = number;
  };
  add("1.3.6.1.2.1.43.11.1.1.5.1.2", 3);
  add("1.3.6.1.2.1.43.11.1.1.9.1.2", 70);
  add("1.3.6.1.2.1.43.6.1.1.3.1.1", 4);
  Metrics out;
  add_samples(*BuiltInModules().find("printer_mib"), values, out);
  const std::string text = out.write();
  CAPTURE(text);
  CHECK(
      text.contains("\nprtMarkerSuppliesLevel{hrDeviceIndex=\"1\",prtMarkerSuppliesIndex=\"2\","
                    "prtMarkerSuppliesType=\"3\"} 70\n"));
  CHECK(text.contains("prtCoverStatus=\"coverClosed\"} 1\n"));
}

TEST_CASE("prometheus.exporter.snmp says what a configuration lacks") {
  using namespace prometheus::exporter_snmp;
  const auto problem = [](std::string_view yaml) {
    const auto config = read_config(yaml);
    return config ? std::string() : config.error().message();
  };
  CHECK(problem("auths: {a: {version: 4}}") == "SNMP version must be 1, 2 or 3. Got: 4");
  CHECK(problem("auths: {a: {version: 3, security_level: authPriv, username: u}}") ==
        "priv password is missing, required for SNMPv3 with priv");
  CHECK(problem("auths: {a: {version: 3, security_level: authNoPriv, username: u}}") ==
        "auth password is missing, required for SNMPv3 with auth");
  CHECK(problem("modules: x").contains("cannot unmarshal"));
  CHECK(problem("auths: {a: {version: 3, security_level: noAuthNoPriv, username: u}}").empty());
}

}  // namespace
}  // namespace alloy
