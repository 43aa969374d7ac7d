// A conversion drops nothing in silence, and what it writes loads.
#include <doctest/doctest.h>
#include <fmt/ranges.h>

#include "app/foreign_config.h"
#include "app/service_blocks.h"
#include "component/registry.h"
#include "convert/convert.h"
#include "runtime/validation/validate.h"

namespace alloy::convert {
namespace {

Conversion conversion_of(std::string_view format, std::string text,
                         Purpose purpose = Purpose::text) {
  return convert(
      format,
      {.text = std::move(text), .catalogue = app::convertible_blocks(), .purpose = purpose});
}

std::string losses_of(const Conversion& result) {
  return fmt::to_string(fmt::join(result.diagnostics.losses(), "\n"));
}

// Returns the converted text, which has to be free of errors.
std::string loadable(const Conversion& result) {
  INFO(result.diagnostics.text());
  REQUIRE_FALSE(result.diagnostics.forbid_output(false));
  const auto found = runtime::validate(runtime::config_from_text("f", result.text),
                                       {.components = built_in_components(),
                                        .services = app::describe_service_blocks(),
                                        .stability_min = Stability::experimental,
                                        .is_strict = true});
  INFO(result.text, found.to_string());
  CHECK_FALSE(found.has_errors());
  return result.text;
}

std::string collector_with(std::string_view components, std::string_view pipeline) {
  return fmt::format("{}\nservice:\n  pipelines:\n    metrics: {}\n", components, pipeline);
}

TEST_CASE("logs of Grafana Agent without clients of their own go to the global ones") {
  const std::string text = loadable(conversion_of("static", R"(
logs:
  positions_directory: /tmp
  global: {clients: [{url: "http://shared/push"}]}
  configs:
    - {name: a, scrape_configs: [{job_name: j, static_configs: [{labels: {__path__: /x}}]}]}
    - {name: b, clients: [{url: "http://own/push"}]})"));
  CHECK(text.contains("[loki.write.logs_a.receiver]"));
  CHECK(text.find("http://shared/push") == text.rfind("http://shared/push"));
  CHECK(text.find("http://shared/push") < text.find("http://own/push"));
}

TEST_CASE("an unknown key is critical and named with its line, at every level") {
  const std::pair<std::string_view, std::string> sources[] = {
      {"static", "server:\n  typo: 1"},
      {"static", "metrics:\n  typo: 1"},
      {"static", "metrics: {global: {\n  typo: 1}}"},
      {"static", "metrics: {configs: [{name: a,\n  typo: 1}]}"},
      {"static", "logs: {global: {\n  typo: 1}}"},
      {"static", "logs: {positions_directory: /, configs: [{name: a, positions: {\n  typo: 1}}]}"},
      {"static", "traces:\n  typo: 1"},
      {"static", "traces: {configs: [{name: a, remote_write: [{endpoint: x,\n  typo: 1}]}]}"},
      {"promtail", "server:\n  typo: 1"},
      {"promtail", "limits_config:\n  typo: 1"},
      {"prometheus", "runtime:\n  typo: 1"},
      {"otelcol",
       "receivers: {otlp: , zipkin: {\n  typo: 1}}\nexporters: {debug: }\n"
       "service: {pipelines: {logs: {receivers: [otlp], exporters: [debug]}}}"},
      {"otelcol",
       "service: {pipelines: {logs: {receivers: [otlp], exporters: [debug],\n"
       "  typo: 1}}}\nreceivers: {otlp: }\nexporters: {debug: }"},
  };
  for (const auto& source : sources) {
    const Conversion result = conversion_of(source.first, source.second);
    INFO(source.second, "\n", result.diagnostics.text());
    CHECK(result.diagnostics.has(Severity::critical));
    CHECK(result.diagnostics.text().contains("line 2: "));
    CHECK(result.diagnostics.text().contains("typo"));
  }
}

TEST_CASE("an unknown key doesn't stop a configuration that is in service") {
  const Conversion result = conversion_of("static", "metrics:\n  typo: 1", Purpose::run);
  CHECK_FALSE(result.diagnostics.forbid_output(false));
  CHECK(losses_of(result) == "field typo not found in type metrics.plain (line 2)");
}

TEST_CASE("a valid key that isn't converted is a loss with its line") {
  CHECK(
      losses_of(conversion_of("static", "metrics: {configs: [{name: a,\n host_filter: true}]}")) ==
      "metrics.configs.host_filter has no counterpart and is left out (line 2)");
}

TEST_CASE("the first names of Grafana Agent's sections are converted") {
  CHECK(loadable(conversion_of("static",
                               "prometheus: {configs: [{name: a, scrape_configs: "
                               "[{job_name: j}]}]}"))
            .contains("prometheus.scrape \"metrics_a_j\""));
}

TEST_CASE("the exporter for Kafka keeps its instance") {
  CHECK(loadable(conversion_of("static", R"(
integrations:
  prometheus_remote_write: [{url: "http://m/push"}]
  kafka_exporter: {enabled: true, instance: bus, kafka_uris: ["a:1", "b:1"]})"))
            .contains("instance   = \"bus\""));
}

TEST_CASE("a Prometheus without remote_write converts to something that loads, with a warning") {
  const Conversion result = conversion_of("prometheus", "scrape_configs: [{job_name: j}]");
  CHECK(loadable(result).contains("prometheus.remote_write \"default\" { }"));
  CHECK(losses_of(result).contains("add an endpoint to prometheus.remote_write.default"));
}

TEST_CASE("what is to run has no empty values that its components refuse") {
  CHECK(loadable(conversion_of("promtail", R"(
scrape_configs:
  - job_name: a
    azure_event_hubs: {fully_qualified_namespace: "h:1", connection_string: x, event_hubs: [a]})",
                               Purpose::run))
            .contains("\"connection_string\""));
  CHECK(loadable(conversion_of("static", R"(
metrics: {configs: [{name: a-b, remote_write: [{url: "http://m/push"}]}]}
traces:
  configs:
    - name: t
      receivers: {otlp: {protocols: {grpc: }}}
      remote_write: [{endpoint: "h:1"}]
      spanmetrics: {metrics_instance: a-b})",
                               Purpose::run))
            .contains("[prometheus.remote_write.metrics_a_b.receiver]"));
}

TEST_CASE("a Collector's processors get no error_mode that its file doesn't have") {
  CHECK_FALSE(
      loadable(conversion_of(
                   "otelcol",
                   collector_with(
                       R"(
receivers: {otlp: {protocols: {grpc: }}}
processors: {filter: , transform: }
exporters: {debug: })",
                       "{receivers: [otlp], processors: [filter, transform], exporters: [debug]}")))
          .contains("error_mode"));
}

TEST_CASE("a Collector's scraping and remote writing become the components for Prometheus") {
  const Conversion result = conversion_of(
      "otelcol",
      collector_with(R"(
extensions: {basicauth: {client_auth: {username: u, password: "${env:P}"}}}
receivers:
  prometheus: {config: {scrape_configs: [{job_name: self, static_configs: [{targets: ["h:1"]}]}]}}
exporters:
  logging: {loglevel: debug}
  prometheusremotewrite:
    endpoint: http://m/push
    namespace: shop
    auth: {authenticator: basicauth}
    resource_to_telemetry_conversion: {enabled: true})",
                     "{receivers: [prometheus], exporters: [prometheusremotewrite, logging]}"));
  const std::string text = loadable(result);
  for (const char* part : {"[otelcol.receiver.prometheus.default.receiver]", "honor_metadata",
                           "\"http://m/push\"", "\"shop_$1\"", "sys.env(\"P\")",
                           "resource_to_telemetry_conversion = true", "\"Detailed\""}) {
    INFO(part, text);
    CHECK(text.contains(part));
  }
  CHECK(losses_of(result).contains("exporter/logging becomes otelcol.exporter.debug"));
}

