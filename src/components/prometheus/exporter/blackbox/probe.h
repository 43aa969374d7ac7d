// One run of a prober, with its settings and its results.
#pragma once

#include <initializer_list>
#include <memory>
#include <string>

#include "base/clock.h"
#include "base/log.h"
#include "base/metrics.h"
#include "base/mutex.h"
#include "base/task.h"
#include "components/prometheus/exporter/blackbox/module.h"
#include "net/http/client/http_client.h"
#include "net/tls/tls_state.h"

namespace alloy::prometheus::exporter_blackbox {

// HTTP clients that the probes of one module share, because loading CA certificates and getting
// tokens is expensive. Connections are never shared.
class Clients {
 public:
  explicit Clients(AnyExecutor executor) : executor_(std::move(executor)) {}
  // Returns the cached client for the key. If there are very many, new ones aren't cached.
  Result<std::shared_ptr<net::HttpClient>> get(const std::string& key,
                                               const net::HttpClientOptions& options);

 private:
  const AnyExecutor executor_;
  Mutex mutex_;
  std::map<std::string, std::shared_ptr<net::HttpClient>> clients_ GUARDED_BY(mutex_);
};

struct Probe {
  std::string module_name;
  std::shared_ptr<const Module> module;
  std::string target;
  std::string hostname;  // The request's `hostname` parameter, or empty.
  SteadyTime deadline;
  StopToken stop;
  AnyExecutor blocking;
  std::shared_ptr<Clients> clients;
  std::string user_agent;
  Logger logger;

  MetricFamilies metrics;
  std::string log;  // The output for debug=true.

  void say(LogLevel level, std::string_view message, std::initializer_list<LogField> fields = {});
  void debug(std::string_view m, std::initializer_list<LogField> f = {}) {
    say(LogLevel::debug, m, f);
  }
  void info(std::string_view m, std::initializer_list<LogField> f = {}) {
    say(LogLevel::info, m, f);
  }
  void error(std::string_view m, std::initializer_list<LogField> f = {}) {
    say(LogLevel::error, m, f);
  }

  // Sets a gauge. Its help text comes from the table of all metrics.
  void set(std::string_view name, double value, MetricLabels labels = {});
  // Adds the duration to a metric with the label `phase`.
  void add_phase(std::string_view name, std::string_view phase, Duration duration);
  void set_tls(const net::TlsState& tls);

  Duration time_left() const {
    return std::max<Duration>(deadline - real_clock().steady(), Duration(1));
  }
};

// Returns the address to probe, resolving it if necessary. Sets its metrics and `lookup_time`.
Task<Result<std::string>> choose_address(Probe* probe, AddressChoice choice, std::string host,
                                         Duration* lookup_time);

// Tells whether a redirect names a host, whose address then has to be looked up.
bool names_host(std::string_view location);

// Each prober runs to its end and returns whether the probe succeeded.
Task<bool> probe_http(Probe* probe);
Task<bool> probe_tcp(Probe* probe);
Task<bool> probe_dns(Probe* probe);
Task<bool> probe_icmp(Probe* probe);
Task<bool> probe_grpc(Probe* probe);

// Divides "example.com:80" or "[::1]:80". The port is empty if there is none.
struct HostPort {
  std::string host;
  std::string port;
};
Result<HostPort> split_host_port(std::string_view text);

}  // namespace alloy::prometheus::exporter_blackbox
