// Names CloudWatch's values as Prometheus metrics.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "components/prometheus/exporter/cloudwatch/api.h"
#include "components/shared/exporter/metrics.h"

namespace alloy::prometheus::exporter_cloudwatch {

// "NumberOfMessagesSent" is number_of_messages_sent, "CPUUtilization" cpuutilization.
std::string snake_case(std::string_view text);
// Replaces characters that a label's name can't contain with underscores.
std::string label_name(std::string_view text);
// Returns a name such as "aws_sqs_number_of_messages_sent_sum".
std::string metric_name(std::string_view service, std::string_view metric,
                        std::string_view statistic);

struct Series {
  std::string name;  // The resource's ARN or the job's name.
  std::string region;
  Account account;
  Dimensions dimensions;
  std::map<std::string, std::string> tags;
  std::map<std::string, std::string> custom_tags;
};

class SeriesWriter {
 public:
  SeriesWriter(bool is_snake_case, Metrics& out) : is_snake_case_(is_snake_case), out_(out) {}

  // `time` is in milliseconds. Zero means the time of the scrape.
  void add(const std::string& metric, const Series& series, double value, int64_t time);
  // Adds the information about a resource besides its metrics.
  void add_resource(std::string_view service, const Resource& resource);

  // Returns the number of duplicate series from overlapping jobs.
  uint64_t duplicates() const { return duplicates_; }

 private:
  std::string spelled(std::string_view name) const {
    return is_snake_case_ ? snake_case(name) : label_name(name);
  }
  void write(const std::string& metric, const std::map<std::string, std::string>& labels,
             double value, int64_t time);

  const bool is_snake_case_;
  Metrics& out_;
  std::set<std::string> seen_;
  uint64_t duplicates_ = 0;
};

}  // namespace alloy::prometheus::exporter_cloudwatch
