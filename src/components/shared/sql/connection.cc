#include "components/shared/sql/connection.h"

#include <algorithm>
#include <cerrno>
#include <poll.h>

#include "net/http/http_message.h"
#include "text/number_text.h"

namespace alloy::sql {
namespace {

// A waiting thread checks this often whether it has to stop.
constexpr Duration look_interval = 50ms;

}  // namespace

Result<> Limits::check() const {
  if (stop.stop_requested()) return fail("nobody waits for the answer", ErrorKind::stopped);
  if (real_clock().steady() >= deadline)
    return fail("the database took longer than the scrape may", ErrorKind::timeout);
  return {};
}

Result<> Limits::wait_for(int socket, short events) const {
  while (true) {
    TRY(check());
    pollfd entry{.fd = socket, .events = events, .revents = 0};
    const Duration left = std::min<Duration>(deadline - real_clock().steady(), look_interval);
    const auto milliseconds =
        std::chrono::ceil<std::chrono::milliseconds>(std::max<Duration>(left, 1ms)).count();
    const int ready = ::poll(&entry, 1, static_cast<int>(milliseconds));
    if (ready > 0) return {};
    if (ready < 0 && errno != EINTR) return std::unexpected(Error::from_errno("poll"));
  }
}

std::optional<size_t> Rows::find(std::string_view column) const {
  const auto found = std::ranges::find(columns_, column);
  if (found == columns_.end()) return std::nullopt;
  return static_cast<size_t>(found - columns_.begin());
}

std::string_view Rows::text(size_t row, std::string_view column) const {
  const auto place = find(column);
  return place ? text(row, *place) : std::string_view();
}

std::optional<double> Rows::number(size_t row, std::string_view column) const {
  const auto place = find(column);
  if (!place) return std::nullopt;
  const Value& value = at(row, *place);
  return value ? read_number(*value) : std::nullopt;
}

std::optional<double> read_number(std::string_view text) {
  for (const std::string_view yes : {"t", "true", "yes", "on"})
    if (net::equals_ignoring_case(text, yes)) return 1;
  for (const std::string_view no : {"f", "false", "no", "off"})
    if (net::equals_ignoring_case(text, no)) return 0;
  return parse_double(text);
}

}  // namespace alloy::sql
