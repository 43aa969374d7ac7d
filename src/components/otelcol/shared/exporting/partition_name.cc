#include "components/otelcol/shared/exporting/partition_name.h"

#include <ctime>

namespace alloy::otelcol {

std::string format_partition(const std::string& format, const TimeZone& zone, WallTime time) {
  if (format.empty()) return {};
  const std::time_t seconds =
      std::chrono::floor<std::chrono::seconds>(time).time_since_epoch().count();
  const TimeZone::Period period = zone.at(seconds);
  const std::time_t local = seconds + period.offset;
  std::tm parts = {};
  gmtime_r(&local, &parts);
  const std::string zone_name(period.abbreviation);
  parts.tm_gmtoff = period.offset;
  parts.tm_zone = zone_name.c_str();
  // strftime returns 0 both for an empty result and a full buffer. A trailing blank tells them
  // apart.
  const std::string with_end = format + " ";
  std::string text(format.size() + 64, '\0');
  size_t size = 0;
  while ((size = std::strftime(text.data(), text.size(), with_end.c_str(), &parts)) == 0) {
    text.resize(text.size() * 2);
  }
  text.resize(size - 1);
  return text;
}

}  // namespace alloy::otelcol
