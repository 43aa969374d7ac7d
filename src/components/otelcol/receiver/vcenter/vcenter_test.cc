#include <set>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "components/otelcol/shared/testing/test_fetcher.h"
#include "components/otelcol/shared/testing/test_vendor.h"

namespace alloy {

extern const ComponentType otelcol_receiver_vcenter;

namespace otelcol {
namespace {

std::string soap(std::string_view call, std::string_view content) {
  return fmt::format(R"(<?xml version="1.0" encoding="UTF-8"?><soapenv:Envelope )"
                     R"(xmlns:soapenv="http://schemas.xmlsoap.org/soap/envelope/" )"
                     R"(xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"><soapenv:Body>)"
                     R"(<{0}Response xmlns="urn:vim25">{1}</{0}Response></soapenv:Body>)"
                     "</soapenv:Envelope>",
                     call, content);
}

// One object of a RetrieveResult; properties by their paths.
std::string vsphere_object(
    std::string_view type, std::string_view id,
    std::initializer_list<std::pair<std::string_view, std::string_view>> properties) {
  std::string sets;
  for (const auto& [name, value] : properties) {
    sets += fmt::format("<propSet><name>{}</name><val>{}</val></propSet>", name, value);
  }
  return fmt::format(R"(<objects><obj type="{}">{}</obj>{}</objects>)", type, id, sets);
}

std::string vsphere_counter(int key, std::string_view group, std::string_view name,
                            std::string_view rollup) {
  return fmt::format(
      "<PerfCounterInfo><key>{}</key><nameInfo><key>{}</key></nameInfo><groupInfo><key>{}</key>"
      "</groupInfo><rollupType>{}</rollupType></PerfCounterInfo>",
      key, name, group, rollup);
}

// One datacenter with a cluster of one host, which runs a machine.
void answer_as_vcenter(TestVendor& vcenter) {
  vcenter.answer("<RetrieveServiceContent",
                 soap("RetrieveServiceContent",
                      "<returnval><rootFolder>group-d1</rootFolder>"
                      "<propertyCollector>propertyCollector</propertyCollector>"
                      "<viewManager>ViewManager</viewManager><perfManager>PerfMgr</perfManager>"
                      "<sessionManager>SessionManager</sessionManager></returnval>"));
  vcenter.answer("<Login", soap("Login", "<returnval><key>5</key></returnval>"));
  vcenter.answer(
      "perfCounter",
      soap("RetrieveProperties",
           "<returnval><obj>PerfMgr</obj><propSet><name>perfCounter</name><val>" +
               vsphere_counter(7, "net", "packetsRx", "summation") +
               vsphere_counter(8, "cpu", "idle", "summation") + "</val></propSet></returnval>"));
  vcenter.answer("<CreateContainerView",
                 soap("CreateContainerView", "<returnval>session[5]view-1</returnval>"));
  vcenter.answer(
      "<RetrievePropertiesEx",
      soap("RetrievePropertiesEx",
           "<returnval><token>1</token>" +
               vsphere_object("Datacenter", "dc-2", {{"name", "Berlin"}, {"parent", "group-d1"}}) +
               vsphere_object("ClusterComputeResource", "domain-c8",
                              {{"name", "main"},
                               {"parent", "dc-2"},
                               {"overallStatus", "green"},
                               {"summary.totalCpu", "20000"},
                               {"summary.numHosts", "3"},
                               {"summary.numEffectiveHosts", "1"}}) +
               "</returnval>"));
  vcenter.answer("<ContinueRetrievePropertiesEx",
                 soap("ContinueRetrievePropertiesEx",
                      "<returnval>" +
                          vsphere_object("HostSystem", "host-12",
                                         {{"name", "esx1"},
                                          {"parent", "domain-c8"},
                                          {"runtime.powerState", "poweredOn"},
                                          {"summary.hardware.numCpuCores", "4"},
                                          {"summary.hardware.cpuMhz", "2000"},
                                          {"summary.quickStats.overallCpuUsage", "2000"}}) +
                          vsphere_object("VirtualMachine", "vm-31",
                                         {{"name", "web"},
                                          {"runtime.host", "host-12"},
                                          {"runtime.powerState", "poweredOn"},
                                          {"config.instanceUuid", "5000-1"},
                                          {"summary.storage.committed", "30"},
                                          {"summary.storage.uncommitted", "10"}}) +
                          "</returnval>"));
  vcenter.answer("<VsanPerfQueryPerf", "");
  vcenter.answer(
      "host-12</entity>",
      soap("QueryPerf",
           R"(<returnval xsi:type="PerfEntityMetric"><entity type="HostSystem">host-12</entity>)"
           "<sampleInfo><timestamp>2024-05-06T07:08:20Z</timestamp><interval>20</interval>"
           R"(</sampleInfo><value xsi:type="PerfMetricIntSeries"><id><counterId>7</counterId>)"
           "<instance>vmnic0</instance></id><value>50</value></value></returnval>"));
  vcenter.answer("<QueryPerf", soap("QueryPerf", ""));
}

std::string vcenter_arguments(const std::string& url) {
  return fmt::format("endpoint = \"{}\"\nusername = \"otel\"\npassword = \"a<b\"", url);
}

}  // namespace

TEST_CASE("otelcol.receiver.vcenter reads what a server has and measures") {
  TestFetcher receiver(otelcol_receiver_vcenter);
  TestVendor vcenter(receiver.executor());
  answer_as_vcenter(vcenter);
  receiver.start(vcenter_arguments(vcenter.url()), "metrics");
  const std::string metrics = receiver.take();
  for (const char* part :
       {R"("key":"vcenter.datacenter.name","value":{"stringValue":"Berlin"})",
        R"("key":"vcenter.cluster.name","value":{"stringValue":"main"})",
        R"("key":"vcenter.host.name","value":{"stringValue":"esx1"})",
        R"("key":"vcenter.vm.id","value":{"stringValue":"5000-1"})",
        R"("name":"vcenter.cluster.cpu.limit")", R"("name":"vcenter.host.network.packet.rate")",
        R"("asDouble":2.5)", R"("timeUnixNano":"1714979300000000000")",
        R"("name":"vcenter.host.cpu.utilization")", R"("asDouble":25)",
        R"("name":"vcenter.vm.disk.utilization")", R"("asDouble":75)"}) {
    CAPTURE(part);
    CHECK(metrics.contains(part));
  }
  CHECK_FALSE(metrics.contains("vcenter.vm.cpu.time"));
  bool has_logged_in = false;
  for (const TestVendor::Taken& asked : vcenter.taken()) {
    has_logged_in |= asked.body.contains("<password>a&lt;b</password>");
  }
  CHECK(has_logged_in);
}

TEST_CASE("otelcol.receiver.vcenter speaks the version of the server") {
  const auto versions = [](std::string_view answer) {
    TestFetcher receiver(otelcol_receiver_vcenter);
    TestVendor vcenter(receiver.executor());
    vcenter.answer("/sdk/vimServiceVersions.xml", std::string(answer));
    answer_as_vcenter(vcenter);
    receiver.start(vcenter_arguments(vcenter.url()), "metrics");
    CHECK(receiver.take().contains("esx1"));
    std::set<std::string> actions;
    for (const TestVendor::Taken& asked : vcenter.taken()) {
      if (asked.target == "/sdk") actions.emplace(asked.headers.get("SOAPAction"));
    }
    return actions;
  };
  CHECK(versions(R"(<?xml version="1.0" encoding="UTF-8" ?><namespaces version="1.0"><namespace>)"
                 "<name>urn:vim25</name><version>8.0.2.0</version><priorVersions><version>7.0.3.0"
                 "</version></priorVersions></namespace></namespaces>") ==
        std::set<std::string>{"urn:vim25/8.0.2.0"});
  CHECK(versions("") == std::set<std::string>{"urn:vim25/9.1.0.0"});
}

TEST_CASE("otelcol.receiver.vcenter logs in again where its session has ended") {
  TestFetcher receiver(otelcol_receiver_vcenter);
  TestVendor vcenter(receiver.executor());
  vcenter.answer_next({.status = 404});  // It doesn't tell its version.
  vcenter.answer_next({.status = 500,
                       .body = "<Envelope><Body><Fault><faultstring>The session is not "
                               "authenticated.</faultstring></Fault></Body></Envelope>"});
  answer_as_vcenter(vcenter);
  receiver.start(vcenter_arguments(vcenter.url()), "metrics");
  CHECK(receiver.wait_until(
      [&] { return receiver.harness().health().message.contains("not authenticated"); }));
  CHECK(receiver.take().contains("esx1"));
}

TEST_CASE("otelcol.receiver.vcenter sends the rest when one request for samples fails") {
  TestFetcher receiver(otelcol_receiver_vcenter);
  TestVendor vcenter(receiver.executor());
  vcenter.answer("vm-31</entity>", "this is no XML");
  answer_as_vcenter(vcenter);
  receiver.start(vcenter_arguments(vcenter.url()), "metrics");
  CHECK(receiver.take().contains("vcenter.host.network.packet.rate"));
  CHECK(receiver.wait_until(
      [&] { return receiver.harness().health().state == HealthState::unhealthy; }));
  CHECK(receiver.take().contains("esx1"));
  CHECK(std::ranges::count_if(vcenter.taken(), [](const TestVendor::Taken& asked) {
          return asked.body.contains("<Login");
        }) == 1);
}

TEST_CASE("otelcol.receiver.vcenter ends although the server doesn't answer any more") {
  TestFetcher receiver(otelcol_receiver_vcenter);
  TestVendor vcenter(receiver.executor());
  answer_as_vcenter(vcenter);
  vcenter.ignore("<Logout");
  receiver.start(vcenter_arguments(vcenter.url()), "metrics");
  CHECK(receiver.take().contains("esx1"));
  receiver.harness().stop();
}

}  // namespace otelcol
}  // namespace alloy
