// Lists the keys of a Grafana Agent configuration that none of our schemas describes.
#include "convert/agent/context.h"
#include "convert/outline.h"

namespace alloy::convert::agent {
namespace {

constexpr std::string_view server_tls_keys =
    "cert_file key_file client_auth_type client_ca_file cipher_suites curve_preferences "
    "min_version max_version prefer_server_cipher_suites windows_certificate_filter";

constexpr Outline agent_outlines[] = {
    {"server", "server.config", "log_level log_format http_tls_config grpc_tls_config"},
    {"server/http_tls_config", "server.TLSConfig", server_tls_keys},
    {"server/grpc_tls_config", "server.TLSConfig", server_tls_keys},
    {"metrics", "metrics.plain",
     "global wal_directory wal_cleanup_age wal_cleanup_period scraping_service "
     "scraping_service_client configs instance_restart_backoff instance_mode "
     "http_disable_keepalives http_idle_conn_timeout"},
    {"metrics/global", "instance.plain",
     "remote_write scrape_interval scrape_timeout scrape_protocols external_labels "
     "scrape_failure_log_file body_size_limit sample_limit target_limit label_limit "
     "label_name_length_limit label_value_length_limit convert_classic_histograms_to_nhcb "
     "always_scrape_classic_histograms",
     "evaluation_interval rule_query_offset query_log_file keep_dropped_targets "
     "metric_name_validation_scheme metric_name_escaping_scheme scrape_native_histograms "
     "extra_scrape_metrics"},
    {"metrics/global/external_labels", "labels.Labels", "*"},
    {"metrics/configs/*", "instance.plain", "name scrape_configs remote_write",
     "host_filter host_filter_relabel_configs wal_truncate_frequency min_wal_time max_wal_time "
     "remote_flush_deadline write_stale_on_shutdown"},
    {"logs", "logs.config", "positions_directory global configs"},
    {"logs/global", "logs.plain", "file_watch_config clients"},
    {"logs/configs/*", "logs.instanceConfig",
     "name clients positions scrape_configs target_config limits_config"},
    {"integrations", "integrations.Config", "*"},
    {"traces", "traces.plain", "configs"},
};

constexpr std::string_view basic_auth_keys = "username password password_file";

constexpr Outline traces_outlines[] = {
    {"", "traces.InstanceConfig",
     "name remote_write receivers batch attributes scrape_configs prom_sd_operation_type "
     "prom_sd_pod_associations spanmetrics automatic_logging tail_sampling load_balancing "
     "service_graphs jaeger_remote_sampling"},
    {"remote_write/*", "traces.plain",
     "endpoint compression protocol insecure format insecure_skip_verify tls_config basic_auth "
     "oauth2 headers sending_queue retry_on_failure"},
    {"remote_write/*/tls_config", "config.plain", "ca_file cert_file key_file insecure_skip_verify",
     "ca cert key ca_ref cert_ref key_ref server_name min_version max_version"},
    {"remote_write/*/basic_auth", "config.plain", basic_auth_keys,
     "username_file username_ref password_ref"},
    {"spanmetrics", "traces.SpanMetricsConfig",
     "latency_histogram_buckets dimensions namespace const_labels metrics_instance "
     "handler_endpoint dimensions_cache_size aggregation_temporality metrics_flush_interval"},
    {"automatic_logging", "automaticloggingprocessor.AutomaticLoggingConfig",
     "backend logs_instance_name spans roots processes span_attributes process_attributes "
     "overrides timeout labels loki_name"},
    {"automatic_logging/overrides", "automaticloggingprocessor.OverrideConfig",
     "logs_instance_tag service_key span_name_key status_key duration_key trace_id_key loki_tag"},
    {"load_balancing", "traces.loadBalancingConfig", "exporter resolver receiver_port routing_key"},
    {"load_balancing/exporter", "traces.exporterConfig",
     "compression insecure insecure_skip_verify basic_auth format"},
    {"load_balancing/exporter/basic_auth", "config.plain", basic_auth_keys,
     "username_file username_ref password_ref"},
    {"service_graphs", "traces.serviceGraphsConfig", "enabled wait max_items"},
};

constexpr Outline older_integrations_outlines[] = {
    {"integrations", "integrations.ManagerConfig", "*",
     "labels integration_restart_backoff replace_instance_label use_hostname_label "
     "wal_truncate_frequency metrics eventhandler app_agent_receiver_configs"},
};

constexpr Outline newer_integrations_outlines[] = {
    {"integrations", "integrations.SubsystemOptions", "*",
     "labels scrape_integrations prometheus_remote_write http_tls_config "
     "integration_restart_backoff replace_instance_label use_hostname_label "
     "wal_truncate_frequency"},
    {"integrations/metrics", "integrations.MetricsSubsystemOptions", "autoscrape"},
    {"integrations/metrics/autoscrape", "autoscrape.global",
     "enable metrics_instance scrape_interval scrape_timeout"},
    {"integrations/eventhandler", "eventhandler.plain",
     "send_timeout kubeconfig_path logs_instance informer_resync flush_interval namespace "
     "extra_labels log_format instance",
     "cache_path"},
};

}  // namespace

void check_keys(const Context& context, bool are_integrations_newer) {
  context.check(context.root, agent_outlines);
  if (are_integrations_newer) {
    context.check(context.root, newer_integrations_outlines);
  } else {
    context.check(context.root, older_integrations_outlines);
  }
  for (const YamlNode& config : context.part(context.part(context.root, "traces"), "configs").items)
    context.check(config, traces_outlines);
}

}  // namespace alloy::convert::agent
