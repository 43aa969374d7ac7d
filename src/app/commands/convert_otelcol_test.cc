// Configurations of an OpenTelemetry Collector and of Grafana Agent, with the components there are.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include "app/foreign_config.h"
#include "convert/convert.h"

namespace alloy::convert {
namespace {

Conversion converted_text(std::string_view format, std::string text,
                          Purpose purpose = Purpose::text) {
  return convert(
      format,
      {.text = std::move(text), .catalogue = app::convertible_blocks(), .purpose = purpose});
}

constexpr const char* two_groups = R"(
receivers: {otlp: {protocols: {grpc: {}}}}
processors: {batch: {}}
exporters:
  otlp:
    endpoint: "${env:HOST}:4317"
    headers: {tenant: "${TENANT:-none}"}
service:
  pipelines:
    traces: {receivers: [otlp], exporters: [otlp]}
    traces/2: {receivers: [otlp], processors: [batch], exporters: [otlp]}
)";

}  // namespace

TEST_CASE("pipelines of a Collector become components, but for receivers one for each name") {
  const Conversion result = converted_text("otelcol", two_groups);
  CHECK(result.text.contains(
      "traces = [otelcol.exporter.otlp.default.input, otelcol.processor.batch._2_default.input]"));
  CHECK(result.text.contains("traces = [otelcol.exporter.otlp._2_default.input]"));
}

TEST_CASE("variables of the environment stay variables, also within a text") {
  const Conversion result = converted_text("otelcol", two_groups);
  CHECK(result.text.contains(R"(endpoint = coalesce(sys.env("HOST"), "") + ":4317")"));
  CHECK(result.text.contains(R"(tenant = coalesce(sys.env("TENANT"), "none"))"));
}

TEST_CASE("what a Collector's configuration lacks, or we do, is named with its line") {
  const auto says = [](std::string yaml, std::string_view text) {
    const std::string said = converted_text("otelcol", std::move(yaml)).diagnostics.text();
    INFO(said);
    CHECK(said.contains(text));
  };
  says("receivers: {otlp: }\nexporters:\n  other: {}\n",
       "'exporters' unknown type: \"other\" for id: \"other\" (line 3)");
  says(
      "receivers: {otlp: }\nexporters: {otlp: }\nservice: {pipelines: {logs: {receivers: [otlp], "
      "exporters: [otlp/x]}}}",
      "service::pipelines::logs: references exporter \"otlp/x\" which is not configured");
  says(
      "receivers:\n  otlp:\n    protocols:\n      grpc: {nonsense: 1}\nexporters: {otlp: "
      "{endpoint: "
      "a}}\nservice: {pipelines: {logs: {receivers: [otlp], exporters: [otlp]}}}",
      "line 4: receiver/otlp: there is no counterpart of \"nonsense\"");
  says("receivers: ${file:x}", "scheme \"file\" is not supported");
}

TEST_CASE("an agent's integration becomes an exporter that is scraped") {
  const Conversion result = converted_text("static", R"(
metrics: {global: {remote_write: [{url: "http://x/"}]}}
integrations:
  mysqld_exporter:
    enabled: true
    data_source_name: "a:b@(c:3306)/"
    info_schema_tables_databases: shop
    instance: db-1
)");
  INFO(result.diagnostics.text());
  CHECK(result.text.contains("prometheus.exporter.mysql \"integrations_mysqld_exporter\" {"));
  CHECK(result.text.contains("info_schema.tables {\n\t\tdatabases = \"shop\""));
  CHECK(result.text.contains("replacement  = \"db-1\""));
  CHECK(result.text.contains("prometheus.remote_write \"integrations\" {"));
}

