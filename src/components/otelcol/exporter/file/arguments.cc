#include "components/otelcol/exporter/file/arguments.h"

#include <algorithm>

namespace alloy::otelcol::exporter_file {

Result<> Arguments::validate() const {
  const auto refuse = [](const char* problem) { return fail(problem, ErrorKind::invalid); };
  if (!encoding.empty()) return refuse("encoding parameter is not yet supported");
  if (path.empty()) return refuse("path must be non-empty");
  if (append && rotation) {
    return refuse("append and rotation enabled at the same time is not supported");
  }
  if (format != "json" && format != "proto") return refuse("format type is not supported");
  if (!compression.empty() && compression != "zstd") return refuse("compression is not supported");
  if (flush_interval < 0s) return refuse("flush_interval must be larger than zero");
  if (!has_groups()) return {};
  if (std::ranges::count(path, '*') != 1) {
    return refuse("path must contain exactly one * when group_by is enabled");
  }
  if (path.starts_with('*')) {
    return refuse("path must not start with * when group_by is enabled");
  }
  if (group_by->resource_attribute.empty()) {
    return refuse("resource_attribute must not be empty when group_by is enabled");
  }
  if (group_by->max_open_files <= 0) {
    return refuse("max_open_files must be positive when group_by is enabled");
  }
  return {};
}

}  // namespace alloy::otelcol::exporter_file
