#include "components/shared/kubernetes/times.h"

#include "base/time/time_text.h"

namespace alloy::kubernetes {

std::optional<int64_t> parse_time(std::string_view text) {
  const auto time = parse_rfc3339(text);
  if (!time) return std::nullopt;
  return time->time_since_epoch().count();
}

std::string format_time_in_seconds(int64_t nanoseconds) {
  const WallTime time{std::chrono::nanoseconds(nanoseconds)};
  return format_rfc3339(std::chrono::floor<std::chrono::seconds>(time));
}

}  // namespace alloy::kubernetes
