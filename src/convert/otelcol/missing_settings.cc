#include "convert/otelcol/missing_settings.h"

#include <algorithm>
#include <string>

#include "base/contains.h"
#include "base/text.h"

namespace alloy::convert::otelcol {
namespace {

// The lists are space-separated. Component types are written without underscores.
struct MissingSettings {
  std::string_view owners;  // Each entry is "SECTION" or "SECTION/TYPE".
  std::string_view names;
  std::string_view effect = {};
};

// Components of these kinds have clients or servers, whose settings are the same everywhere.
constexpr std::string_view with_connections = "receiver processor exporter extension";

constexpr MissingSettings missing_settings[] = {
    // These settings only tune what works differently here, or belong to an unsupported feature.
    {with_connections,
     "client_ca_file_reload compression compression_params cookies dialer disable_keep_alives "
     "force_attempt_http2 http2_ping_timeout http2_read_idle_timeout idle_conn_timeout "
     "max_connections max_conns_per_host max_idle_conns max_idle_conns_per_host middlewares "
     "read_buffer_size reload_client_ca_file timeout transport write_buffer_size"},
    {"receiver", "storage"},
    {"receiver/filelog receiver/syslog receiver/tcplog", "connection_idle_timeout id type"},
    {"processor/cumulativetodelta processor/filter receiver/hostmetrics", "regexp"},
    {"exporter/kafka receiver/kafkametrics", "rack_id use_leader_epoch"},
    {"receiver/kafkametrics", "conn_idle_timeout"},
    {"receiver/dockerstats", "stream_stats"},
    {"receiver/kubeletstats processor/resourcedetection", "kube_api_burst kube_api_qps"},
    {"exporter/clickhouse", "profiles_table_name"},
    {"exporter/elasticsearch", "bulk_response_filter_path suppress_conflict_errors"},
    {"exporter/prometheus extension/healthcheck extension/zpages",
     "compression_algorithms include_metadata keep_alives_enabled max_request_body_size"},
    {"exporter connector", "sending_queue"},
    {"receiver processor exporter connector extension",
     "add_resource_attributes connection_pool expiry_window initial_buffer_size "
     "max_gc_interval_when_hard_limited max_gc_interval_when_soft_limited metadata "
     "metadata_collection_interval metrics_exporter min_gc_interval_when_hard_limited "
     "min_gc_interval_when_soft_limited partition peer_service_aggregation polls_to_archive "
     "profile_conditions profile_statements profiles profiles_endpoint query_sample_collection "
     "recreate refresh_frequency remote_sampling reporter_period "
     "resolve_canonical_bootstrap_servers_only session_duration tail_storage "
     "telemetry top_query_collection"},

    // Dropping one of the following unsupported settings changes how the component behaves.
    {with_connections, "headers", "requests lack these headers"},
    {with_connections, "proxy_url", "requests don't go through this proxy"},
    {with_connections, "response_headers", "answers lack these headers"},
    {"receiver processor/k8sattributes processor/resourcedetection extension/k8sleaderelector",
     "context kube_config_path", "the default cluster is asked"},
    {"receiver/awss3", "notifications", "no server hears of the progress"},
    {"receiver/awss3", "encodings extension", "only the built-in formats are read"},
    {"exporter/datadog", "orchestrator_explorer", "objects of Kubernetes are sent as logs"},

    // These settings work here, and are only left out of a result that Grafana Alloy has to run.
    {"receiver/awscloudwatch", "account_identifiers include_linked_accounts pattern"},
    {"receiver/awss3",
     "file_prefix_include_telemetry_type skip_ingesting_tagged_objects tag_object_after_ingestion"},
    {"receiver/filestats receiver/vcenter", "attributes"},
    {"receiver/splunkhec", "ack extension"},
    {"receiver/cloudflare", "max_request_body_size"},
    {with_connections, "user_agent"},
    {"receiver/filelog", "include_file_record_offset max_log_size_behavior on_truncate"},
    {"receiver/kafka", "on_permanent_error"},
    {"processor/transform", "flatten_data"},
    {"exporter/kafka", "record_headers"},
    {"exporter/loadbalancing", "routing_attributes"},
    {"extension/sigv4auth", "web_identity_token_file"},

    // These settings are supported in every type that has them.
    {"",
     "access_token_passthrough attributes create_directory default_value directory_permissions "
     "enable_metrics_sampling_method external_id metrics_timestamp_offset"},
};

constexpr MissingSettings formerly_missing[] = {
    {with_connections, "include_file_record_offset response_headers user_agent"},
    {"processor exporter extension", "cors"},
    {"receiver/awscloudwatch", "account_identifiers include_linked_accounts"},
    {"receiver/awss3",
     "file_prefix_include_telemetry_type skip_ingesting_tagged_objects tag_object_after_ingestion"},
    {"receiver/filestats receiver/vcenter", "attributes"},
    {"receiver/hostmetrics", "metadata_collection_interval"},
    {"receiver/httpcheck", "compression_params cookies"},
    {"receiver/nginx exporter/splunkhec", "cookies"},
    {"receiver/splunkhec", "ack"},
    {"processor/resourcedetection", "headers proxy_url"},
};

constexpr std::string_view essential_settings =
    "auth exclude include logs metrics operators resource spans tls traces";

bool lists(std::string_view words, std::string_view word) {
  return contains(split(words, ' '), word);
}

bool owns(std::string_view owners, std::string_view component) {
  const size_t slash = component.find('/');
  std::string type(component.substr(0, component.find('/', slash + 1)));
  std::erase(type, '_');
  return lists(owners, type) || lists(owners, component.substr(0, slash));
}

}  // namespace

MissingSetting find_missing_setting(std::string_view component, std::string_view name) {
  using enum MissingSetting::Fate;
  if (lists(essential_settings, name)) return {essential};
  MissingSetting found;
  for (const auto& [owners, names, effect] : missing_settings) {
    if (!lists(names, name)) continue;
    if (owns(owners, component)) return {left_out, effect};
    found.fate = misplaced;
  }
  return found;
}

bool was_left_out(std::string_view component, std::string_view name) {
  return std::ranges::any_of(formerly_missing, [&](const MissingSettings& each) {
    return lists(each.names, name) && owns(each.owners, component);
  });
}

}  // namespace alloy::convert::otelcol
