// The exporter's own metrics.
#pragma once

#include "base/metrics.h"

namespace alloy::prometheus::exporter_statsd {

class SelfCounters {
 public:
  SelfCounters();

  void count_event(std::string_view type, double events);
  void count_sample_error(std::string_view reason);
  void count_conflict(std::string_view type, double events);
  void count_event_error(std::string_view reason, double events);
  void count_action(std::string_view action, double events);
  void add_metric(std::string_view type, double count);

  MetricRegistry registry;
  Counter& flushes;
  Counter& unmapped;
  Counter& udp_packets;
  Counter& udp_drops;
  Counter& tcp_connections;
  Counter& tcp_errors;
  Counter& tcp_long_lines;
  Counter& unixgram_packets;
  Counter& lines;
  Counter& samples;
  Counter& tags;
  Counter& tag_errors;
  Gauge& mappings;
  // Is only called if the mapping cache is enabled.
  void count_cache(bool is_hit, size_t length);
};

}  // namespace alloy::prometheus::exporter_statsd
