#include "components/loki/write/endpoint.h"

#include <algorithm>

#include <fmt/format.h>
#include <snappy.h>

#include "components/loki/write/lane_choice.h"
#include "components/shared/tenant_name.h"
#include "net/url.h"
#include "services/cost/tally.h"
#include "wire/loki_push_reader.h"

namespace alloy::loki::write {
namespace {

constexpr std::string_view tenant_header = "X-Scope-OrgID";

// Configured headers can't replace the built-in ones, as in Grafana Alloy.
net::Headers headers_of(const EndpointArguments& arguments, const Identity& identity) {
  net::Headers headers = {{"Content-Encoding", "snappy"},
                          {"Content-Type", "application/x-protobuf"},
                          {"User-Agent", identity.user_agent}};
  if (!identity.uid.empty()) {
    headers.set("X-Agent-Id", identity.uid);
    headers.set("X-Alloy-Id", identity.uid);
  }
  for (const auto& [name, value] : arguments.headers) {
    if (!headers.contains(name)) headers.set(name, value);
  }
  // A backlog has no tenant of its own if `headers` named the tenant when it was stored.
  const std::string& tenant = arguments.tenant_id;
  if (!tenant.empty() && is_tenant_sendable(tenant) && !headers.contains(tenant_header))
    headers.set(std::string(tenant_header), tenant);
  return headers;
}

EncodingSettings settings_of(const EndpointArguments& endpoint, const Arguments& arguments) {
  EncodingSettings settings{
      .external_labels = arguments.external_labels.value_or(std::map<std::string, std::string>()),
      .tenant_id = endpoint.tenant_id,
      .batch_wait = endpoint.batch_wait};
  settings.batch_bytes =
      static_cast<size_t>(std::clamp<int64_t>(endpoint.batch_size.bytes, 1, 64 << 20));
  settings.streams_max = static_cast<size_t>(std::max<int64_t>(arguments.max_streams, 0));
  if (endpoint.queue) {
    if (const auto shards = endpoint.queue->min_shards)
      settings.lanes = static_cast<size_t>(std::clamp<int64_t>(*shards, 1, 256));
    settings.capacity_bytes = static_cast<uint64_t>(endpoint.queue->capacity.bytes);
    if (!endpoint.queue->block_on_overflow)
      settings.drops_for = fmt::format("{}\n{}", endpoint.name, endpoint.url);
  }
  return settings;
}

}  // namespace

Result<EndpointPlan> plan_endpoint(const EndpointArguments& endpoint, const Arguments& arguments,
                                   const Identity& identity, AnyExecutor executor) {
  TRY(const auto url, net::parse_url(endpoint.url));
  EndpointPlan plan{.identity = outgoing::EndpointIdentity::of(endpoint.name, endpoint.url,
                                                               endpoint.headers, endpoint.http),
                    .host = url.host,
                    .settings = settings_of(endpoint, arguments)};
  plan.identity.destination.add_header(tenant_header, endpoint.tenant_id);
  auto destination = std::make_shared<outgoing::Destination>();
  auto client =
      net::HttpClient::create(std::move(executor), endpoint.http.options(identity.user_agent));
  if (!client)
    return std::unexpected(
        std::move(client).error().with_context("failed to create cliens: error starting endpoint"));
  destination->client = *std::move(client);
  destination->url = endpoint.url;
  destination->shown_url = url.redacted();
  destination->headers = headers_of(endpoint, identity);
  destination->timeout = endpoint.remote_timeout;
  destination->backoff_min = std::max<Duration>(endpoint.min_backoff_period, 1ms);
  destination->backoff_max = std::max(endpoint.max_backoff_period, destination->backoff_min);
  destination->attempts_max =
      static_cast<uint64_t>(std::max<int64_t>(endpoint.max_backoff_retries.value_or(0), 0));
  destination->retry_on_429 = endpoint.retry_on_http_429;
  destination->items_name = "entries";
  destination->announces_retries = false;
  const size_t lanes = plan.settings.lanes;
  destination->concurrency = {.usual = std::max<size_t>(lanes, 1),
                              .max = lanes > 0 ? lanes : LaneChoice::lanes_max};
  // If retry pauses kept doubling, the last one could be as long as the outage itself.
  if (destination->attempts_max == 0 &&
      endpoint.max_backoff_period == EndpointArguments::max_backoff_period_default)
    destination->backoff_slows_at = 2s;
  plan.destination = std::move(destination);
  return plan;
}

std::shared_ptr<TenantMetrics> EndpointObserver::tenant_of(const queue::Record& record) const {
  return metrics_->tenant(open_envelope(record.payload).tenant);
}

void EndpointObserver::prepare(const outgoing::Transport::Attempt& attempt,
                               net::Request& request) const {
  const auto [tenant, body] = open_envelope(attempt.record->payload);
  if (!tenant.empty()) request.headers.set(std::string(tenant_header), std::string(tenant));
  request.body = body;
}

std::string EndpointObserver::tenant(const queue::Record& record) const {
  return std::string(open_envelope(record.payload).tenant);
}

// Loki bills the lines and their structured metadata, but not the labels.
void EndpointObserver::itemize(const queue::Record& record, cost::Tally& tally) const {
  const auto [tenant, body] = open_envelope(record.payload);
  std::string unpacked;
  wire::LokiPushRequest request;
  if (!snappy::Uncompress(body.data(), body.size(), &unpacked) ||
      !request.read_protobuf(std::move(unpacked)))
    return;
  tally.begin(cost::Signal::logs, "loki", tenant);
  const std::span<const LogEntry> entries = request.entries().entries();
  for (const wire::LokiPushRequest::Stream& stream : request.streams()) {
    cost::Tally::Level level(tally);
    for (const Label& label : stream.labels) level.add(label);
    size_t bytes = 0;
    for (const LogEntry& entry : entries.subspan(stream.begin, stream.end - stream.begin)) {
      bytes += entry.line.size();
      for (const auto& [name, value] : entry.structured_metadata) {
        bytes += name.size() + value.size();
        tally.count_attribute(name, name.size() + value.size());
      }
    }
    tally.count({.items = static_cast<uint32_t>(stream.end - stream.begin),
                 .bytes = static_cast<double>(bytes)});
  }
}

// Older versions queued requests of tenants that no header can name.
bool EndpointObserver::drop_outdated(queue::Record& record) {
  if (is_tenant_sendable(open_envelope(record.payload).tenant)) return false;
  const auto& counts = record.header.info.counts;
  metrics_->tenant("")->add_dropped("invalid_tenant", counts[entries_count], counts[bytes_count]);
  logger_.error("dropped a request whose tenant can't be sent",
                {{"entries", counts[entries_count]}});
  return true;
}

std::vector<queue::Record> EndpointObserver::halve(const queue::Record& record,
                                                   const std::shared_ptr<void>&) const {
  return halve_request(record);
}

void EndpointObserver::on_attempt(const queue::Record& record, int status, double seconds) {
  tenant_of(record)->observe_request(status, seconds);
}

void EndpointObserver::on_sent(const queue::Record& record) {
  const queue::RecordInfo& info = record.header.info;
  const auto tenant = tenant_of(record);
  tenant->observe_size(info.counts[bytes_count]);
  tenant->add_sent(info.counts[entries_count], info.counts[bytes_count]);
  const auto seconds_since = [&](int64_t time_us) {
    const WallTime time{std::chrono::microseconds(time_us)};
    return std::chrono::duration<double>(clock_.wall() - time).count();
  };
  tenant->observe_latency(info.counts[entries_count], seconds_since(info.time_max),
                          seconds_since(info.time_min));
}

void EndpointObserver::on_refused(const queue::Record& record, const outgoing::Answer& answer) {
  const queue::RecordInfo& info = record.header.info;
  const auto tenant = tenant_of(record);
  tenant->observe_size(info.counts[bytes_count]);
  tenant->add_dropped(answer.status == 429 ? "rate_limited" : "ingester_error",
                      info.counts[entries_count], info.counts[bytes_count]);
  logger_.error("final error sending batch, no retries left, dropping data",
                {{"status", answer.status},
                 {"tenant", open_envelope(record.payload).tenant},
                 {"entries", info.counts[entries_count]},
                 {"error", answer.error}});
}

void EndpointObserver::on_retry(const queue::Record& record) { tenant_of(record)->add_retry(); }

void EndpointObserver::on_dropped(queue::DropReason reason, const queue::Counts& counts) {
  const bool is_full = reason == queue::DropReason::full;
  // The tenant of the dropped entries is no longer known.
  metrics_->tenant("")->add_dropped(is_full ? "queue_is_full" : queue::name_of(reason),
                                    counts[entries_count], counts[bytes_count]);
  logger_.error("the queue had to drop entries that were not sent",
                {{"reason", queue::name_of(reason)}, {"entries", counts[entries_count]}});
}

}  // namespace alloy::loki::write
