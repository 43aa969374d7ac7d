// Converts the exporters of an OpenTelemetry Collector.
#include <algorithm>
#include <array>
#include <span>
#include <string>

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/text.h"
#include "convert/otelcol/environment.h"
#include "convert/otelcol/kinds.h"
#include "convert/otelcol/settings_reader.h"
#include "convert/otelcol/substitutes.h"
#include "text/base64.h"

namespace alloy::convert::otelcol {
namespace {

void reshape_otlp_exporter(Settings settings) {
  settings.gather("client", {"timeout", "sending_queue", "retry_on_failure"});
  reshape_grpc_client(settings.at("client"));
}

void reshape_otlphttp(Settings settings) {
  settings.gather("client", {"sending_queue", "retry_on_failure", "traces_endpoint",
                             "metrics_endpoint", "logs_endpoint", "encoding"});
  settings.at("client").set_default("http2_ping_timeout", "0s");
}

void reshape_zipkin(Settings settings) {
  settings.gather("client",
                  {"sending_queue", "retry_on_failure", "format", "default_service_name"});
  settings.at("client").set_default("compression", "none");
  settings.at("client").set_default("timeout", "5s");
}

void reshape_jaeger_exporter(Settings settings) {
  reshape_otlp_exporter(settings);
  settings.at("client").set_default("compression", "none");
}

void reshape_opensearch(Settings settings) {
  settings.rename("http", "client");
  if (settings.at("client").has("timeout")) settings.remove("timeout");
  settings.move_into("client", {"timeout"});
  settings.at("client").set_default("compression", "none");
}

// A Cloud ID is "NAME:" plus "DOMAIN$CLUSTER$KIBANA" in base64. An invalid one is refused later.
void reshape_cloud_id(Settings settings) {
  const std::string_view id = settings.node().text_of("cloudid");
  const auto decoded = decode_base64(id.substr(id.find(':') + 1), Base64Alphabet::standard);
  if (!decoded || !decoded->contains('$') || settings.has("endpoint")) return;
  const auto parts = split(*decoded, '$');
  settings.set("endpoint", text_node(fmt::format("https://{}.{}", parts[1], parts[0])));
  settings.use_up("cloudid");
}

void reshape_elasticsearch(Settings settings) {
  reshape_cloud_id(settings);
  YamlNode* const all = settings.find("endpoints");
  if (all != nullptr && !settings.has("endpoint")) {
    // A single string, as from a variable, has commas between the URLs.
    if (all->is_scalar()) *all = split_at_commas(*all);
    if (!all->items.empty()) {
      YamlNode first = std::move(all->items.front());
      all->items.erase(all->items.begin());
      settings.rename("endpoints", "other_endpoints");
      settings.set("endpoint", std::move(first));
    }
  }
  settings.rename("retry", "retry_on_failure");
  settings.gather("client",
                  {"other_endpoints", "user", "password", "api_key", "logs_index", "traces_index",
                   "pipeline", "mapping", "logstash_format", "logs_dynamic_id", "traces_dynamic_id",
                   "logs_dynamic_pipeline", "sending_queue", "retry_on_failure"});
  settings.at("client").set_default("timeout", "90s");
}

// Unlike other exporters, this exporter measures its batches in bytes by default.
void measure_bulk_in_bytes(Settings settings) {
  settings.if_given("sending_queue", [](Settings queue) {
    if (!queue.has("sizer")) measure_batch_in_bytes(queue, 1'000'000);
  });
}

void reshape_faro(Settings settings) {
  settings.gather("client", {"sending_queue", "retry_on_failure"});
}

// Verbosity levels are capitalised, as the Collector prints them.
void reshape_debug(Settings settings) {
  settings.set_default("verbosity", "basic");
  accept_any_case(settings, "verbosity", {"None", "Basic", "Normal", "Detailed"});
}

// The debug exporter was called "logging" at first, and had a level instead of a verbosity.
void reshape_logging(Settings settings) {
  const std::string level = ascii::lower(settings.node().text_of("loglevel"));
  settings.use_up("loglevel");
  if (level == "debug") settings.set_default("verbosity", "detailed");
  if (level == "info") settings.set_default("verbosity", "normal");
  reshape_debug(settings);
}

void reshape_load_balancer(Settings settings) {
  settings.at("sending_queue");  // Without the block, our exporter has no queue.
  settings.if_given("protocol", [](Settings protocol) {
    protocol.if_given("otlp", [](Settings otlp) {
      otlp.use_up("endpoint");  // The resolver supplies the endpoints.
      otlp.rename("sending_queue", "queue");
      otlp.rename("retry_on_failure", "retry");
      otlp.gather("client", {"timeout", "queue", "retry"});
      reshape_grpc_client(otlp.at("client"));
    });
  });
  settings.if_given("resolver", [](Settings resolver) {
    resolver.rename("k8s", "kubernetes");
    resolver.if_given("kubernetes",
                      [](Settings kubernetes) { kubernetes.set_default("timeout", "0s"); });
  });
}

// The Collector needs neither `protocol` nor `routing_key`, whatever the signal is.
void complete_load_balancer(Settings settings) {
  reshape_grpc_client(settings.at("protocol").at("otlp").at("client"));
  const bool has_key = !settings.node().text_of("routing_key").empty();
  if (!has_key) settings.use_up("routing_key");
  // Earlier releases ran with attributes beside another key, so that stays a warning.
  const std::string_view key = settings.node().text_of("routing_key");
  if (key != "attributes" && !has_variable(key)) settings.remove("routing_attributes");
  settings.at("collector_rules").set_default("key_by_signal", has_key ? "false" : "true");
}

void reshape_kafka_exporter(Settings settings) {
  settings.rename("auth", "authentication");
  settings.if_given("authentication", [](Settings authentication) {
    authentication.rename("plain_text", "plaintext");
  });
  settings.if_given("metadata", [](Settings metadata) {
    metadata.if_given("retry", [](Settings retry) { retry.rename("max", "max_retries"); });
  });
  settings.if_given("producer", [](Settings producer) {
    if (YamlNode* acks = producer.find("required_acks"); acks != nullptr && acks->text == "all")
      *acks = {.kind = acks->kind, .text = "-1", .line = acks->line};
  });
  // The Collector selects these partitioners with an empty map.
  settings.if_given("record_partitioner", [](Settings partitioner) {
    for (const std::string_view name : {"round_robin", "least_backup"})
      if (const YamlNode* way = partitioner.find(name);
          way && way->is_map() && way->members.empty())
        partitioner.set(name, text_node("true"));
  });
  constexpr std::array<std::pair<std::string_view, std::string_view>, 3> topics = {
      {{"logs", "otlp_logs"}, {"metrics", "otlp_metrics"}, {"traces", "otlp_spans"}}};
  const std::string common_topic(settings.node().text_of("topic"));
  const std::string common_encoding(settings.node().text_of("encoding"));
  for (const auto& [signal, topic] : topics) {
    Settings of_signal = settings.at(signal);
    of_signal.set_default("topic", common_topic.empty() ? std::string(topic) : common_topic);
    of_signal.set_default("encoding", common_encoding.empty() ? "otlp_proto" : common_encoding);
  }
  settings.use_up("topic");
  settings.use_up("encoding");
}

// If there is an `http` block, the Collector ignores the client settings outside of it.
void reshape_remote_write(Settings settings) {
  const YamlNode* const client = settings.find("http");
  if (client == nullptr || !client->is_map()) return;
  if (client->find("timeout") != nullptr) settings.remove("timeout");
  for (const std::string_view name : {"endpoint", "proxy_url", "tls", "headers", "auth"})
    settings.remove(name);
  settings.lift("http");
}

void reshape_project(Settings settings) { settings.rename("project_id", "project"); }

// Settings that these two exporters accept at the top level in the Collector, while ours have them
// in a block.
constexpr std::array<std::string_view, 13> client_settings = {"endpoint",
                                                              "proxy_url",
                                                              "timeout",
                                                              "read_buffer_size",
                                                              "write_buffer_size",
                                                              "tls",
                                                              "headers",
                                                              "max_idle_conns",
                                                              "max_idle_conns_per_host",
                                                              "max_conns_per_host",
                                                              "idle_conn_timeout",
                                                              "disable_keep_alives",
                                                              "force_attempt_http2"};

// Moves the settings with these names into `client`.
void gather_client(Settings settings, std::span<const std::string_view> names) {
  YamlNode client;
  for (const std::string_view name : names) {
    const auto given = std::ranges::find(settings.node().members, name, &YamlMember::key);
    if (given == settings.node().members.end()) continue;
    client.members.push_back(std::move(*given));
    settings.node().members.erase(given);
  }
  Settings inner = settings.at("client");
  std::ranges::move(client.members, std::back_inserter(inner.node().members));
  // Grafana Alloy's only TLS option here is to skip verification. Other settings stay in `tls`.
  if (inner.has("tls")) {
    Settings tls = inner.at("tls");
    const bool is_unchecked =
        tls.node().is_true("insecure") || tls.node().is_true("insecure_skip_verify");
    tls.use_up("insecure");
    tls.use_up("insecure_skip_verify");
    if (tls.node().members.empty()) inner.remove("tls");
    if (is_unchecked) inner.set("insecure_skip_verify", text_node("true"));
  }
}

void reshape_datadog(Settings settings) {
  gather_client(settings, std::span(client_settings).subspan(1));
  Settings api = settings.at("api");
  api.rename("key", "api_key");
  const std::string_view given = api.node().text_of("site");
  const std::string site(given.empty() ? "datadoghq.com" : given);
  Settings metrics = settings.at("metrics");
  metrics.set_default("endpoint", "https://api." + site);
  metrics.move_into("exporter",
                    {"resource_attributes_as_tags", "instrumentation_scope_metadata_as_tags"});
  settings.at("logs").set_default("endpoint", "https://http-intake.logs." + site);
  Settings traces = settings.at("traces");
  traces.set_default("endpoint", "https://trace.agent." + site);
  traces.set_default("compute_stats_by_span_kind", "true");
  traces.set_default("peer_tags_aggregation", "true");
}

void reshape_splunk(Settings settings) {
  settings.move_into("client", {"cookies"});
  gather_client(settings, client_settings);
  Settings client(*settings.find("client"));
  client.set_default("timeout", "10s");
  client.set_default("max_idle_conns", "100");
  client.set_default("max_idle_conns_per_host", "100");
  client.set_default("idle_conn_timeout", "10s");
  settings.gather("splunk",
                  {"client", "sending_queue", "retry_on_failure", "otel_attrs_to_hec_metadata"});
  Settings fields = settings.at("splunk").at("otel_to_hec_fields");
  fields.set_default("severity_text", "otel.log.severity.text");
  fields.set_default("severity_number", "otel.log.severity.number");
}

// Drops default values that have no effect in our exporter, since each would cause a warning.
void drop_idle_defaults(Settings settings) {
  Settings client = settings.at("client");
  if (client.node().text_of("max_idle_conns_per_host") == "100")
    client.use_up("max_idle_conns_per_host");
  if (client.node().text_of("idle_conn_timeout") == "10s") client.use_up("idle_conn_timeout");
}

void reshape_file(Settings settings) {
  settings.at("group_by");
  settings.if_given("rotation",
                    [](Settings rotation) { rotation.set_default("max_megabytes", "0"); });
}

// An empty endpoint means Google's default endpoint.
void reshape_google(Settings settings) {
  reshape_project(settings);
  settings.set_default("user_agent", "");
  for (const std::string_view name : {"metric", "trace", "log"})
    settings.at(name).set_default("endpoint", "");
  settings.at("metric").rename("experimental_wal_config", "experimental_wal");
}

void reshape_managed_prometheus(Settings settings) {
  reshape_project(settings);
  Settings metric = settings.at("metric");
  metric.lift("extra_metrics_config");
  metric.at("managed_prometheus");
  metric.move_into("managed_prometheus",
                   {"add_metric_suffixes", "enable_target_info", "enable_scope_info"});
  metric.set_default("prefix", "prometheus.googleapis.com");
  metric.set_default("skip_create_descriptor", "true");
  metric.set_default("sum_of_squared_deviation", "true");
  metric.set_default("instrumentation_library_labels", "false");
  metric.set_default("service_resource_labels", "false");
}

// Unlike other exporters, the Pub/Sub exporter doesn't retry by default.
void reshape_publisher(Settings settings) {
  reshape_project(settings);
  settings.at("watermark").set_default("behavior", "current");
  Settings retry = settings.at("retry_on_failure");
  retry.set_default("enabled", "false");
  for (const std::string_view name : {"initial_interval", "max_interval", "max_elapsed_time"})
    retry.set_default(name, "0s");
  for (const std::string_view name : {"randomization_factor", "multiplier"})
    retry.set_default(name, "0");
}

// Drops the zero backoff settings that Grafana Alloy's converter writes, which allow no pause.
void restore_backoff(Settings settings) {
  Settings retry = settings.at("retry_on_failure");
  for (const std::string_view name : {"initial_interval", "max_interval", "multiplier"})
    if (const auto text = retry.node().text_of(name); text == "0" || text == "0s")
      retry.use_up(name);
}

constexpr Kind exporters[] = {
    {.section = Section::exporter,
     .type = "logging",
     .component = "otelcol.exporter.debug",
     .reshape = reshape_logging,
     .is_substitute = true},
    {.section = Section::exporter,
     .type = "prometheusremotewrite",
     .component = "otelcol.exporter.prometheus",
     .reshape = reshape_remote_write,
     .is_substitute = true,
     .build = build_remote_write_exporter,
     .takes = "m"},
    {.section = Section::exporter,
     .type = "prometheus",
     .component = "otelcol.processor.deltatocumulative",
     .is_substitute = true,
     .build = build_prometheus_exporter,
     .is_our_own = true,
     .takes = "m"},
    {.section = Section::exporter,
     .type = "loki",
     .component = "otelcol.exporter.loki",
     .is_substitute = true,
     .build = build_loki_exporter,
     .is_our_own = true,
     .takes = "l"},
    {.section = Section::exporter,
     .type = "nop",
     .component = "otelcol.exporter.nop",
     .is_our_own = true},
    {.section = Section::exporter,
     .type = "zipkin",
     .component = "otelcol.exporter.zipkin",
     .reshape = reshape_zipkin,
     .is_our_own = true,
     .takes = "t"},
    {.section = Section::exporter,
     .type = "googlemanagedprometheus",
     .component = "otelcol.exporter.googlecloud",
     .reshape = reshape_managed_prometheus,
     .is_substitute = true,
     .is_our_own = true,
     .takes = "m"},
    {.section = Section::exporter,
     .type = "clickhouse",
     .component = "otelcol.exporter.clickhouse",
     .is_our_own = true},
    {.section = Section::exporter,
     .type = "jaeger",
     .component = "otelcol.exporter.jaeger",
     .reshape = reshape_jaeger_exporter,
     .is_our_own = true,
     .takes = "t"},
    {.section = Section::exporter,
     .type = "opensearch",
     .component = "otelcol.exporter.opensearch",
     .reshape = reshape_opensearch,
     .is_our_own = true,
     .takes = "lt"},
    {.section = Section::exporter,
     .type = "elasticsearch",
     .component = "otelcol.exporter.elasticsearch",
     .reshape = reshape_elasticsearch,
     .is_our_own = true,
     .reshape_further = measure_bulk_in_bytes,
     .takes = "lt"},
    {Section::exporter, "otlp", "otelcol.exporter.otlp", "", reshape_otlp_exporter},
    {Section::exporter, "otlphttp", "otelcol.exporter.otlphttp", "", reshape_otlphttp},
    {Section::exporter, "@metrics", "otelcol.exporter.prometheus"},
    {Section::exporter, "debug", "otelcol.exporter.debug", "", reshape_debug},
    {.section = Section::exporter,
     .type = "loadbalancing",
     .component = "otelcol.exporter.loadbalancing",
     .reshape = reshape_load_balancer,
     .reshape_further = complete_load_balancer},
    {Section::exporter, "kafka", "otelcol.exporter.kafka", "", reshape_kafka_exporter},
    {.section = Section::exporter,
     .type = "faro",
     .component = "otelcol.exporter.faro",
     .reshape = reshape_faro,
     .takes = "lt"},
    {Section::exporter, "file", "otelcol.exporter.file", "", reshape_file},
    {.section = Section::exporter,
     .type = "syslog",
     .component = "otelcol.exporter.syslog",
     .takes = "l"},
    {.section = Section::exporter,
     .type = "splunkhec",
     .component = "otelcol.exporter.splunkhec",
     .reshape = reshape_splunk,
     .reshape_further = drop_idle_defaults},
    {Section::exporter, "datadog", "otelcol.exporter.datadog", "", reshape_datadog},
    {Section::exporter, "googlecloud", "otelcol.exporter.googlecloud", "", reshape_google},
    {.section = Section::exporter,
     .type = "googlecloudpubsub",
     .component = "otelcol.exporter.googlecloudpubsub",
     .reshape = reshape_publisher,
     .reshape_further = restore_backoff},
};

}  // namespace

const std::span<const Kind> exporter_kinds = exporters;

}  // namespace alloy::convert::otelcol
