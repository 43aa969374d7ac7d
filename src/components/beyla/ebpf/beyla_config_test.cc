#include "components/beyla/ebpf/beyla_config.h"

#include <doctest/doctest.h>

#include "component/testing/component_harness.h"
#include "components/beyla/ebpf/child.h"

namespace alloy {

extern const ComponentType beyla_ebpf;

namespace beyla::ebpf {
namespace {

Arguments make_arguments() {
  Arguments arguments;
  arguments.metrics.features = {"application"};
  return arguments;
}

std::string config_of(const Arguments& arguments) {
  return make_beyla_config(arguments,
                           {.metrics_port = 9000, .otlp_endpoint = "http://127.0.0.1:1"});
}

}  // namespace

TEST_CASE("what isn't said is left to Beyla") {
  CHECK(config_of(make_arguments()) == R"(internal_metrics:
  exporter: prometheus
  prometheus:
    path: /metrics
    port: 9000
prometheus_export:
  features:
  - application
  port: 9000
)");
}

TEST_CASE("arguments stand where Beyla looks for them") {
  Arguments arguments = make_arguments();
  arguments.metrics.features = {"network"};
  arguments.metrics.network.direction = "both";
  arguments.metrics.extra_resource_labels = {"x"};
  ServiceSelector selector;
  selector.kubernetes.deployment_name = "cart*";
  arguments.discovery.instrument = {selector};
  arguments.discovery.exclude_otel_instrumented_services = false;
  arguments.ebpf.payload_extraction.http.genai.openai = {.enabled = true};
  arguments.ebpf.payload_extraction.http.graphql.enabled = true;
  arguments.filters.network = {{.attr = "k8s_dst", .match = "kube*"}};
  const std::string config = config_of(arguments);
  CHECK(config.contains("network:\n  direction: both\n  enable: true\n"));
  CHECK(config.contains("  extra_resource_attributes:\n  - x\n"));
  CHECK(config.contains("  instrument:\n  - k8s_deployment_name: cart*\n"));
  CHECK(config.contains("exclude_otel_instrumented_services: false\n"));
  CHECK(config.contains("      genai:\n        openai:\n          enabled: true\n"));
  CHECK(config.contains("filter:\n  network:\n    k8s_dst:\n      match: kube*\n"));
}

TEST_CASE("traces of all protocols are exported unless some are chosen") {
  Arguments arguments = make_arguments();
  arguments.output.emplace().traces.resize(1);
  CHECK(config_of(arguments).contains("  instrumentations:\n  - '*'\n"));
  arguments.traces.instrumentations = {"http"};
  CHECK(config_of(arguments).contains("  instrumentations:\n  - http\n"));
}

TEST_CASE("settings of network flows reach Beyla also where a single feature needs them") {
  Arguments arguments = make_arguments();
  arguments.metrics.features = {"network_inter_zone"};
  arguments.metrics.network.cidrs = {"10.0.0.0/8"};
  CHECK(config_of(arguments).contains("network:\n  cidrs:\n  - 10.0.0.0/8\n"));
  CHECK_FALSE(config_of(arguments).contains("enable"));
}

TEST_CASE("unknown hosts keep their names if the name for them is empty") {
  Arguments arguments = make_arguments();
  arguments.attributes.rename_unresolved_hosts = "";
  CHECK(config_of(arguments).contains("attributes:\n  rename_unresolved_hosts: \"\"\n"));
}

TEST_CASE("the old names of a service are still looked into") {
  Arguments arguments = make_arguments();
  arguments.open_port = "8080";
  CHECK(config_of(arguments).contains("discovery:\n  services:\n  - open_ports: \"8080\"\n"));
}

TEST_CASE("a child gets its configuration, and its lines are passed on") {
  std::vector<std::string> lines;
  const Child child{.program = "/bin/sh",
                    .arguments = {"-c", "cat \"$0\"; echo; exit 3", "{config}"},
                    .configuration = "one\ntwo",
                    .on_line = [&](std::string_view line) { lines.emplace_back(line); }};
  const auto result = run_child(child, {});
  REQUIRE_FALSE(result);
  CHECK(result.error().message() == "/bin/sh has ended: exit status 3");
  CHECK(lines == std::vector<std::string>{"one", "two"});
}

TEST_CASE("a child ends when it is asked to") {
  StopSource stop;
  const Child child{.program = "/bin/sleep", .arguments = {"1000"}, .on_start = [&](int) {
                      stop.request_stop();
                    }};
  CHECK(run_child(child, stop.get_token()));
}

TEST_CASE("without a program to run the component says what to do") {
  ComponentHarness harness{beyla_ebpf};
  REQUIRE(harness.update("beyla_path = \"/nowhere/beyla\""));
  harness.start();
  CHECK(harness.wait_until([&] { return harness.health().state == HealthState::unhealthy; }));
}

}  // namespace beyla::ebpf
}  // namespace alloy
