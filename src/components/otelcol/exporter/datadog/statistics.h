// Counts the requests and errors and measures the durations for Datadog's graphs of services.
// Sampling must not change these numbers.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "components/otelcol/exporter/datadog/payload.h"
#include "components/otelcol/exporter/datadog/span.h"

namespace alloy::otelcol::exporter_datadog {

// Stores durations with a relative error of at most one percent.
class DurationSketch {
 public:
  void add(uint64_t nanoseconds);
  std::string message() const;  // Encodes a DDSketch message.

 private:
  std::map<int32_t, double> counts_;
  double zeros_ = 0;
};

class Statistics {
 public:
  // Identifies the application that sent the spans.
  struct Sender {
    std::string host;
    std::string environment;
    std::string version;
    std::string container;
    bool operator<(const Sender& other) const {
      return std::tie(host, environment, version, container) <
             std::tie(other.host, other.environment, other.version, other.container);
    }
  };
  Statistics(const TraceArguments& arguments, std::string host, std::string program_version);

  void add(const Sender& sender, const DatadogSpan& span);
  std::vector<Payload> take();

 private:
  struct GroupKey {
    std::string service;
    std::string name;
    std::string resource;
    std::string type;
    std::string kind;
    uint64_t code = 0;  // The HTTP status.
    bool is_root = false;
    std::vector<std::string> peers;
    bool operator<(const GroupKey& other) const {
      return std::tie(service, name, resource, type, kind, code, is_root, peers) <
             std::tie(other.service, other.name, other.resource, other.type, other.kind, other.code,
                      other.is_root, other.peers);
    }
  };
  struct Group {
    uint64_t hits = 0;
    uint64_t errors = 0;
    uint64_t top_level_hits = 0;
    uint64_t duration = 0;
    DurationSketch successes;
    DurationSketch failures;
  };
  using Bucket = std::map<GroupKey, Group>;

  static void write_group(const GroupKey& key, const Group& group, std::string& out);
  std::vector<std::string> peers_of(const DatadogSpan& span) const;

  const TraceArguments& arguments_;
  const std::string host_;
  const std::string program_version_;
  std::map<Sender, std::map<uint64_t, Bucket>> senders_;
};

}  // namespace alloy::otelcol::exporter_datadog
