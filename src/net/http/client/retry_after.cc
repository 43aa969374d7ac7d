#include "net/http/client/retry_after.h"

#include <algorithm>
#include <charconv>
#include <ctime>
#include <string>

namespace alloy::net {

Duration parse_retry_after(std::string_view text, WallTime now) {
  int64_t seconds = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), seconds);
  if (error == std::errc() && end == text.data() + text.size()) {
    return std::chrono::seconds(std::clamp<int64_t>(seconds, 0, 86400));
  }
  std::tm date = {};
  if (strptime(std::string(text).c_str(), "%a, %d %b %Y %H:%M:%S GMT", &date) == nullptr) return 0s;
  const WallTime when{std::chrono::seconds(timegm(&date))};
  return std::clamp<Duration>(when - now, 0s, 24h);
}

}  // namespace alloy::net