TEST_CASE("an agent's metrics, logs and server settings are converted together") {
  const Conversion result = converted_text("static", R"(
server: {log_level: warn}
metrics:
  configs:
    - name: shop
      scrape_configs: [{job_name: app, static_configs: [{targets: [a]}]}]
      remote_write: [{url: "http://localhost:9009/api/prom/push"}]
logs:
  positions_directory: /p
  configs:
    - name: shop
      clients: [{url: "http://loki/"}]
      scrape_configs: [{job_name: x, static_configs: [{labels: {__path__: /a.log}}]}]
)");
  INFO(result.diagnostics.text());
  CHECK(result.text.contains("prometheus.scrape \"metrics_shop_app\" {"));
  CHECK(result.text.contains("name = \"shop-04b53d\""));
  CHECK(result.text.contains("legacy_positions_file = \"/p/shop.yml\""));
  CHECK(result.text.contains("logging {\n\tlevel = \"warn\"\n}"));
  CHECK(converted_text("static", "metrics: {configs: [{}]}")
            .diagnostics.text()
            .contains("error validating instance at index 0: missing instance name"));
}

TEST_CASE("a block that says what holds without it is left out") {
  const Conversion result = converted_text("otelcol", R"(
receivers: {jaeger: {protocols: {thrift_compact: }}}
exporters:
  otlp:
    endpoint: a:4317
    tls: {insecure: false}
    retry_on_failure: {enabled: true}
    sending_queue: {enabled: true}
  loadbalancing: {resolver: {static: {hostnames: [a]}}, protocol: {otlp: {timeout: 1s}}}
service: {pipelines: {traces: {receivers: [jaeger], exporters: [otlp, loadbalancing]}}}
)");
  INFO(result.diagnostics.text());
  CHECK(result.text.contains("client {\n\t\tendpoint = \"a:4317\"\n\t}\n}"));
  CHECK(result.text.contains("max_packet_size = \"63KiB488B\""));
  // This component has no queue unless the block is there; a Collector has one.
  CHECK(result.text.contains("\tsending_queue { }\n"));
}

TEST_CASE("a setting that the text for people doesn't have is named, and holds when it runs") {
  constexpr const char* sampling = R"(
receivers: {otlp: {protocols: {grpc: }}}
exporters: {debug: }
processors:
  tail_sampling:
    policies: [{name: all, type: always_sample}]
    decision_cache: {sampled_cache_size: 500}
service: {pipelines: {traces: {receivers: [otlp], processors: [tail_sampling], exporters: [debug]}}}
)";
  const Conversion text = converted_text("otelcol", sampling);
  CHECK_FALSE(text.text.contains("decision_cache"));
  CHECK(text.diagnostics.text_with_lines().contains(
      "processor/tail_sampling: decision_cache is left out of the text; "
      "otelcol.processor.tail_sampling has it, too (line 7)"));
  CHECK(converted_text("otelcol", sampling, Purpose::run).text.contains("= 500,"));
}

TEST_CASE("an exporter's block has all values once one of them is given") {
  const Conversion result = converted_text("static", R"(
metrics: {global: {remote_write: [{url: "http://x/"}]}}
integrations:
  node_exporter: {enabled: true, filesystem_mount_timeout: 10s}
)");
  INFO(result.diagnostics.text());
  CHECK(result.text.contains("mount_timeout        = \"10s\""));
  CHECK(result.text.contains("mount_points_exclude = "));
}

TEST_CASE("an agent's traces are balanced, with remote sampling beside them") {
  const Conversion result = converted_text("static", R"(
traces:
  configs:
    - name: a
      receivers: {otlp: {protocols: {grpc: }}}
      remote_write: [{endpoint: "b:4317"}]
      load_balancing: {resolver: {static: {hostnames: [c]}}}
      jaeger_remote_sampling: [{source: {file: strategies.json}}]
)");
  INFO(result.diagnostics.text());
  CHECK(result.text.contains("otelcol.extension.jaeger_remote_sampling \"default_0\""));
  CHECK(result.text.contains("otelcol.receiver.otlp \"_1_lb\""));
  CHECK(result.text.contains("otelcol.exporter.loadbalancing \"_0_default\""));
}

