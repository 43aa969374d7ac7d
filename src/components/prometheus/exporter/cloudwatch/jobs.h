// The arguments of prometheus.exporter.cloudwatch, and the jobs that follow from them.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "components/prometheus/exporter/cloudwatch/api.h"
#include "schema/fields.h"

namespace alloy::prometheus::exporter_cloudwatch {

struct MetricArguments {
  std::string name;
  std::vector<std::string> statistics;
  std::optional<Duration> period;
  std::optional<Duration> length;
  std::optional<bool> nil_to_zero;
  std::optional<bool> add_cloudwatch_timestamp;

  static constexpr auto schema() {
    using T = MetricArguments;
    return fields(required<&T::name>("name", "Name of the metric in CloudWatch."),
                  required<&T::statistics>("statistics",
                                           "Statistics to export, such as Average, Sum or p90."),
                  optional<&T::period>("period", "Period that a value covers."),
                  optional<&T::length>("length", "How far back to look for the newest value."),
                  optional<&T::nil_to_zero>("nil_to_zero", "Whether a missing value counts as 0."),
                  optional<&T::add_cloudwatch_timestamp>(
                      "add_cloudwatch_timestamp", "Whether samples keep CloudWatch's timestamp."));
  }
};

// The common arguments of all kinds of jobs.
struct JobArguments {
  std::vector<std::string> regions;
  std::vector<Role> role;
  std::map<std::string, std::string> custom_tags;
  std::vector<MetricArguments> metric;
  Duration period = 5min;
  std::optional<Duration> length;
  Duration delay = 0s;
  std::optional<bool> nil_to_zero;

  static constexpr auto schema() {
    using T = JobArguments;
    return fields(
        required<&T::regions>("regions", "Regions to query."),
        blocks<&T::role>("role", "Roles to assume, one after the other."),
        optional<&T::custom_tags>("custom_tags", "Additional labels, named custom_tag_<name>."),
        required_blocks<&T::metric>("metric", "Metrics to export."),
        optional<&T::period>("period", "Default period of the metrics."),
        optional<&T::length>("length", "Default length of the metrics."),
        optional<&T::delay>("delay", "How long CloudWatch takes to provide the values."),
        optional<&T::nil_to_zero>("nil_to_zero", "Whether a missing value counts as 0."));
  }
};

struct DiscoveryArguments {
  JobArguments job;
  std::map<std::string, std::string> search_tags;
  std::string type;
  std::vector<std::string> dimension_name_requirements;
  bool recently_active_only = false;
  std::optional<bool> add_cloudwatch_timestamp;

  static constexpr auto schema() {
    using T = DiscoveryArguments;
    return fields(
        required<&T::type>("type", "Namespace or short name of the service."),
        optional<&T::search_tags>(
            "search_tags", "Tags that resources must have; the values are regular expressions."),
        optional<&T::dimension_name_requirements>(
            "dimension_name_requirements", "Exports only metrics with exactly these dimensions."),
        optional<&T::recently_active_only>(
            "recently_active_only",
            "Whether to export only metrics with values in the last three hours."),
        optional<&T::add_cloudwatch_timestamp>("add_cloudwatch_timestamp",
                                               "Whether samples keep CloudWatch's timestamp."),
        inlined<&T::job>());
  }
};

struct StaticArguments {
  std::string label;
  JobArguments job;
  std::string name_space;
  std::map<std::string, std::string> dimensions;

  static constexpr auto schema() {
    using T = StaticArguments;
    return fields(alloy::label<&T::label>("Names the job."),
                  required<&T::name_space>("namespace", "Namespace of the metrics."),
                  required<&T::dimensions>("dimensions",
                                           "Dimensions of the metrics, all of which are required."),
                  inlined<&T::job>());
  }
};

struct CustomArguments {
  std::string label;
  JobArguments job;
  std::string name_space;
  std::vector<std::string> dimension_name_requirements;
  bool recently_active_only = false;
  std::optional<bool> add_cloudwatch_timestamp;

  static constexpr auto schema() {
    using T = CustomArguments;
    return fields(
        alloy::label<&T::label>("Names the job."),
        required<&T::name_space>("namespace", "Namespace of the metrics."),
        optional<&T::dimension_name_requirements>(
            "dimension_name_requirements", "Exports only metrics with exactly these dimensions."),
        optional<&T::recently_active_only>(
            "recently_active_only",
            "Whether to export only metrics with values in the last three hours."),
        optional<&T::add_cloudwatch_timestamp>("add_cloudwatch_timestamp",
                                               "Whether samples keep CloudWatch's timestamp."),
        inlined<&T::job>());
  }
};

struct DecoupledArguments {
  bool enabled = false;
  Duration scrape_interval = 5min;

  static constexpr auto schema() {
    using T = DecoupledArguments;
    return fields(optional<&T::enabled>(
                      "enabled", "Whether to query AWS at an interval instead of at each scrape."),
                  optional<&T::scrape_interval>("scrape_interval", "How often to query AWS."));
  }
};

struct Arguments {
  std::string sts_region;
  bool fips_disabled = true;
  std::map<std::string, std::vector<std::string>> discovery_exported_tags;
  std::vector<DiscoveryArguments> discovery;
  std::vector<StaticArguments> static_jobs;
  std::vector<CustomArguments> custom_namespace;
  std::optional<DecoupledArguments> decoupled_scraping;
  bool labels_snake_case = false;
  bool aws_sdk_version_v2 = true;
  bool debug = false;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::sts_region>("sts_region", "Region of the STS endpoint."),
        optional<&T::fips_disabled>(
            "fips_disabled", "Whether to use the standard endpoints instead of the FIPS ones."),
        optional<&T::discovery_exported_tags>("discovery_exported_tags",
                                              "Tags that become labels, by service."),
        blocks<&T::discovery>("discovery",
                              "Exports metrics of resources that are found by their tags."),
        blocks<&T::static_jobs>("static", "Exports metrics of a single resource."),
        blocks<&T::custom_namespace>("custom_namespace",
                                     "Exports metrics that you publish yourself."),
        block<&T::decoupled_scraping>("decoupled_scraping",
                                      "Queries AWS independently of the scrapes."),
        optional<&T::labels_snake_case>("labels_snake_case",
                                        "Whether the names of labels are in snake case."),
        optional<&T::aws_sdk_version_v2>("aws_sdk_version_v2",
                                         "Which version of AWS's library to use.")
            .ignored("No library of AWS is used."),
        optional<&T::debug>("debug", "Whether AWS's library logs its requests.")
            .ignored("No library of AWS is used."));
  }
  // Checks the arguments. Errors are worded as in Grafana Alloy.
  Result<> check() const;
};

}  // namespace alloy::prometheus::exporter_cloudwatch
