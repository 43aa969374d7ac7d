// The arguments of prometheus.remote_write.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "components/prometheus/remote_write/replica_labels.h"
#include "components/shared/http_client_arguments.h"
#include "schema/fields.h"
#include "signals/metrics_receiver.h"
#include "signals/relabel.h"
#include "wire/remote_write.h"

namespace alloy::prometheus::remote_write {

inline constexpr std::string_view protocol_1 = wire::write_request_v1;
inline constexpr std::string_view protocol_2 = wire::write_request_v2;

struct QueueArguments {
  int64_t capacity = 10'000;
  int64_t max_shards = 50;
  int64_t min_shards = 1;
  int64_t max_samples_per_send = 2000;
  Duration batch_send_deadline = 5s;
  Duration min_backoff = 30ms;
  Duration max_backoff = 5s;
  bool retry_on_http_429 = true;
  Duration sample_age_limit = 0s;

  static constexpr auto schema() {
    using T = QueueArguments;
    return fields(
        optional<&T::capacity>(
            "capacity",
            "Only reported as a metric: the queue is on disk and isn't limited by this."),
        optional<&T::max_shards>("max_shards", "Maximum number of parallel requests."),
        optional<&T::min_shards>("min_shards",
                                 "Number of parallel requests that are always allowed."),
        optional<&T::max_samples_per_send>("max_samples_per_send",
                                           "Maximum number of samples per request."),
        optional<&T::batch_send_deadline>("batch_send_deadline",
                                          "How long an incomplete request waits for more samples."),
        optional<&T::min_backoff>("min_backoff",
                                  "Delay before the first retry; it doubles with each retry."),
        optional<&T::max_backoff>("max_backoff", "Maximum delay between retries."),
        optional<&T::retry_on_http_429>(
            "retry_on_http_429",
            "Whether to retry after the status 429. Otherwise, the entries are dropped."),
        optional<&T::sample_age_limit>(
            "sample_age_limit",
            "Maximum age of samples; older ones are dropped. 0 means no limit."));
  }
  bool operator==(const QueueArguments&) const = default;
};

struct MetadataArguments {
  bool send = true;
  Duration send_interval = 1min;
  int64_t max_samples_per_send = 2000;

  static constexpr auto schema() {
    using T = MetadataArguments;
    return fields(
        optional<&T::send>("send", "Whether to send metadata.")
            .ignored("Metadata travels with the series: see send_metadata of the endpoint."),
        optional<&T::send_interval>("send_interval", "Time between two requests with metadata.")
            .ignored("Metadata travels with the series: see send_metadata of the endpoint."),
        optional<&T::max_samples_per_send>("max_samples_per_send",
                                           "Maximum number of metadata entries per request.")
            .ignored("Metadata travels with the series: see send_metadata of the endpoint."));
  }
  bool operator==(const MetadataArguments&) const = default;
};

struct SigV4Arguments {
  std::string region;
  std::string access_key;
  Secret secret_key;
  std::string profile;
  std::string role_arn;
  std::string external_id;
  bool use_fips_sts_endpoint = false;
  std::string service_name;
  std::string session_name;
  std::string sts_region;
  std::string web_identity_token_file;

  static constexpr auto schema() {
    using T = SigV4Arguments;
    return fields(
        optional<&T::region>("region", "AWS region."),
        optional<&T::access_key>("access_key", "AWS API access key."),
        optional<&T::secret_key>("secret_key", "AWS API secret key."),
        optional<&T::profile>("profile", "Profile in AWS's configuration files."),
        optional<&T::role_arn>("role_arn", "ARN of the AWS role to assume."),
        optional<&T::external_id>("external_id", "External id for assuming the role."),
        optional<&T::use_fips_sts_endpoint>("use_fips_sts_endpoint",
                                            "Whether to use the FIPS endpoint of STS."),
        optional<&T::service_name>("service_name", "AWS service to sign for; aps by default."),
        optional<&T::session_name>("session_name", "Name of the role's session.").ours(),
        optional<&T::sts_region>("sts_region", "Region of the STS endpoint, if it isn't `region`.")
            .ours(),
        optional<&T::web_identity_token_file>(
            "web_identity_token_file",
            "File with the token that assumes the role, instead of credentials.")
            .ours());
  }
  Result<> validate() const;
  bool operator==(const SigV4Arguments&) const = default;
};

struct ManagedIdentityArguments {
  std::string client_id;

  static constexpr auto schema() {
    return fields(required<&ManagedIdentityArguments::client_id>(
        "client_id", "Client id of the managed identity."));
  }
  bool operator==(const ManagedIdentityArguments&) const = default;
};

struct WorkloadIdentityArguments {
  std::string client_id;
  std::string tenant_id;
  std::string token_file_path;