TEST_CASE("settings of a Collector that no component has are warnings, with their lines") {
  const Conversion result = converted_text("otelcol", R"(
receivers: {otlp: {protocols: {grpc: {middlewares: [{id: limiter}]}}}}
processors:
  k8sattributes: {filter: {node_from_env_var: NODE}}
  attributes: {actions: [{key: a, value: 5, action: insert}]}
exporters:
  datadog: {api: {key: k, site: datadoghq.eu}}
  splunk_hec: {token: t, endpoint: "https://s", tls: {insecure_skip_verify: true}}
service:
  pipelines:
    traces:
      receivers: [otlp]
      processors: [k8sattributes, attributes]
      exporters: [datadog, splunk_hec]
)");
  INFO(result.diagnostics.text());
  CHECK(
      result.diagnostics.text_with_lines().contains("no counterpart of \"middlewares\" (line 2)"));
  CHECK(result.text.contains("node = coalesce(sys.env(\"NODE\"), \"\")"));
  CHECK(result.text.contains("value  = 5\n"));
  CHECK(result.text.contains("endpoint = \"https://api.datadoghq.eu\""));
  CHECK(result.text.contains("insecure_skip_verify    = true"));
}

TEST_CASE("an agent's own modules and databases reach its exporters") {
  const Conversion result = converted_text("static", R"(
metrics: {global: {remote_write: [{url: "http://x/"}]}}
integrations:
  snmp: {enabled: true, snmp_config: {modules: {mine: {walk: [1.3]}}}, snmp_targets: []}
  oracledb: {enabled: true, databases: [{name: a, connection_string: "oracle://b"}]}
)");
  INFO(result.diagnostics.text());
  CHECK(result.text.contains("= \"modules:"));
  CHECK(result.text.contains("database {\n\t\tname              = \"a\""));
}

TEST_CASE("a journal goes on where Promtail was when its configuration is run") {
  constexpr const char* journal = R"(
positions: {filename: /p.yaml}
clients: [{url: "http://x"}]
scrape_configs: [{job_name: units, journal: {max_age: 1h}}]
)";
  CHECK(converted_text("promtail", journal, Purpose::run)
            .text.contains("legacy_position {\n\t\tfile = \"/p.yaml\"\n\t\tname = \"units\""));
  CHECK_FALSE(converted_text("promtail", journal).text.contains("legacy_position"));
}

TEST_CASE("a run discovers targets in ways that the original's converter doesn't know") {
  constexpr const char* discoveries = R"(
scrape_configs:
  - job_name: a
    eureka_sd_configs: [{server: "http://e"}]
    hetzner_sd_configs: [{role: hcloud, bearer_token: t}]
    nomad_sd_configs: [{server: "http://n"}]
    puppetdb_sd_configs: [{url: "http://p", query: q}]
    uyuni_sd_configs: [{server: "http://u", username: u, password: p}]
    digitalocean_sd_configs: [{authorization: {credentials: t}}]
remote_write: [{url: "http://x"}]
)";
  const Conversion running = converted_text("prometheus", discoveries, Purpose::run);
  INFO(running.diagnostics.text());
  CHECK_FALSE(running.diagnostics.forbid_output(false));
  for (const char* name : {"eureka", "hetzner", "nomad", "puppetdb", "uyuni", "digitalocean"})
    CHECK(running.text.contains(fmt::format("discovery.{} \"a\" {{", name)));
  CHECK(converted_text("prometheus", discoveries).diagnostics.forbid_output(false));
}

TEST_CASE("traces that an agent takes in a way that we don't are refused with their line") {
  const Conversion result = converted_text("static", R"(
traces:
  configs:
    - name: a
      receivers:
        opencensus: {}
      remote_write: [{endpoint: "b:4317"}]
)");
  CHECK(result.text.empty());
  CHECK(result.diagnostics.text().contains(
      "unknown type: \"opencensus\" for id: \"opencensus\" (line 6)"));
}

}  // namespace alloy::convert
