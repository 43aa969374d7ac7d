// Converts a Redis server's text responses to metrics.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "components/shared/exporter/metrics.h"
#include "components/shared/redis/reply.h"

namespace alloy::prometheus::exporter_redis {

using redis::Info;
using redis::read_info;
using redis::Reply;

// Gives metrics their full names, and most of them a default help text.
class Namer {
 public:
  Namer(std::string_view name_space, Metrics& out) : prefix_(std::string(name_space)), out_(out) {
    if (!prefix_.empty()) prefix_ += '_';
  }

  void gauge(std::string_view name, double value) { gauge(name, "", {}, value); }
  // An empty `help` defaults to the name followed by " metric".
  void gauge(std::string_view name, std::string_view help, Metrics::Pairs labels, double value) {
    add(MetricKind::gauge, name, help, {labels.begin(), labels.size()}, value);
  }
  void counter(std::string_view name, std::string_view help, Metrics::Pairs labels, double value) {
    add(MetricKind::counter, name, help, {labels.begin(), labels.size()}, value);
  }
  void add(MetricKind kind, std::string_view name, std::string_view help, LabelViews labels,
           double value);
  Metrics& out() { return out_; }
  std::string full_name(std::string_view name) const { return prefix_ + std::string(name); }

 private:
  std::string prefix_;
  Metrics& out_;
};

struct InfoOptions {
  bool with_system_metrics = false;
  double now = 0;  // Unix seconds.
};
void add_info(const Info& info, const InfoOptions& options, Namer out);
// The answer to CLUSTER INFO.
void add_cluster_info(const Info& info, Namer out);
// The answer of a Tile38 server to SERVER EXT.
void add_tile38(const Reply& reply, Namer out);

// Adds metrics from the reply to CONFIG GET *, and returns the number of databases.
int add_configuration(const Reply& reply, Namer out);
// These add the metrics from the replies to LATENCY LATEST and LATENCY HISTOGRAM.
void add_latency(const Reply& latest, Namer out);
void add_latency_histogram(const Reply& histogram, const Info& info, Namer out);
// The answer to CLIENT LIST.
void add_clients(std::string_view text, bool with_port, double now, Namer out);

}  // namespace alloy::prometheus::exporter_redis
