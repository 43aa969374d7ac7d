// The arguments of otelcol.exporter.awss3.
#pragma once

#include <optional>
#include <string>

#include "components/otelcol/shared/arguments/client_arguments.h"
#include "components/otelcol/shared/arguments/sending_arguments.h"
#include "components/otelcol/shared/consumer.h"

namespace alloy::otelcol::exporter_awss3 {

struct UploaderArguments {
  std::string region = "us-east-1";
  std::string s3_bucket;
  std::string s3_prefix;
  std::string s3_base_prefix;
  std::string s3_partition_format = "year=%Y/month=%m/day=%d/hour=%H/minute=%M";
  std::string s3_partition_timezone;
  std::string role_arn;
  std::string file_prefix;
  std::string endpoint;
  bool s3_force_path_style = false;
  bool disable_ssl = false;
  CompressionName compression{"none"};
  std::string acl;
  std::string storage_class = "STANDARD";
  std::string unique_key_func_name;
  std::string retry_mode = "standard";
  int64_t retry_max_attempts = 3;
  Duration retry_max_backoff = 20s;

  static constexpr auto schema() {
    using T = UploaderArguments;
    return fields(
        optional<&T::region>("region", "Region of the bucket."),
        required<&T::s3_bucket>("s3_bucket", "Name of the bucket."),
        required<&T::s3_prefix>("s3_prefix", "Folder of the objects."),
        optional<&T::s3_base_prefix>("s3_base_prefix",
                                     "Folder in front of `s3_prefix`; no attribute replaces it."),
        optional<&T::s3_partition_format>("s3_partition_format",
                                          "Folders by time, in the format of strftime."),
        optional<&T::s3_partition_timezone>(
            "s3_partition_timezone", "Time zone for these folders; by default, the machine's."),
        optional<&T::role_arn>("role_arn", "Role to assume."),
        optional<&T::file_prefix>("file_prefix", "Prefix of the file names."),
        optional<&T::endpoint>("endpoint", "URL of another store than AWS."),
        optional<&T::s3_force_path_style>(
            "s3_force_path_style",
            "Whether the bucket is part of the URL's path instead of the host name."),
        optional<&T::disable_ssl>("disable_ssl", "Whether to connect without TLS."),
        optional<&T::compression>("compression", "none, gzip or zstd."),
        optional<&T::acl>("acl", "Canned ACL of the objects."),
        optional<&T::storage_class>("storage_class", "Storage class of the objects."),
        optional<&T::unique_key_func_name>(
            "unique_key_func_name", "How to make names unique: uuidv7, or empty for numbers."),
        optional<&T::retry_mode>("retry_mode", "standard, adaptive, or nop for a single attempt."),
        optional<&T::retry_max_attempts>(
            "retry_max_attempts", "Number of attempts. After that, the object waits in the queue."),
        optional<&T::retry_max_backoff>("retry_max_backoff", "Maximum delay between attempts."));
  }
  bool operator==(const UploaderArguments&) const = default;
};

struct MarshalerArguments {
  std::string type = "otlp_json";

  static constexpr auto schema() {
    return fields(optional<&MarshalerArguments::type>(
        "type", "Format of the objects: otlp_json, otlp_proto, sumo_ic or body."));
  }
  bool operator==(const MarshalerArguments&) const = default;
};

struct ResourceAttributes {
  std::string s3_prefix;
  std::string s3_bucket;

  static constexpr auto schema() {
    using T = ResourceAttributes;
    return fields(required<&T::s3_prefix>("s3_prefix", "Attribute that overrides `s3_prefix`."),
                  optional<&T::s3_bucket>("s3_bucket", "Attribute that overrides `s3_bucket`."));
  }
  bool operator==(const ResourceAttributes&) const = default;
};

struct Arguments {
  std::optional<SendingQueueArguments> sending_queue;
  UploaderArguments s3_uploader;
  MarshalerArguments marshaler;
  Duration timeout = 5s;
  std::optional<ResourceAttributes> resource_attrs_to_s3;
  DebugMetricsArguments debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        block<&T::sending_queue>("sending_queue", "Queue of unsent telemetry."),
        required_block<&T::s3_uploader>("s3_uploader", "Settings of the bucket and its objects."),
        block<&T::marshaler>("marshaler", "Format of the objects."),
        optional<&T::timeout>("timeout", "Timeout for an upload."),
        block<&T::resource_attrs_to_s3>("resource_attrs_to_s3",
                                        "Resource attributes that determine the destination."),
        block<&T::debug_metrics>("debug_metrics", "The exporter's own metrics."));
  }
  Result<> validate() const;
  bool operator==(const Arguments&) const = default;
};

}  // namespace alloy::otelcol::exporter_awss3