  static constexpr auto schema() {
    using T = WorkloadIdentityArguments;
    return fields(
        required<&T::client_id>("client_id", "Client id of the workload identity."),
        required<&T::tenant_id>("tenant_id", "Tenant id of the workload identity."),
        optional<&T::token_file_path>("token_file_path", "Path of a file with the token."));
  }
  bool operator==(const WorkloadIdentityArguments&) const = default;
};

struct AzureOAuthArguments {
  std::string client_id;
  Secret client_secret;
  std::string tenant_id;

  static constexpr auto schema() {
    using T = AzureOAuthArguments;
    return fields(required<&T::client_id>("client_id", "Client id of the application."),
                  required<&T::client_secret>("client_secret", "Client secret of the application."),
                  required<&T::tenant_id>("tenant_id", "Tenant id of the application."));
  }
  bool operator==(const AzureOAuthArguments&) const = default;
};

struct AzureSdkArguments {
  std::string tenant_id;

  static constexpr auto schema() {
    return fields(required<&AzureSdkArguments::tenant_id>("tenant_id", "Tenant id."));
  }
  bool operator==(const AzureSdkArguments&) const = default;
};

struct AzureAdArguments {
  std::optional<ManagedIdentityArguments> managed_identity;
  std::optional<WorkloadIdentityArguments> workload_identity;
  std::optional<AzureOAuthArguments> oauth;
  std::optional<AzureSdkArguments> sdk;
  std::string cloud = "AzurePublic";
  std::string scope;

  static constexpr auto schema() {
    using T = AzureAdArguments;
    return fields(
        block<&T::managed_identity>("managed_identity", "Authenticates as a managed identity."),
        block<&T::workload_identity>("workload_identity", "Authenticates as a workload identity."),
        block<&T::oauth>("oauth", "Authenticates as an application."),
        block<&T::sdk>("sdk", "Authenticates as the Azure SDK does."),
        optional<&T::cloud>("cloud", "Name of the Azure cloud."),
        optional<&T::scope>("scope", "Scope of the token; by default, it depends on the cloud."));
  }
  Result<> validate() const;
  bool operator==(const AzureAdArguments&) const = default;
};

struct GoogleIamArguments {
  std::string credentials_file;

  static constexpr auto schema() {
    return fields(optional<&GoogleIamArguments::credentials_file>(
        "credentials_file",
        "Path of a file with credentials; by default, those of the environment."));
  }
  bool operator==(const GoogleIamArguments&) const = default;
};

inline constexpr std::string_view tenant_header_default = "X-Scope-OrgID";

struct TenantArguments {
  std::string label;
  std::string fallback;
  bool keep_label = false;
  std::string header = std::string(tenant_header_default);

  static constexpr auto schema() {
    using T = TenantArguments;
    return fields(
        required<&T::label>("label", "Label whose value is the tenant of a series."),
        optional<&T::fallback>("default", "Tenant of series without the label; none by default."),
        optional<&T::keep_label>("keep_label", "Whether to send the label as well."),
        optional<&T::header>("header", "Header that contains the tenant."));
  }
  Result<> validate() const;
  bool operator==(const TenantArguments&) const = default;
};

// The settings of a Collector's client that Prometheus' own one lacks, with the same defaults.
struct CollectorRules {
  bool retry = true;
  double multiplier = 1.5;
  double randomization_factor = 0.5;
  Duration max_elapsed_time = 5min;
  TlsClientVersion max_version = TlsClientVersion::unspecified;
  std::vector<std::string> cipher_suites;
  bool include_insecure_cipher_suites = false;
  std::vector<std::string> curve_preferences;
  bool include_system_ca_certs_pool = false;
  std::map<std::string, std::string> header_files;

  static constexpr auto schema() {
    using T = CollectorRules;
    return fields(
        optional<&T::retry>("retry",
                            "Whether to retry failed requests, or set them aside at once."),
        optional<&T::multiplier>("multiplier", "Factor by which the delay of retries grows."),
        optional<&T::randomization_factor>(
            "randomization_factor", "Maximum random deviation of a delay; 0.5 means a half."),
        optional<&T::max_elapsed_time>(
            "max_elapsed_time",
            "How long a request may fail while the endpoint accepts others; 0 means for ever."),
        optional<&T::max_version>("max_version", "Maximum TLS version."),
        optional<&T::cipher_suites>("cipher_suites", "Cipher suites for TLS 1.2 and older."),
        optional<&T::include_insecure_cipher_suites>("include_insecure_cipher_suites",
                                                     "Whether to allow weak cipher suites."),
        optional<&T::curve_preferences>(
            "curve_preferences", "Elliptic curves: X25519, CurveP256, CurveP384 or CurveP521."),
        optional<&T::include_system_ca_certs_pool>(
            "include_system_ca_certs_pool",
            "Whether to accept the system's certificate authorities as well."),
        optional<&T::header_files>("header_files",
                                   "Paths of files with the values of headers, which are read for "
                                   "each request. While one is empty, `headers` applies."));
  }
  Result<> validate() const;
  bool operator==(const CollectorRules&) const = default;
};

struct EndpointArguments {
  std::string name;
  std::string url;
  Duration remote_timeout = 30s;
  std::map<std::string, std::string> headers;
  bool send_exemplars = true;
  bool send_native_histograms = false;
  bool send_custom_buckets = false;
  bool send_metadata = false;
  std::string protobuf_message = std::string(protocol_1);
  HttpClientArguments http = {.enable_http2 = false};
  std::optional<QueueArguments> queue;
  std::optional<MetadataArguments> metadata;
  std::vector<RelabelRule> write_relabel_configs;
  std::optional<SigV4Arguments> sigv4;
  std::optional<AzureAdArguments> azuread;
  std::optional<GoogleIamArguments> google_iam;
  bool round_robin_dns = false;
  std::string replica_label;
  std::string cluster_label = ReplicaLabels().cluster;
  std::optional<TenantArguments> tenant;
  std::optional<CollectorRules> collector_rules;

