// The metrics of an endpoint, with the names that dashboards and alerts use.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "base/clock.h"
#include "base/metrics.h"
#include "base/mutex.h"

namespace alloy::loki::write {

// The series of one tenant, which are removed with it.
class TenantMetrics {
 public:
  TenantMetrics(MetricRegistry& registry, std::string host, std::string tenant);
  ~TenantMetrics();
  TenantMetrics(const TenantMetrics&) = delete;
  TenantMetrics& operator=(const TenantMetrics&) = delete;

  void add_sent(size_t entries, size_t bytes);
  void add_dropped(std::string_view reason, size_t entries, size_t bytes);
  void add_retry() { retries_.add(1); }
  void observe_size(size_t bytes);
  void observe_request(int status, double seconds);
  // Records how long ago the entries of a request were read when it is sent.
  void observe_latency(size_t entries, double seconds_min, double seconds_max);

 private:
  MetricLabels labels(std::string_view name = {}, std::string_view value = {}) const;
  Counter& dropped(std::string_view what, std::string_view reason);
  void note(std::string_view name, const MetricLabels& labels);

  MetricRegistry& registry_;
  const std::string host_;
  const std::string tenant_;
  Mutex mutex_;
  std::set<std::pair<std::string, MetricLabels>> series_ GUARDED_BY(mutex_);
  Counter& sent_bytes_;
  Counter& sent_entries_;
  Counter& retries_;
};

// The metrics of all endpoints of a component with the same host, which share their series.
class EndpointMetrics {
 public:
  EndpointMetrics(MetricRegistry& registry, Clock& clock, std::string host)
      : registry_(registry), clock_(clock), host_(std::move(host)) {}

  // Returns a tenant's counters for immediate use, and creates them on the first call. This is
  // thread-safe. Tenants beyond tenants_max() are counted together.
  std::shared_ptr<TenantMetrics> tenant(std::string_view name);
  // Removes the series of tenants that have been inactive for an hour.
  void forget_silent();
  const std::string& host() const { return host_; }

 private:
  struct Known {
    std::shared_ptr<TenantMetrics> metrics;
    SteadyTime used_at;
  };
  static size_t tenants_max();
  // With fewer tenants than this, the metrics of idle tenants are kept.
  static constexpr size_t tenants_kept = 100;
  static constexpr Duration silence_max = 1h;

  MetricRegistry& registry_;
  Clock& clock_;
  const std::string host_;
  Mutex mutex_;
  std::map<std::string, Known, std::less<>> tenants_ GUARDED_BY(mutex_);
};

}  // namespace alloy::loki::write
