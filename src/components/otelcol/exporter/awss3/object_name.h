// Creates the names of the objects.
#pragma once

#include <string>

#include "base/clock.h"
#include "base/time/time_zone.h"

namespace alloy::otelcol::exporter_awss3 {

// This decides what makes the last part of a name unique.
enum class UniqueName : unsigned char { number, uuid_v7 };

struct ObjectNames {
  std::string base_prefix;
  std::string partition_format;  // A strftime format.
  TimeZonePointer zone;
  std::string file_prefix;
  std::string suffix;  // A file suffix such as ".json.gz".
  UniqueName unique_name = UniqueName::number;
};

// Returns a new name such as "base/prefix/year=2026/…/logs_123456789.json" for `kind` "logs".
std::string make_object_name(const ObjectNames& names, std::string_view prefix,
                             std::string_view kind, WallTime now);

}  // namespace alloy::otelcol::exporter_awss3