TEST_CASE("a Collector's resource processors become statements and detectors") {
  const std::string text = loadable(
      conversion_of("otelcol", collector_with(R"yaml(
receivers: {otlp: {protocols: {grpc: }}}
exporters: {debug: }
processors:
  transform:
  resourcedetection: {detectors: [env, k8snode]}
  resource:
    attributes:
      - {key: a, value: 1, action: insert}
      - {key: b, from_attribute: a, action: UPDATE}
      - {key: c, value: "5%${env:C}", action: upsert}
      - {key: d, action: hash}
      - {key: e, action: convert, converted_type: double}
      - {key: f, action: extract, pattern: '(?P<g>\d+)'}
      - {pattern: "^x", action: delete})yaml",
                                              "{receivers: [otlp], processors: [resourcedetection, "
                                              "resource, transform], exporters: [debug]}")));
  for (const char* part :
       {R"(set(resource.attributes["a"], 1) where resource.attributes["a"] == nil)",
        R"(["b"], resource.attributes["a"]) where resource.attributes["b"] != nil)",
        R"(string.format(`set(resource.attributes["c"], %[1]q)`, "5%" + coalesce()",
        R"("5%" + coalesce(sys.env("C"), "")))",
        R"(delete_matching_keys(resource.attributes, "^x"))", R"(["env", "kubernetes_node"])"}) {
    INFO(part, text);
    CHECK(text.contains(part));
  }
}

}  // namespace
}  // namespace alloy::convert
