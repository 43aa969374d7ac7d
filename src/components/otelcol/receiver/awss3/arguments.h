// The arguments of otelcol.receiver.awss3.
#pragma once

#include <optional>
#include <string>

#include "components/otelcol/shared/consumer.h"

namespace alloy::otelcol::receiver_awss3 {

struct DownloaderArguments {
  std::string region = "us-east-1";
  std::string s3_bucket;
  std::string s3_prefix;
  std::string s3_partition_format = "year=%Y/month=%m/day=%d/hour=%H/minute=%M";
  std::string s3_partition_timezone;
  std::string file_prefix;
  std::string endpoint;
  std::string endpoint_partition_id = "aws";
  bool s3_force_path_style = false;
  bool tag_object_after_ingestion = false;
  bool skip_ingesting_tagged_objects = false;
  bool file_prefix_include_telemetry_type = false;

  static constexpr auto schema() {
    using T = DownloaderArguments;
    return fields(
        optional<&T::region>("region", "Region of the bucket."),
        required<&T::s3_bucket>("s3_bucket", "Name of the bucket."),
        required<&T::s3_prefix>("s3_prefix", "Folder in the bucket."),
        optional<&T::s3_partition_format>("s3_partition_format",
                                          "Folders by time, in the format of strftime."),
        optional<&T::s3_partition_timezone>(
            "s3_partition_timezone", "Time zone for these folders; by default, the machine's."),
        optional<&T::file_prefix>("file_prefix", "Prefix of the objects' names."),
        optional<&T::file_prefix_include_telemetry_type>(
            "file_prefix_include_telemetry_type",
            "Whether `logs_`, `metrics_` or `traces_` must follow the prefix.")
            .ours(),
        optional<&T::endpoint>("endpoint", "URL of another store than AWS."),
        optional<&T::endpoint_partition_id>("endpoint_partition_id",
                                            "AWS partition of the endpoint.")
            .ignored("The endpoint is sufficient."),
        optional<&T::s3_force_path_style>(
            "s3_force_path_style",
            "Whether the bucket is part of the URL's path instead of the host name."),
        optional<&T::tag_object_after_ingestion>("tag_object_after_ingestion",
                                                 "Whether to tag objects that have been passed on.")
            .ours(),
        optional<&T::skip_ingesting_tagged_objects>("skip_ingesting_tagged_objects",
                                                    "Whether to skip objects that have this tag.")
            .ours());
  }
  bool operator==(const DownloaderArguments&) const = default;
};

struct QueueArguments {
  std::string queue_url;
  std::string region;
  std::string endpoint;
  std::optional<int64_t> wait_time_seconds;
  std::optional<int64_t> max_number_of_messages;

  static constexpr auto schema() {
    using T = QueueArguments;
    return fields(
        optional<&T::queue_url>("queue_url", "URL of the queue."),
        optional<&T::region>("region", "Region of the queue."),
        optional<&T::endpoint>("endpoint", "URL to use instead of AWS's."),
        optional<&T::wait_time_seconds>("wait_time_seconds",
                                        "How long a request waits for messages; 20 by default."),
        optional<&T::max_number_of_messages>(
            "max_number_of_messages", "Maximum number of messages per request; 10 by default."));
  }
  bool operator==(const QueueArguments&) const = default;
};

struct Arguments {
  std::string start_time;
  std::string end_time;
  DownloaderArguments s3downloader;
  std::optional<QueueArguments> sqs;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::start_time>(
            "start_time",
            "Start of the period to read, as RFC 3339, \"2006-01-02 15:04\" or \"2006-01-02\"."),
        optional<&T::end_time>("end_time", "End of the period to read."),
        required_block<&T::s3downloader>("s3downloader", "Settings of the bucket."),
        block<&T::sqs>("sqs", "Queue with notifications about new objects; replaces the period."),
        required_block<&T::output>("output", "Components that receive the telemetry."));
  }
  Result<> validate() const;
  bool operator==(const Arguments&) const = default;
};

// Returns nothing if the text has none of the formats.
std::optional<WallTime> parse_limit(const std::string& text);

}  // namespace alloy::otelcol::receiver_awss3
