#include "components/loki/write/endpoint_metrics.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/memory/memory_share.h"

namespace alloy::loki::write {
namespace {

constexpr std::string_view sent_bytes = "loki_write_sent_bytes_total";
constexpr std::string_view sent_entries = "loki_write_sent_entries_total";
constexpr std::string_view batch_retries = "loki_write_batch_retries_total";
constexpr std::string_view request_size = "loki_write_request_size_bytes";
constexpr std::string_view request_duration = "loki_write_request_duration_seconds";
constexpr std::string_view propagation_latency = "loki_write_entry_propagation_latency_seconds";
constexpr std::string_view reasons[] = {"ingester_error", "rate_limited", "stream_limited",
                                        "line_too_long", "queue_is_full"};
// This many observations are enough for the latency of a request.
constexpr size_t latencies_max = 16;

std::vector<double> size_buckets() {
  std::vector<double> bounds;
  for (const double kib : {1, 4, 16, 64, 256, 512, 1024, 2048, 4096, 8192, 16384, 20480})
    bounds.push_back(kib * 1024);
  return bounds;
}

}  // namespace

TenantMetrics::TenantMetrics(MetricRegistry& registry, std::string host, std::string tenant)
    : registry_(registry),
      host_(std::move(host)),
      tenant_(std::move(tenant)),
      sent_bytes_(registry.counter(sent_bytes, "Number of bytes sent.", labels())),
      sent_entries_(registry.counter(sent_entries, "Number of log entries sent to the ingester.",
                                     flow::out(flow::logs), labels())),
      retries_(registry.counter(batch_retries, "Number of times batches has had to be retried.",
                                labels())) {
  for (const std::string_view name : {sent_bytes, sent_entries, batch_retries})
    note(name, labels());
  for (const std::string_view reason : reasons) add_dropped(reason, 0, 0);
}

TenantMetrics::~TenantMetrics() {
  for (const auto& [name, labels] : series_) registry_.remove(name, labels);
}

// Remembers a series that has to be removed with the tenant.
void TenantMetrics::note(std::string_view name, const MetricLabels& labels) {
  const MutexLock lock(mutex_);
  series_.emplace(name, labels);
}

MetricLabels TenantMetrics::labels(std::string_view name, std::string_view value) const {
  MetricLabels labels = {{"host", host_}, {"tenant", tenant_}};
  if (!name.empty()) labels.emplace_back(name, value);
  std::ranges::sort(labels);
  return labels;
}

Counter& TenantMetrics::dropped(std::string_view what, std::string_view reason) {
  const std::string name = fmt::format("loki_write_dropped_{}_total", what);
  note(name, labels("reason", reason));
  return registry_.counter(
      name,
      fmt::format("Number of {} dropped because failed to be sent to the ingester after all "
                  "retries.",
                  what == "entries" ? "log entries" : what),
      what == "entries" ? flow::lost(flow::logs) : FlowMeaning(), labels("reason", reason));
}

void TenantMetrics::add_sent(size_t entries, size_t bytes) {
  sent_entries_.add(static_cast<double>(entries));
  sent_bytes_.add(static_cast<double>(bytes));
}

void TenantMetrics::add_dropped(std::string_view reason, size_t entries, size_t bytes) {
  dropped("entries", reason).add(static_cast<double>(entries));
  dropped("bytes", reason).add(static_cast<double>(bytes));
}

void TenantMetrics::observe_size(size_t bytes) {
  note(request_size, labels());
  registry_.histogram(request_size, "Number of bytes for requests.", size_buckets(), labels())
      .observe(static_cast<double>(bytes));
}

void TenantMetrics::observe_request(int status, double seconds) {
  const MetricLabels labels = this->labels("status_code", fmt::format("{}", status));
  note(request_duration, labels);
  registry_.histogram(request_duration, "Duration of send requests.", default_buckets(), labels)
      .observe(seconds);
}

void TenantMetrics::observe_latency(size_t entries, double seconds_min, double seconds_max) {
  note(propagation_latency, labels());
  Histogram& latency = registry_.histogram(propagation_latency, "Write latency for entries",
                                           {0.1, 0.5, 1, 5, 10, 30, 60, 120, 300, 600}, labels());
  const size_t steps = std::min(entries, latencies_max);
  for (size_t i = 0; i < steps; ++i) {
    const double share = steps > 1 ? static_cast<double>(i) / static_cast<double>(steps - 1) : 0;
    latency.observe(std::max(0.0, seconds_min + (seconds_max - seconds_min) * share));
  }
}

// A tenant's series stay for an hour, so they must not fill the memory and block all input.
size_t EndpointMetrics::tenants_max() {
  constexpr size_t tenant_bytes = 12 << 10;
  return bytes_of_share({.parts = 8, .bytes_max = 10'000 * tenant_bytes}) / tenant_bytes;
}

std::shared_ptr<TenantMetrics> EndpointMetrics::tenant(std::string_view name) {
  const MutexLock lock(mutex_);
  auto found = tenants_.find(name);
  if (found == tenants_.end() && tenants_.size() >= tenants_max()) {
    name = "(others)";
    found = tenants_.find(name);
  }
  if (found == tenants_.end()) {
    auto metrics = std::make_shared<TenantMetrics>(registry_, host_, std::string(name));
    found = tenants_.emplace(name, Known{.metrics = std::move(metrics), .used_at = {}}).first;
  }
  found->second.used_at = clock_.steady();
  return found->second.metrics;
}

void EndpointMetrics::forget_silent() {
  const MutexLock lock(mutex_);
  if (tenants_.size() <= tenants_kept) return;
  const SteadyTime oldest = clock_.steady() - silence_max;
  // A tenant whose metrics are in use is removed next time, as its series must outlive that use.
  std::erase_if(tenants_, [&](const auto& entry) {
    const Known& known = entry.second;
    return known.used_at < oldest && known.metrics.use_count() == 1;
  });
}

}  // namespace alloy::loki::write