  static constexpr auto schema() {
    using T = EndpointArguments;
    return fields(
        optional<&T::name>("name", "Name of the endpoint in metrics and logs."),
        required<&T::url>("url", "URL of the endpoint."),
        optional<&T::remote_timeout>("remote_timeout", "Timeout for a request."),
        optional<&T::headers>("headers", "Additional headers for each request."),
        optional<&T::send_exemplars>("send_exemplars", "Whether to send exemplars."),
        optional<&T::send_native_histograms>("send_native_histograms",
                                             "Whether to send native histograms."),
        optional<&T::send_custom_buckets>(
            "send_custom_buckets",
            "Whether protocol 1.0 has native histograms with custom buckets, too.")
            .ours(),
        optional<&T::send_metadata>(
            "send_metadata", "Whether requests of protocol 1.0 describe the families in them.")
            .ours(),
        optional<&T::protobuf_message>(
            "protobuf_message",
            "Protocol: prometheus.WriteRequest (1.0) or io.prometheus.write.v2.Request (2.0)."),
        inlined<&T::http>(), block<&T::queue>("queue_config", "How to batch and retry samples."),
        block<&T::metadata>("metadata_config", "Settings for the metadata of protocol 1.0."),
        blocks<&T::write_relabel_configs>(
            "write_relabel_config", "Relabelling rules for series, applied before they are sent."),
        optional<&T::replica_label>("replica_label",
                                    "Label by which the backend deduplicates a pair of senders.")
            .ours(),
        optional<&T::cluster_label>("cluster_label",
                                    "Label by which the backend tells such pairs apart.")
            .ours(),
        block<&T::sigv4>("sigv4", "Signs requests for AWS."),
        block<&T::azuread>("azuread", "Authenticates with Azure Active Directory."),
        block<&T::google_iam>("google_iam", "Authenticates with Google Cloud."),
        block<&T::tenant>("tenant", "Sends each series to the tenant in one of its labels.").ours(),
        block<&T::collector_rules>("collector_rules", "Retries and connects as a Collector does.")
            .ours(),
        optional<&T::round_robin_dns>(
            "round_robin_dns", "Whether to distribute requests over all addresses of the host."));
  }
  Result<> validate();

  QueueArguments queue_or_default() const { return queue.value_or(QueueArguments{}); }
  bool operator==(const EndpointArguments&) const = default;
};

struct WalArguments {
  static constexpr Duration max_keepalive_time_default = 8h;  // Grafana Alloy's default.

  Duration truncate_frequency = 2h;
  Duration min_keepalive_time = 5min;
  std::optional<Duration> max_keepalive_time;

  static constexpr auto schema() {
    using T = WalArguments;
    return fields(optional<&T::truncate_frequency>("truncate_frequency",
                                                   "How often to check the age of unsent data."),
                  optional<&T::min_keepalive_time>(
                      "min_keepalive_time", "Minimum age at which unsent data may be dropped."),
                  optional<&T::max_keepalive_time>("max_keepalive_time",
                                                   "Age at which unsent data is dropped while its "
                                                   "endpoint is down. By default, it is kept."));
  }
  Result<> validate() const;
};

struct Arguments {
  std::map<std::string, std::string> external_labels;
  std::vector<EndpointArguments> endpoints;
  WalArguments wal;

  static constexpr auto schema() {
    return fields(optional<&Arguments::external_labels>(
                      "external_labels", "Labels to add to series that don't have them."),
                  blocks<&Arguments::endpoints>("endpoint", "An endpoint to send metrics to."),
                  block<&Arguments::wal>("wal", "How long to keep unsent data."));
  }
};

struct Exports {
  MetricsReceiverPointer receiver;

  static constexpr auto schema() {
    return fields(required<&Exports::receiver>("receiver", "Receives the metrics to send."));
  }
};

}  // namespace alloy::prometheus::remote_write
