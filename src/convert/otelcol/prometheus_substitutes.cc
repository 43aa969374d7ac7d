// Converts the Collector's `prometheus` receiver and its two exporters for Prometheus.
#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/text.h"
#include "convert/otelcol/environment.h"
#include "convert/otelcol/pipelines.h"
#include "convert/otelcol/substitutes.h"
#include "convert/prometheus/scrape.h"
#include "syntax/literal.h"
#include "text/digest.h"

namespace alloy::convert::otelcol {
namespace {

constexpr Outline receiver_outlines[] = {
    {"", "prometheusreceiver.Config",
     "config target_allocator report_extra_scrape_metrics trim_metric_suffixes scrape_on_shutdown",
     "use_start_time_metric start_time_metric_regex api_server "
     "discovery_reload_on_startup initial_scrape_offset"},
    {"config", "config.plain", "global scrape_configs scrape_config_files", "runtime otlp"},
    {"config/global", "config.plain", "*", "evaluation_interval"},
};

constexpr Outline writer_outlines[] = {
    {"", "prometheusremotewriteexporter.Config",
     "wal endpoint headers timeout tls proxy_url auth external_labels namespace "
     "add_metric_suffixes "
     "resource_to_telemetry_conversion target_info disable_scope_info retry_on_failure "
     "protobuf_message translation_strategy send_metadata convert_explicit_histograms_to_nhcb "
     "keep_classic_histograms include_metadata_keys @keep_underscores",
     "remote_write_queue max_batch_size_bytes max_batch_request_parallelism compression_params "
     "export_created_metric compression read_buffer_size write_buffer_size max_idle_conns "
     "max_idle_conns_per_host max_conns_per_host idle_conn_timeout disable_keep_alives "
     "http2_read_idle_timeout http2_ping_timeout force_attempt_http2"},
    {"resource_to_telemetry_conversion", "resourcetotelemetry.Settings",
     "enabled exclude_service_attributes", "clear_after_copy"},
    {"target_info", "prometheusremotewriteexporter.TargetInfo", "enabled"},
    {"wal", "prometheusremotewriteexporter.WALConfig", "*",
     "directory buffer_size truncate_frequency lag_record_frequency segment_cache_size"},
    {retry_outline.path, retry_outline.type,
     "enabled initial_interval max_interval max_elapsed_time multiplier randomization_factor"},
};

// These settings need the block `collector_rules`, which Grafana Alloy lacks.
constexpr Outline portable_outlines[] = {
    {"", "Config", "*",
     "trim_metric_suffixes scrape_on_shutdown keep_classic_histograms include_metadata_keys"},
    {retry_outline.path, retry_outline.type, "*", retry_outline.left_out},
    {"config/global", "config.plain", "*", "external_labels"},
    {"resource_to_telemetry_conversion", "resourcetotelemetry.Settings", "*",
     "exclude_service_attributes"},
};

constexpr Outline endpoint_outlines[] = {
    {"resource_to_telemetry_conversion", "resourcetotelemetry.Settings",
     "enabled exclude_service_attributes"},
};

constexpr std::string_view to_native = "convert_explicit_histograms_to_nhcb";

// Returns the endpoint's `tenant`, and sets `header` to the sender's header that names the tenant.
// Both stay null if the tenant doesn't depend on the sender.
YamlNode tenant_settings(const Substitution& s, const YamlNode& rule, const YamlNode& endpoint,
                         YamlNode& header) {
  header = member_or_null(rule, "from_context");
  const YamlNode& keys = s.use(s.settings, "include_metadata_keys");
  const bool is_constant = std::ranges::any_of(member_or_null(endpoint, "headers").members,
                                               is_tenant_header, &YamlMember::key);
  for (const YamlNode& key : s.reader.items(&keys, "string")) {
    if (!is_tenant_header(key.text))
      s.reader.mistake(key.line,
                       fmt::format("{} can only pass on the header {}", s.what, tenant_header));
    if (header.is_null() && !is_constant) header = key;
  }
  YamlNode tenant;
  if (header.is_null()) return tenant;
  Settings(tenant).set("label", text_node("__tenant__"));
  copy_setting(rule, "default_value", Settings(tenant), "default");
  return tenant;
}

YamlNode remote_write_settings(const Substitution& s, YamlNode& header_of_tenant) {
  YamlNode tenant_rule;
  YamlNode node = writer_endpoint(s, s.wiring == Wiring::as_collector ? &tenant_rule : nullptr);
  Settings endpoint(node);
  copy_setting(s.settings, "protobuf_message", endpoint, "protobuf_message");
  const YamlNode& retry = member_or_null(s.settings, "retry_on_failure");
  copy_setting(retry, "initial_interval", endpoint.at("queue_config"), "min_backoff");
  copy_setting(retry, "max_interval", endpoint.at("queue_config"), "max_backoff");
  endpoint.set("send_native_histograms", text_node("true"));
  YamlNode whole;
  if (s.wiring == Wiring::by_name) {
    copy_setting(s.settings, "external_labels", Settings(whole), "external_labels");
  } else {
    // The Collector doesn't wait for a request to fill.
    endpoint.at("queue_config").set("batch_send_deadline", text_node("100ms"));
    copy_setting(s.settings, "send_metadata", endpoint, "send_metadata");
    copy_setting(s.settings, to_native, endpoint, "send_custom_buckets");
    if (YamlNode tenant = tenant_settings(s, tenant_rule, node, header_of_tenant); tenant.is_map())
      endpoint.set("tenant", std::move(tenant));
  }
  Settings(whole).set("endpoint", {.kind = YamlNode::Kind::list, .items = {std::move(node)}});
  return whole;
}

void apply_translation_strategy(const Substitution& s, Settings exporter) {
  const YamlNode& strategy = s.use(s.settings, "translation_strategy");
  if (strategy.text == "UnderscoreEscapingWithoutSuffixes") {
    exporter.set("add_metric_suffixes", text_node("false"));
  } else if (strategy.text == "UnderscoreEscapingWithSuffixes") {
    exporter.set("add_metric_suffixes", text_node("true"));
  } else if (s.wiring == Wiring::as_collector &&
             (strategy.text == "NoUTF8EscapingWithSuffixes" || strategy.text == "NoTranslation")) {
    exporter.set("add_metric_suffixes",
                 text_node(strategy.text == "NoTranslation" ? "false" : "true"));
    exporter.at("collector_rules").set("keep_characters", text_node("true"));
  } else if (!strategy.text.empty()) {
    s.refuse("translation_strategy config", strategy.line);
  }
}

YamlNode exporter_settings(const Substitution& s, const YamlNode& header_of_tenant) {
  YamlNode node;
  Settings exporter(node);
  copy_setting(s.settings, "add_metric_suffixes", exporter, "add_metric_suffixes");
  copy_setting(member_or_null(s.settings, "resource_to_telemetry_conversion"), "enabled", exporter,
               "resource_to_telemetry_conversion");
  copy_setting(member_or_null(s.settings, "target_info"), "enabled", exporter,
               "include_target_info");
  const bool is_v2 = s.settings.text_of("protobuf_message") == "io.prometheus.write.v2.Request";
  if (is_v2 || s.wiring == Wiring::as_collector) {
    if (is_v2 || s.settings.is_true("send_metadata"))
      exporter.set("honor_metadata", text_node("true"));
    copy_setting(s.settings, to_native, exporter, "convert_classic_histograms_to_nhcb");
  } else {
    // Grafana Alloy's writer would drop histograms with custom buckets, so they stay classic ones.
    for (const std::string_view name : {to_native, std::string_view("send_metadata")})
      if (s.settings.is_true(name))
        s.diagnostics.add_ignored(fmt::format("{} with protocol 1.0", name),
                                  s.settings.find(name)->line);
  }
  if (s.wiring == Wiring::as_collector) {
    Settings rules = exporter.at("collector_rules");
    if (!header_of_tenant.is_null()) rules.set("tenant_from_context", header_of_tenant);
    for (const char* name :
         {"namespace", "external_labels", "disable_scope_info", "keep_classic_histograms"})
      copy_setting(s.settings, name, rules, name);
    copy_setting(s.settings, "@keep_underscores", rules, "keep_underscores");
    copy_setting(member_or_null(s.settings, "resource_to_telemetry_conversion"),
                 "exclude_service_attributes", rules, "exclude_service_attributes");
  }
  apply_translation_strategy(s, exporter);
  return node;
}

// Adds the settings that both our and Grafana Alloy's converter for Prometheus files leave out.
// Returns the job without these settings and without its targets, which may be very many.
YamlNode complete_scrape(const Substitution& s, const YamlNode& whole_job, const YamlNode& global,
                         Component& scrape) {
  YamlNode job{.kind = whole_job.kind, .line = whole_job.line};
  for (const YamlMember& member : whole_job.members)
    if (member.key != "static_configs") job.members.push_back(member);
  YamlNode node{.line = job.line};
  Settings settings(node);
  for (const char* name :
       {"metric_name_validation_scheme", "metric_name_escaping_scheme", "scrape_native_histograms",
        "extra_scrape_metrics", "track_timestamps_staleness", "native_histogram_bucket_limit"}) {
    copy_setting(job.find(name) != nullptr ? job : global, name, settings, name);
    Settings(job).remove(name);
  }
  settings.rename("extra_scrape_metrics", "extra_metrics");
  settings.set_default("metric_name_validation_scheme", "utf8");
  read_into(s, node, scrape);
  const YamlNode& token_tls = member_or_null(member_or_null(job, "oauth2"), "tls_config");
  if (const YamlNode* version = token_tls.find("max_version"))
    s.diagnostics.add_ignored(s.what + ": oauth2.tls_config.max_version", version->line);
  Settings(job).remove("keep_dropped_targets");  // Only limits a list in Prometheus' UI.
  return job;
}

void add_receiver_rules(const Substitution& s, const YamlNode& global) {
  if (s.wiring == Wiring::by_name) return s.check(portable_outlines);
  YamlNode node{.line = s.settings.line};
  const Settings rules = Settings(node).at("collector_rules");
  copy_setting(global, "external_labels", rules, "external_labels");
  copy_setting(s.settings, "trim_metric_suffixes", rules, "trim_metric_suffixes");
  s.read(node);
}

// Adds and returns a unique block label, made from the job's name before variables are expanded.
std::string add_job_label(const Substitution& s, std::string_view name,
                          std::set<std::string>& labels) {
  std::string written =
      s.references == nullptr ? std::string(name) : s.references->apply_to_setting(name);
  // One reference may expand to all jobs, so a hash keeps each label stable when jobs change.
  if (written != name) written += sha256_hex(name).substr(0, 4);
  std::string label =
      syntax::sanitize_identifier(fmt::format("{}_{}", s.component.arguments.label, written));
  // The jobs "a-b" and "a.b" would have the same label.
  while (!labels.insert(label).second) label += '_';
  return label;
}

}  // namespace

void build_prometheus_receiver(const Substitution& s) {
  s.check(receiver_outlines);
  const YamlNode& config = member_or_null(s.settings, "config");
  // The converter for Prometheus' own files refuses the keys that it doesn't know.
  const YamlNode& global = s.use(config, "global");
  s.reader.check_names(global, "config.plain", prometheus::global_fields());
  if (const YamlNode* given = s.settings.find("target_allocator"))
    s.refuse("target_allocator config", given->line);
  if (const YamlNode* given = config.find("scrape_config_files"))
    s.refuse("scrape_config_files config", given->line);
  add_receiver_rules(s, global);
  prometheus::Blocks blocks;
  std::set<std::string_view> jobs;
  std::set<std::string> labels;
  for (const Component& other : s.others)
    if (other.name == "prometheus.scrape") labels.insert(other.arguments.label);
  for (const YamlNode& job :
       s.reader.items(&s.use(config, "scrape_configs"), "*config.ScrapeConfig")) {
    const std::string_view name = job.text_of("job_name");
    if (!jobs.insert(name).second)
      s.reader.mistake(job.line, fmt::format("{}: the job {} is there twice", s.what, quote(name)));
    const std::string label = add_job_label(s, name, labels);
    prometheus::check_scrape_outline(job, Purpose::text, s.reader, s.diagnostics);
    // Grafana Alloy has no output to match here, so every kind of discovery is converted.
    prometheus::convert_scrape({.config = job,
                                .global = global,
                                .label = label,
                                .receiver = s.component.id() + ".receiver",
                                .catalogue = s.catalogue,
                                .purpose = Purpose::run,
                                .has_rules_inside = s.wiring == Wiring::as_collector},
                               s.reader, blocks);
    if (blocks.scrapes.empty()) continue;
    auto& [scrape, summary] = blocks.scrapes.back();
    prometheus::check_scrape(complete_scrape(s, job, global, scrape), Purpose::run, s.diagnostics);
  }
  const bool has_extra = s.use(s.settings, "report_extra_scrape_metrics").boolean() == true;
  const YamlNode& last = member_or_null(s.settings, "scrape_on_shutdown");
  if (last.boolean()) note_use(last, s.used);
  for (auto& [scrape, summary] : blocks.scrapes) {
    if (s.wiring == Wiring::as_collector) {
      Draft& rules = scrape.arguments.block("collector_rules");
      if (last.boolean() == true) rules.set("scrape_on_shutdown", Value::boolean(true));
    }
    // Without metadata, counters and histograms would become gauges.
    scrape.arguments.set("honor_metadata", Value::boolean(true));
    if (has_extra) scrape.arguments.set("extra_metrics", Value::boolean(true));
  }
  if (s.wiring == Wiring::by_name)
    s.diagnostics.add(Severity::warning,
                      s.what +
                          ": honor_metadata, which keeps the types of metrics, needs "
                          "--stability.level=experimental",
                      s.settings.line);
  for (Component& made : std::move(blocks).in_order()) s.others.push_back(std::move(made));
}

void build_prometheus_exporter(const Substitution& s) {
  YamlNode node = s.settings;
  Settings settings(node);
  constexpr std::string_view conversion = "resource_to_telemetry_conversion";
  s.check(endpoint_outlines);
  settings.remove(conversion);
  copy_setting(member_or_null(s.settings, conversion), "enabled", settings, conversion);
  copy_setting(member_or_null(s.settings, conversion), "exclude_service_attributes", settings,
               "exclude_service_attributes");
  Component endpoint{"otelcol.exporter.prometheus_endpoint", {}};
  endpoint.arguments.label = s.component.arguments.label;
  read_into(s, node, endpoint);
  // A sum is forgotten when its series is no longer served.
  s.component.arguments.set("max_stale", endpoint.arguments.value("metric_expiration"));
  s.component.arguments.block("output").set("metrics",
                                            Expression{fmt::format("[{}.input]", endpoint.id())});
  s.others.push_back(std::move(endpoint));
}

void build_remote_write_exporter(const Substitution& s) {
  s.check(writer_outlines);
  if (s.wiring == Wiring::by_name) s.check(portable_outlines);
  Component writer{"prometheus.remote_write", {}};
  writer.arguments.label = s.component.arguments.label;
  YamlNode header_of_tenant;
  read_into(s, remote_write_settings(s, header_of_tenant), writer);
  std::string receiver = writer.id();
  s.others.push_back(std::move(writer));
  if (const std::string_view prefix = s.settings.text_of("namespace");
      !prefix.empty() && s.wiring == Wiring::by_name) {
    Component relabel{"prometheus.relabel", {}};
    relabel.arguments.label = s.component.arguments.label;
    relabel.arguments.set("forward_to", Expression{fmt::format("[{}.receiver]", receiver)});
    Draft& rule = relabel.arguments.add("rule");
    rule.set("source_labels", Value::array({Value::string("__name__")}));
    rule.set("target_label", Value::string("__name__"));
    // The Collector puts an underscore for each character that a metric's name can't have.
    const std::string plain =
        has_variable(prefix) ? std::string(prefix) : syntax::sanitize_identifier(prefix);
    rule.set("replacement", Value::string(plain + "_$1"));
    receiver = relabel.id();
    s.others.push_back(std::move(relabel));
  }
  read_into(s, exporter_settings(s, header_of_tenant), s.component);
  s.component.arguments.set("forward_to", Expression{fmt::format("[{}.receiver]", receiver)});
}

}  // namespace alloy::convert::otelcol
