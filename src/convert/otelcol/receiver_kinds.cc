// Converts the receivers of an OpenTelemetry Collector.
#include <charconv>
#include <cstdint>
#include <string>

#include "base/ascii.h"
#include "base/contains.h"
#include "base/text.h"
#include "convert/otelcol/environment.h"
#include "convert/otelcol/kinds.h"
#include "convert/otelcol/substitutes.h"
#include "convert/otelcol/telemetry/own_pipelines.h"

namespace alloy::convert::otelcol {
namespace {

// In the Collector, "1kb" is 1000 bytes and "1 KiB" 1024, regardless of case. Our units are binary
// and spelled differently, so the size is converted to a number of bytes.
void count_bytes(Settings settings, std::string_view name) {
  YamlNode* size = settings.find(name);
  if (size == nullptr || !size->is_scalar()) return;
  const char* const end = size->text.data() + size->text.size();
  double bytes = 0;
  const auto [unit_begin, error] =
      std::from_chars(size->text.data(), end, bytes, std::chars_format::fixed);
  const std::string unit = ascii::lower(trim(std::string_view(unit_begin, end)));
  if (error != std::errc() || unit.empty()) return;
  constexpr std::string_view prefixes = "kmgtp";
  const size_t power = prefixes.find(unit[0]);
  const std::string_view rest = std::string_view(unit).substr(1);
  if (power == std::string_view::npos || (rest != "b" && rest != "ib")) return;
  for (size_t i = 0; i <= power; ++i) bytes *= rest == "b" ? 1000 : 1024;
  if (bytes >= 0 && bytes < double(INT64_MAX)) size->text = std::to_string(int64_t(bytes));
}

void reshape_log_lines(Settings settings) {
  count_bytes(settings, "fingerprint_size");
  count_bytes(settings, "max_log_size");
}

void reshape_syslog(Settings settings) {
  settings.if_given("tcp", reshape_log_lines);
  accept_any_case(settings, "protocol", {"rfc5424", "rfc3164", "none"});
}

// The Collector keeps a datagram whole, by a pattern that never matches.
void keep_datagrams_whole(Settings settings) {
  settings.if_given("udp", [](Settings udp) {
    if (!udp.has("multiline")) udp.at("multiline").set("line_end_pattern", text_node(".^"));
  });
}

void reshape_otlp_receiver(Settings settings) {
  settings.lift("protocols");
  settings.if_given("grpc", [](Settings grpc) { reshape_grpc_server(grpc, "localhost:4317"); });
  settings.if_given("http", [](Settings http) { reshape_http_server(http, "localhost:4318"); });
}

void reshape_jaeger(Settings settings) {
  Settings protocols = settings.at("protocols");
  protocols.if_given("grpc", [](Settings grpc) { reshape_grpc_server(grpc, "localhost:14250"); });
  protocols.if_given("thrift_http",
                     [](Settings http) { reshape_http_server(http, "localhost:14268"); });
  const auto datagrams = [&](std::string_view name, std::string endpoint) {
    protocols.if_given(name, [&](Settings udp) {
      udp.set_default("endpoint", endpoint);
      udp.set_default("max_packet_size", "65000");
    });
  };
  datagrams("thrift_binary", "localhost:6832");
  datagrams("thrift_compact", "localhost:6831");
}

template <const char* endpoint>
void reshape_http(Settings settings) {
  reshape_http_server(settings, endpoint);
}
constexpr char zipkin_endpoint[] = "localhost:9411";
constexpr char influxdb_endpoint[] = "localhost:8086";
constexpr char faro_endpoint[] = "localhost:8080";

void reshape_kafka_login(Settings settings) {
  settings.rename("auth", "authentication");
  settings.if_given("authentication", [](Settings authentication) {
    authentication.rename("plain_text", "plaintext");
  });
}

void reshape_kafka_receiver(Settings settings) {
  reshape_kafka_login(settings);
  settings.if_given("metadata", [](Settings metadata) {
    metadata.if_given("retry", [](Settings retry) { retry.rename("max", "max_retries"); });
  });
  settings.if_given("message_marking", [](Settings marking) {
    marking.rename("after", "after_execution");
    marking.rename("on_error", "include_unsuccessful");
  });
  // The Collector's default differs from ours.
  if (!settings.has("group_rebalance_strategies"))
    settings.set_default("group_rebalance_strategy", "cooperative-sticky");
}

void reshape_datadog_receiver(Settings settings) {
  reshape_http_server(settings, "localhost:8126");
  settings.set_default("read_timeout", "0s");
  settings.set_default("idle_series_cleanup_interval", "0s");
}

void lift_logs(Settings settings) { settings.lift("logs"); }

void reshape_splunk_receiver(Settings settings) {
  settings.set_default("write_timeout", "20s");
  settings.set_default("read_header_timeout", "20s");
  reshape_http_server(settings, "localhost:8088");
}

// The extension switches acknowledgements on, but our receiver needs nothing from it.
void reshape_acks(Settings settings) {
  if (member_or_null(settings.node(), "ack").text_of("extension").empty())
    return settings.remove("ack");
  settings.at("ack").use_up("extension");
}

void reshape_cloudwatch(Settings settings) {
  settings.if_given("logs", [](Settings logs) {
    logs.if_given("groups", [](Settings groups) { groups.list_by_name("named", "group_name"); });
  });
}

void reshape_s3(Settings settings) {
  settings.rename("starttime", "start_time");
  settings.rename("endtime", "end_time");
}

void reshape_solace(Settings settings) {
  YamlNode* brokers = settings.find("broker");
  if (brokers != nullptr && brokers->is_list() && !brokers->items.empty()) {
    YamlNode first = brokers->items.front();
    *brokers = std::move(first);
  }
}

void enable_cookies(Settings client) {
  if (member_or_null(client.node(), "cookies").is_map())
    client.at("cookies").set_default("enabled", "true");
}

void reshape_nginx(Settings settings) {
  settings.set_default("endpoint", "http://localhost:80/status");
  enable_cookies(settings);
}

void reshape_vcenter(Settings settings) { settings.set_default("max_query_metrics", "0"); }

void reshape_fluent(Settings settings) { settings.rename("listenAddress", "endpoint"); }

// Releases that lack the setting run with any value, so a wrong one is only a warning.
void remove_unless_among(Settings settings, std::string_view name, std::string_view words) {
  const std::string_view given = settings.node().text_of(name);
  if (!contains(split(words, ' '), given) && !has_variable(given)) settings.remove(name);
}

void reshape_file_behaviors(Settings settings) {
  // This is our default, so a converted file needs no setting for it.
  if (settings.node().text_of("on_truncate") == "read_whole_file")
    settings.use_up("on_truncate");
  else
    remove_unless_among(settings, "on_truncate", "ignore read_new");
  remove_unless_among(settings, "max_log_size_behavior", "split truncate");
  // Record offsets are unknown in a transcoded file. Earlier releases accept this, so it is no
  // error.
  constexpr std::string_view verbatim[] = {"",         "utf-8",     "UTF-8",    "ascii",
                                           "us-ascii", "utf-8-raw", "utf8-raw", "nop"};
  if (!contains(verbatim, settings.node().text_of("encoding")))
    settings.remove("include_file_record_offset");
}

void reshape_file_stats(Settings settings) {
  Settings attributes = settings.at("resource_attributes");
  attributes.at("file.name").set_default("enabled", "true");
  attributes.at("file.path");
}

// Each resource has one point of a metric, so there is nothing to aggregate.
void add_file_permissions(Settings settings) {
  Settings metrics = settings.at("metrics");
  metrics.if_given("file.count", [](Settings count) { count.use_up("aggregation_strategy"); });
  metrics.if_given("file.ctime", [](Settings ctime) {
    ctime.use_up("aggregation_strategy");
    if (!ctime.has("attributes")) ctime.set("attributes", list_node({"file.permissions"}, 0));
  });
}

void reshape_httpcheck(Settings settings) {
  settings.each("targets", [](Settings target) {
    target.rename("validations", "validation");
    remove_unless_among(target, "compression",
                        "none gzip zlib deflate snappy zstd snappy-framed lz4-framed");
    if (member_or_null(target.node(), "compression_params").text_of("level").empty())
      target.remove("compression_params");
    enable_cookies(target);
  });
  settings.rename("targets", "target");
}

// The Collector's default stays when only other settings of TLS are given.
void reshape_redis(Settings settings) {
  settings.if_given("tls", [](Settings tls) { tls.set_default("insecure", "true"); });
}

// The Collector's default for insecure_skip_verify stays when other TLS settings are given.
void reshape_postgresql(Settings settings) {
  settings.if_given("tls", [](Settings tls) { tls.set_default("insecure_skip_verify", "true"); });
}

// Grafana Alloy's converter doesn't connect the Datadog receiver's logs output.
constexpr Kind datadog_without_logs = {Section::receiver, "datadog", "otelcol.receiver.datadog",
                                       "mt", reshape_datadog_receiver};

constexpr Kind receivers[] = {
    {.section = Section::receiver,
     .type = "@ownmetrics",
     .component = "otelcol.receiver.own_telemetry",
     .signals = "m",
     .is_substitute = true,
     .build = build_own_metrics,
     .is_our_own = true},
    {.section = Section::receiver,
     .type = "@ownlogs",
     .component = "otelcol.receiver.own_telemetry",
     .signals = "l",
     .is_substitute = true,
     .build = build_own_logs,
     .is_our_own = true},
    {.section = Section::receiver,
     .type = "@owntraces",
     .component = "otelcol.receiver.own_telemetry",
     .signals = "t",
     .is_substitute = true,
     .build = build_own_traces,
     .is_our_own = true},
    {.section = Section::receiver,
     .type = "prometheus",
     .component = "otelcol.receiver.prometheus",
     .signals = "m",
     .is_substitute = true,
     .build = build_prometheus_receiver},
    {.section = Section::receiver, .type = "nop", .signals = "mlt", .is_our_own = true},
    {.section = Section::receiver,
     .type = "hostmetrics",
     .component = "otelcol.receiver.hostmetrics",
     .signals = "ml",
     .is_our_own = true},
    {.section = Section::receiver,
     .type = "k8sevents",
     .component = "otelcol.receiver.k8s_events",
     .signals = "l",
     .is_our_own = true},
    {.section = Section::receiver,
     .type = "k8sobjects",
     .component = "otelcol.receiver.k8sobjects",
     .signals = "l",
     .is_our_own = true},
    {.section = Section::receiver,
     .type = "kubeletstats",
     .component = "otelcol.receiver.kubeletstats",
     .signals = "m",
     .is_our_own = true},
    {.section = Section::receiver,
     .type = "k8scluster",
     .component = "otelcol.receiver.k8s_cluster",
     .signals = "ml",
     .is_our_own = true},
    {.section = Section::receiver,
     .type = "httpcheck",
     .component = "otelcol.receiver.httpcheck",
     .signals = "m",
     .reshape = reshape_httpcheck,
     .is_our_own = true},
    {.section = Section::receiver,
     .type = "redis",
     .component = "otelcol.receiver.redis",
     .signals = "m",
     .reshape = reshape_redis,
     .is_our_own = true},
    {.section = Section::receiver,
     .type = "postgresql",
     .component = "otelcol.receiver.postgresql",
     .signals = "m",
     .reshape = reshape_postgresql,
     .is_our_own = true},
    {.section = Section::receiver,
     .type = "dockerstats",
     .component = "otelcol.receiver.docker_stats",
     .signals = "m",
     .is_our_own = true},
    {.section = Section::receiver,
     .type = "kafkametrics",
     .component = "otelcol.receiver.kafkametrics",
     .signals = "m",
     .reshape = reshape_kafka_login,
     .is_our_own = true},
    {Section::receiver, "otlp", "otelcol.receiver.otlp", "mlt", reshape_otlp_receiver},
    {Section::receiver, "jaeger", "otelcol.receiver.jaeger", "t", reshape_jaeger},
    {Section::receiver, "zipkin", "otelcol.receiver.zipkin", "t", reshape_http<zipkin_endpoint>},
    {Section::receiver, "kafka", "otelcol.receiver.kafka", "mlt", reshape_kafka_receiver},
    {Section::receiver, "influxdb", "otelcol.receiver.influxdb", "m",
     reshape_http<influxdb_endpoint>},
    {Section::receiver, "faro", "otelcol.receiver.faro", "lt", reshape_http<faro_endpoint>},
    {.section = Section::receiver,
     .type = "datadog",
     .component = "otelcol.receiver.datadog",
     .signals = "mlt",
     .reshape = reshape_datadog_receiver,
     .reshape_further = lift_logs,
     .portable = &datadog_without_logs},
    {.section = Section::receiver,
     .type = "splunkhec",
     .component = "otelcol.receiver.splunkhec",
     .signals = "ml",
     .reshape = reshape_splunk_receiver,
     .reshape_further = reshape_acks},
    {.section = Section::receiver,
     .type = "filelog",
     .component = "otelcol.receiver.filelog",
     .signals = "l",
     .reshape = reshape_log_lines,
     .reshape_further = reshape_file_behaviors},
    {.section = Section::receiver,
     .type = "syslog",
     .component = "otelcol.receiver.syslog",
     .signals = "l",
     .reshape = reshape_syslog,
     .reshape_further = keep_datagrams_whole},
    {Section::receiver, "tcplog", "otelcol.receiver.tcplog", "l", reshape_log_lines},
    {Section::receiver, "fluentforward", "otelcol.receiver.fluentforward", "l", reshape_fluent},
    {.section = Section::receiver,
     .type = "filestats",
     .component = "otelcol.receiver.file_stats",
     .signals = "m",
     .reshape = reshape_file_stats,
     .reshape_further = add_file_permissions},
    {Section::receiver, "awscloudwatch", "otelcol.receiver.awscloudwatch", "l", reshape_cloudwatch},
    {Section::receiver, "awsecscontainermetrics", "otelcol.receiver.awsecscontainermetrics", "m"},
    {Section::receiver, "awss3", "otelcol.receiver.awss3", "mlt", reshape_s3},
    {Section::receiver, "googlecloudpubsub", "otelcol.receiver.googlecloudpubsub", "mlt"},
    {Section::receiver, "cloudflare", "otelcol.receiver.cloudflare", "l", lift_logs},
    {Section::receiver, "nginx", "otelcol.receiver.nginx", "m", reshape_nginx},
    {Section::receiver, "solace", "otelcol.receiver.solace", "t", reshape_solace},
    {Section::receiver, "vcenter", "otelcol.receiver.vcenter", "mt", reshape_vcenter},
};

}  // namespace

const std::span<const Kind> receiver_kinds = receivers;

}  // namespace alloy::convert::otelcol
