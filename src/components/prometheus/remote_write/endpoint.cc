#include "components/prometheus/remote_write/endpoint.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/file.h"
#include "base/formats/url_credentials.h"
#include "base/text.h"
#include "components/prometheus/remote_write/address_rotation.h"
#include "components/prometheus/remote_write/aws_authorizer.h"
#include "components/prometheus/remote_write/azure_token.h"
#include "components/shared/cloud_tokens/google.h"
#include "components/shared/outgoing/storage/owners.h"
#include "net/url.h"

namespace alloy::prometheus::remote_write {
namespace {

Result<> check_stability(const EndpointArguments& a, Stability stability_min) {
  if (a.tenant && stability_min != Stability::experimental) {
    return fail(
        fmt::format("using the block tenant with endpoint {} requires setting the "
                    "stability.level flag to experimental",
                    a.name));
  }
  if (a.protobuf_message != protocol_2 || stability_min == Stability::experimental) return {};
  return fail(
      fmt::format("using remote write v2 (protobuf_message={}) with endpoint {} requires "
                  "setting the stability.level flag to experimental",
                  protocol_2, a.name));
}

Task<Result<>> add_token(std::shared_ptr<cloud_tokens::TokenSource> tokens, net::Request* request,
                         StopToken stop) {
  CO_TRY(net::OAuth2Token token, co_await cloud_tokens::TokenSource::get(tokens, std::move(stop)));
  request->headers.set("Authorization", std::move(token.authorization));
  co_return Result<>();
}

Task<Result<>> add_header_of_file(std::string header, std::string path, net::Request* request,
                                  StopToken) {
  constexpr size_t value_bytes_max = 64 << 10;
  CO_TRY(const std::string text, read_file(path, value_bytes_max));
  if (!trim(text).empty()) request->headers.set(header, std::string(trim(text)));
  co_return Result<>();
}

using Preparations = std::vector<outgoing::RequestPreparation>;

Result<Preparations> make_preparations(const EndpointArguments& a, Executor& executor, Clock& clock,
                                       const std::string& user_agent) {
  Preparations preparations;
  if (a.round_robin_dns) {
    preparations.emplace_back(std::bind_front(
        &AddressRotation::prepare, std::make_shared<AddressRotation>(executor.blocking(), clock)));
  }
  if (a.collector_rules) {
    for (const auto& [header, path] : a.collector_rules->header_files)
      preparations.emplace_back(std::bind_front(add_header_of_file, header, path));
  }
  if (a.sigv4) {
    TRY(auto authorizer, make_aws_authorizer(*a.sigv4, executor, clock));
    preparations.push_back(std::move(authorizer));
  }
  if (!a.azuread && !a.google_iam) return preparations;
  // Requests for tokens use a separate client, because the certificates, headers and proxy of the
  // endpoint aren't meant for the issuer.
  TRY(auto cloud_context,
      clouds::make_context(executor, clock,
                           {.proxy = {.from_environment = true}, .user_agent = user_agent}));
  std::shared_ptr<cloud_tokens::TokenSource> tokens;
  if (a.azuread) {
    TRY(tokens, make_azure_tokens(*a.azuread, std::move(cloud_context)));
  } else {
    tokens = cloud_tokens::google_tokens(std::move(cloud_context), a.google_iam->credentials_file,
                                         "https://www.googleapis.com/auth/monitoring.write");
  }
  preparations.emplace_back(std::bind_front(add_token, std::move(tokens)));
  return preparations;
}

outgoing::EndpointIdentity identity_of(const EndpointArguments& a) {
  auto identity = outgoing::EndpointIdentity::of(a.name, a.url, a.headers, a.http);
  outgoing::DestinationIdentity& destination = identity.destination;
  if (a.tenant) destination.add_header(tenant_header_default, a.tenant->fallback);
  if (a.sigv4) {
    destination.add_account(a.sigv4->role_arn);
    destination.add_secret(a.sigv4->access_key + a.sigv4->profile);
  }
  if (const auto& azure = a.azuread) {
    if (azure->managed_identity) destination.add_account(azure->managed_identity->client_id);
    if (azure->workload_identity) destination.add_account(azure->workload_identity->client_id);
    if (azure->oauth) destination.add_account(azure->oauth->client_id);
    if (azure->workload_identity) add_owner(destination, {azure->workload_identity->tenant_id});
    if (azure->oauth) add_owner(destination, {azure->oauth->tenant_id});
    if (azure->sdk) add_owner(destination, {azure->sdk->tenant_id});
  }
  if (a.google_iam) destination.add_secret(a.google_iam->credentials_file);
  if (a.collector_rules) {
    for (const auto& [header, path] : a.collector_rules->header_files) destination.add_secret(path);
  }
  if (a.sigv4 || a.azuread || a.google_iam ||
      (a.collector_rules && !a.collector_rules->header_files.empty()))
    identity.has_outside_credentials = true;
  return identity;
}

net::HttpClientOptions client_options_of(const EndpointArguments& a, const Identity& identity) {
  net::HttpClientOptions options = a.http.options(identity.user_agent);
  if (const auto& rules = a.collector_rules) {
    options.tls.max_version = static_cast<net::TlsVersion>(rules->max_version);
    options.tls.cipher_suites = rules->cipher_suites;
    options.tls.curve_preferences = rules->curve_preferences;
    options.tls.includes_system_ca_certificates = rules->include_system_ca_certs_pool;
  }
  return options;
}

void set_retries(const EndpointArguments& a, outgoing::RetryPolicy& policy) {
  policy.backoff_min = std::max<Duration>(a.queue_or_default().min_backoff, 1ms);
  policy.backoff_max = std::max(a.queue_or_default().max_backoff, policy.backoff_min);
  if (const auto& rules = a.collector_rules) {
    policy.backoff_growth = rules->multiplier;
    policy.backoff_jitter = rules->randomization_factor;
    policy.attempts_max = rules->retry ? 0 : 1;
    policy.trial_max = std::max<Duration>(rules->max_elapsed_time, 0s);
    policy.expects_poison = true;
  }
}

net::Headers headers_of(const EndpointArguments& a, const Identity& identity) {
  const Protocol protocol = a.protobuf_message == protocol_2 ? Protocol::v2 : Protocol::v1;
  net::Headers headers = {{"Content-Encoding", "snappy"}, {"User-Agent", identity.user_agent}};
  set_protocol(headers, protocol);
  if (!identity.uid.empty()) {
    headers.set("X-Agent-Id", identity.uid);
    headers.set("X-Alloy-Id", identity.uid);
  }
  for (const auto& [name, value] : a.headers) headers.set(name, value);
  return headers;
}

}  // namespace

void set_protocol(net::Headers& headers, Protocol protocol) {
  const bool is_v2 = protocol == Protocol::v2;
  headers.set("Content-Type", is_v2 ? fmt::format("application/x-protobuf;proto={}", protocol_2)
                                    : "application/x-protobuf");
  headers.set("X-Prometheus-Remote-Write-Version", is_v2 ? "2.0.0" : "0.1.0");
}

Result<EndpointPlan> plan_endpoint(const EndpointArguments& a,
                                   const std::map<std::string, std::string>& external_labels,
                                   const Identity& identity, Stability stability_min,
                                   Executor& executor, Clock& clock) {
  TRY(check_stability(a, stability_min));
  auto url = net::parse_url(a.url);
  if (!url)
    return fail(
        fmt::format("cannot parse remote_write url {:?}: {}", a.url, url.error().message()));
  EndpointPlan plan;
  plan.queue = a.queue_or_default();
  plan.identity = identity_of(a);
  plan.remote_name =
      a.name.empty() ? fmt::format("{:016x}", queue::checksum(a.url)).substr(0, 6) : a.name;
  plan.settings.protocol = a.protobuf_message == protocol_2 ? Protocol::v2 : Protocol::v1;
  plan.settings.external_labels = external_labels;
  if (!a.write_relabel_configs.empty()) {
    plan.settings.relabel_rules = std::make_shared<const RelabelRules>(a.write_relabel_configs);
  }
  plan.settings.send_exemplars = a.send_exemplars;
  plan.settings.send_native_histograms = a.send_native_histograms;
  if (plan.settings.protocol == Protocol::v1) {
    plan.settings.send_custom_buckets = a.send_custom_buckets;
    plan.settings.send_metadata = a.send_metadata;
  }
  plan.settings.samples_max =
      static_cast<size_t>(std::clamp<int64_t>(plan.queue.max_samples_per_send, 1, 1'000'000));
  plan.settings.batch_deadline = plan.queue.batch_send_deadline;
  plan.settings.replicas = {.replica = a.replica_label, .cluster = a.cluster_label};
  plan.settings.keeps_senders_apart = a.collector_rules.has_value();
  if (a.tenant) {
    plan.tenant_header = a.tenant->header;
    plan.settings.tenants = TenantSettings{.label = a.tenant->label,
                                           .fallback = a.tenant->fallback,
                                           .keep_label = a.tenant->keep_label};
  }
  auto destination = std::make_shared<outgoing::Destination>();
  TRY(destination->client, net::HttpClient::create(executor.any(), client_options_of(a, identity)));
  destination->url = a.url;
  destination->shown_url = hide_url_credentials(url->redacted());
  destination->headers = headers_of(a, identity);
  destination->timeout = a.remote_timeout;
  set_retries(a, *destination);
  destination->items_name = "samples";
  destination->retry_on_429 = plan.queue.retry_on_http_429;
  const auto most = static_cast<size_t>(std::max<int64_t>(plan.queue.max_shards, 1));
  const auto least =
      std::min(most, static_cast<size_t>(std::max<int64_t>(plan.queue.min_shards, 1)));
  destination->concurrency = {.usual = least, .max = most};
  TRY(destination->preparations, make_preparations(a, executor, clock, identity.user_agent));
  plan.destination = std::move(destination);
  return plan;
}

Result<> check_endpoints(const Arguments& arguments, Stability stability_min) {
  for (const EndpointArguments& endpoint : arguments.endpoints)
    TRY(check_stability(endpoint, stability_min));
  return {};
}

}  // namespace alloy::prometheus::remote_write
