// The arguments of otelcol.exporter.file.
#pragma once

#include <optional>
#include <string>

#include "components/otelcol/shared/arguments/client_arguments.h"
#include "components/otelcol/shared/consumer.h"

namespace alloy::otelcol::exporter_file {

struct RotationArguments {
  int64_t max_megabytes = 100;
  int64_t max_days = 0;
  int64_t max_backups = 100;
  bool localtime = false;

  static constexpr auto schema() {
    using T = RotationArguments;
    return fields(
        optional<&T::max_megabytes>("max_megabytes", "Size at which a file is rotated."),
        optional<&T::max_days>("max_days", "Maximum age of rotated files; 0 means no limit."),
        optional<&T::max_backups>("max_backups",
                                  "Maximum number of rotated files; 0 means no limit."),
        optional<&T::localtime>("localtime",
                                "Whether their names contain the local time instead of UTC."));
  }
  bool operator==(const RotationArguments&) const = default;
};

struct GroupByArguments {
  bool enabled = false;
  std::string resource_attribute = "fileexporter.path_segment";
  int64_t max_open_files = 100;

  static constexpr auto schema() {
    using T = GroupByArguments;
    return fields(
        optional<&T::enabled>("enabled", "Whether to write several files."),
        optional<&T::resource_attribute>("resource_attribute",
                                         "Resource attribute whose value replaces the * in the "
                                         "path. Resources without it are dropped and counted."),
        optional<&T::max_open_files>("max_open_files", "Maximum number of open files."));
  }
  bool operator==(const GroupByArguments&) const = default;
};

struct Arguments {
  std::string path;
  bool append = false;
  bool create_directory = false;
  std::string directory_permissions = "0755";
  std::optional<RotationArguments> rotation;
  std::string format = "json";
  std::string encoding;
  std::string compression;
  std::optional<CompressionParameters> compression_params;
  Duration flush_interval = 1s;
  std::optional<GroupByArguments> group_by;
  std::optional<DebugMetricsArguments> debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::path>(
            "path", "Path of the file. With group_by, it contains a * for the name of the group."),
        optional<&T::append>("append", "Whether to keep the content of an existing file."),
        optional<&T::create_directory>("create_directory",
                                       "Whether to create the folders of the path.")
            .ours(),
        optional<&T::directory_permissions>("directory_permissions",
                                            "Permissions of these folders, as an octal number.")
            .ours(),
        block<&T::rotation>("rotation", "Rotates full files."),
        optional<&T::format>(
            "format", "json (one line per batch), or proto (each batch begins with its length)."),
        optional<&T::encoding>("encoding", "Extension that encodes the data.")
            .refused("There are no such extensions, as in Grafana Alloy."),
        optional<&T::compression>("compression",
                                  "zstd, or empty for none. Each batch is compressed separately "
                                  "and begins with its length."),
        block<&T::compression_params>("compression_params", "Settings of the compression."),
        optional<&T::flush_interval>(
            "flush_interval", "How often to flush data to the disk; 0 leaves it to the system."),
        block<&T::group_by>("group_by", "Writes a separate file for each value of an attribute."),
        block<&T::debug_metrics>("debug_metrics", "The exporter's own metrics."));
  }
  Result<> validate() const;
  bool operator==(const Arguments&) const = default;

  bool has_groups() const { return group_by && group_by->enabled; }
};

}  // namespace alloy::otelcol::exporter_file
